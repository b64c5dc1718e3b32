import { expect, test } from 'vitest';
import { restoreWarnings } from './restoreBackup.ts';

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
