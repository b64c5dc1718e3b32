import { expect, test } from 'vitest';
import { ENTRY_BYTES } from './entries.ts';
import { StoreChanges } from './storeChanges.ts';

const LIMITS = {
  changesBytes: 3 * ENTRY_BYTES,
  changedValueBytes: 10,
  rangeEntries: 10,
  rangeBytes: 1000,
};

test('a snapshot stays as it is while the buffer is used again', () => {
  const changes = new StoreChanges(LIMITS);
  const snapshots = Array.from({ length: 50 }, (_, at) => {
    changes.note('k', `${at}`);
    return changes.snapshot();
  });
  expect([...(snapshots[20] ?? [])]).toEqual([
    { type: 'set', revision: 20, key: 'k', value: '19' },
    { type: 'set', revision: 21, key: 'k', value: '20' },
  ]);
});

test('a prefix does not reach from the key into the value', () => {
  const changes = new StoreChanges(LIMITS);
  changes.note('a', 'b');
  expect(changes.read('ab', 0)).toEqual({ type: 'changed', revision: 1, changes: [] });
});
