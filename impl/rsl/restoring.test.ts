import { expect, test } from 'vitest';
import { restoreWarnings } from './restoring.ts';

const first = { restore: 'kv.backup', data: '/nonexistent/kv' };
const store = { hasChangedMembers: false, suffix: '.bump' };

test('a restore into a new service has no warning', () => {
  expect(restoreWarnings(first, store)).toEqual([]);
  expect(restoreWarnings({ ...first, restored: 'id.bump' }, store)).toEqual([]);
  expect(restoreWarnings({ ...first, restored: 'id' }, { ...store, suffix: undefined })).toEqual(
    [],
  );
});

test('one with changed members has, and so has one that repeats revisions', () => {
  expect(restoreWarnings(first, { ...store, hasChangedMembers: true })).toEqual([
    expect.stringContaining('first members'),
  ]);
  expect(restoreWarnings({ ...first, restored: 'id' }, store)).toEqual([
    expect.stringContaining('repeat fencing tokens'),
  ]);
});
