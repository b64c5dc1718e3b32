import { mkdirSync, mkdtempSync, readdirSync, truncateSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { type BackupHeader, encodeBackup } from '../../../impl/storage/backup.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';
import { DatedBackup } from './backupSeries.ts';

const HEADER: BackupHeader = {
  format: 'ironfleet-backup',
  version: 1,
  id: '7c0ee3a1-5bfb-4d5c-8ab8-6ff4a7a1a0f5',
  service: 'My',
  serviceType: 'IronRSLStore',
  server: 'My.server1',
  leads: true,
  operation: 7,
  time: '2026-01-01T00:00:00.000Z',
};
const DATA = { id: '5f0c9a41-d27e-4d5c-8ab8-6ff4a7a1a0f5', name: 'My.server1' };

const bytesOf = (header: BackupHeader): Buffer =>
  Buffer.concat([...encodeBackup(header, [Buffer.from('state')].values())]);

const parent = testFolder();
let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(parent, 'backups'));
});

function add(data = DATA, time = HEADER.time): DatedBackup {
  const dated = new DatedBackup(folder, data, new Date(time));
  writeFileSync(dated.file, bytesOf(HEADER));
  return dated;
}

const deleted = ({ file }: { readonly file: string }) => ({ file, outcome: 'deleted' });
const unusable = ({ file }: { readonly file: string }) => ({ file, outcome: 'unusable' });

test('the latest backups are kept, regardless of their timestamps', () => {
  const [first, second] = [add(DATA, '2090-01-01'), add(DATA, '2026-01-01')];
  add(DATA, '2025-01-01');
  const last = add(DATA, '1970-01-01');
  expect(basename(last.file)).toBe('My.server1.5f0c9a41d27e.000004.1970-01-01T000000Z.backup');
  expect([...last.deleteOlder(2)]).toEqual([deleted(second), deleted(first)]);
  expect(readdirSync(folder)).toHaveLength(2);
});

test('a damaged backup does not count, and is deleted when enough good ones are newer', () => {
  const [good, truncated] = [add(), add()];
  truncateSync(truncated.file, bytesOf(HEADER).length - 1);
  expect([...add().deleteOlder(2)]).toEqual([unusable(truncated)]);
  expect([...add().deleteOlder(2)]).toEqual([deleted(truncated), deleted(good)]);
});

test('other files, and backups of other data, are neither counted nor deleted', () => {
  const [valid, text, other] = [add(), add(), add()];
  writeFileSync(text.file, 'notes');
  writeFileSync(other.file, bytesOf({ ...HEADER, service: 'Other' }));
  writeFileSync(`${valid.file}.copy`, bytesOf(HEADER));
  mkdirSync(new DatedBackup(folder, DATA, new Date(0)).file);
  add({ ...DATA, id: '00000000-d27e-4d5c-8ab8-6ff4a7a1a0f5' });
  expect([...add().deleteOlder(2)]).toEqual([unusable(other), unusable(text)]);
  expect([...add().deleteOlder(1)].filter(({ outcome }) => outcome === 'deleted')).toHaveLength(2);
  expect(readdirSync(folder)).toHaveLength(6);
});

test('the file of a killed run is deleted, and that of a later run is not', () => {
  const startBackup = () => {
    const file = new DatedBackup(folder, DATA).tempFile;
    writeFileSync(file, bytesOf(HEADER));
    return { file };
  };
  const killed = startBackup();
  const dated = add();
  startBackup();
  expect([...dated.deleteOlder(5)]).toEqual([deleted(killed)]);
});
