import { expect, test } from 'vitest';
import { ENTRY_BYTES } from './entryMap.ts';
import { StoreChanges } from './storeChanges.ts';

const LIMITS = {
  changesBytes: 3 * ENTRY_BYTES,
  changedValueBytes: 10,
  rangeEntries: 10,
  rangeBytes: 1000,
};

test('a snapshot is unaffected when the buffer is reused', () => {
  const changes = new StoreChanges(LIMITS);
  const snapshots = Array.from({ length: 50 }, (_, index) => {
    changes.note('k', `${index}`);
    return changes.snapshot();
  });
  expect([...(snapshots[20] ?? [])]).toEqual([
    { type: 'set', revision: 20, key: 'k', value: '19' },
    { type: 'set', revision: 21, key: 'k', value: '20' },
  ]);
});

test('a prefix does not match past the end of the key', () => {
  const changes = new StoreChanges(LIMITS);
  changes.note('a', 'b');
  expect(changes.read('ab', 0)).toEqual({ type: 'changed', revision: 1, changes: [] });
});

test('forgotten changes are skipped only while their keys are known to lack the prefix', () => {
  const changes = new StoreChanges(LIMITS);
  for (const key of ['a', 'b', 'c', 'd']) changes.note(key, undefined);
  expect(['a', 'b', 'c', ''].map((prefix) => changes.skipForgotten(prefix, 0))).toEqual([
    0, 0, 2, 0,
  ]);
  expect(changes.skipForgotten('a', 1)).toBe(2);
  expect(changes.forgottenEvents(1)).toMatchObject([
    { type: 'deleted', revision: 2, key: Buffer.from('b') },
  ]);
  changes.note('e', '');
  expect([changes.skipForgotten('z', 0), changes.skipForgotten('z', 1)]).toEqual([0, 3]);
  expect(changes.forgottenEvents(0)).toEqual([]);
});

test('a truncated key matches every prefix that the full key could have', () => {
  const changes = new StoreChanges({ ...LIMITS, changesBytes: 1000 });
  changes.note('k'.repeat(2000), '');
  const prefixes = ['k'.repeat(1000), `${'k'.repeat(200)}x`];
  expect(prefixes.map((prefix) => changes.skipForgotten(prefix, 0))).toEqual([0, 1]);
  expect(changes.forgottenEvents(0)).toMatchObject([{ type: 'set', isTruncated: true }]);
});
