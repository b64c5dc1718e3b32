import { expect, test } from 'vitest';
import { CounterService } from '../apps/counter.ts';
import { resolveInitialService, restoreWarnings } from './restoreBackup.ts';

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
