import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { perTestFolder } from '../../harness/dev/testing/testFolder.ts';
import { CounterService } from '../apps/counter.ts';
import { encodeBackup } from '../storage/backup.ts';
import { replaceCheckedFile } from '../storage/checkedFile.ts';
import { runStepsSync } from '../storage/disk.ts';
import { NodeDisk } from '../storage/nodeDisk.ts';
import { resolveInitialService, restoreWarnings } from './restoreBackup.ts';

const BACKUP_ID = '00000000-0000-4000-8000-000000000000';
const folder = perTestFolder();
const firstStart = { restore: 'kv.backup', data: '/nonexistent/kv' };
const store = { hasChangedMembers: false, suffix: '.bump' };

test('a restore into a new service has no warning', () => {
  expect(restoreWarnings(firstStart, store)).toEqual([]);
  expect(restoreWarnings({ ...firstStart, restored: 'id.bump' }, store)).toEqual([]);
  expect(
    restoreWarnings({ ...firstStart, restored: 'id' }, { ...store, suffix: undefined }),
  ).toEqual([]);
});

test('a restore warns about changed members and about repeated revisions', () => {
  expect(restoreWarnings(firstStart, { ...store, hasChangedMembers: true })).toEqual([
    expect.stringContaining('first members'),
  ]);
  expect(restoreWarnings({ ...firstStart, restored: 'id' }, store)).toEqual([
    expect.stringContaining('repeat fencing tokens'),
  ]);
});

test('a server that joins a restored service takes its id from restored=', () => {
  const initial = resolveInitialService(
    CounterService,
    'IronRSLCounter',
    { restored: 'id' },
    false,
  );
  expect(initial).toEqual({ serviceClass: CounterService, restored: 'id' });
});

/** Writes a counter's backup, and returns a function that starts a founder from it. */
function withBackup(checkState) {
  const restore = join(folder, 'counter.backup');
  const header = {
    format: 'ironfleet-backup',
    version: 1,
    id: BACKUP_ID,
    service: 'My',
    serviceType: 'IronRSLCounter',
    server: 'server1',
    leads: true,
    operation: 0,
    time: '2026-01-01T00:00:00Z',
  };
  writeFileSync(restore, Buffer.concat([...encodeBackup(header, [new Uint8Array(8)].values())]));
  const options = { restore, data: folder, checkState };
  return () =>
    resolveInitialService(
      CounterService,
      'IronRSLCounter',
      options,
      true,
    ).serviceClass.initialize();
}

test('the state of a backup can be rejected at the first start only', () => {
  const start = withBackup(() => {
    throw new Error('unsuitable state');
  });
  expect(start).toThrow('unsuitable state');
  const manifest = { format: 1, parameters: { restored: BACKUP_ID } };
  runStepsSync(replaceCheckedFile(new NodeDisk(folder), 'manifest', manifest));
  expect(start).not.toThrow();
});
