import { expect, test } from 'vitest';
import { ofBytes, toBytes } from '../../../refinement/framework/byteStrings.ts';
import { LIMITS, store as specification } from '../../../spec/apps/store.ts';
import {
  encodeEntry,
  field,
  LATEST_VERSION,
  MAX_TTL,
  markedRecord,
  markedStamp,
  RECORD_MARK,
} from '../../../spec/apps/storeMessages.ts';
import { i32 } from '../../../spec/framework/bytes.ts';
import { ENTRY_BYTES } from '../../apps/entryMap.ts';
import { StateTooLargeError } from '../../apps/snapshots.ts';
import { StoreService, storeServiceWithLimits } from './store.ts';

const ENTRIES = [...'abc'].map((key) => encodeEntry([key, 'v'])).join('');

const head = (version = LATEST_VERSION) =>
  markedRecord({ type: 'head', version, now: 7, timersSet: 5, revision: 10, enrolled: 'service' });
const running = (key) => markedRecord({ type: 'running', key, deadline: 20 });
const starting = (key, ttl) => markedRecord({ type: 'starting', key, ttl, number: 5 });
const change = (type, revision) =>
  markedRecord({ type: 'change', change: { type, revision, key: 'a', value: 'v' } });
const user = (name, key = name) =>
  markedRecord({ type: 'user', user: { type: 'user', name, key, password: '', rights: [] } });
const laterChange = (type, revision) =>
  markedRecord({ type: 'laterChange', change: { type, revision, key: 'a', value: 'v' } });
const deadline = (key) => markedRecord({ type: 'deadline', key, deadline: 2e12 });
const BASES = markedRecord({ type: 'bases', revision: 4, wall: 1e12 });
const BUMPED = markedRecord({ type: 'bumped', backup: 'backup' });
const WAITER = markedRecord({
  type: 'waiter',
  key: 'c',
  value: 'w',
  ticket: 3,
  timer: { type: 'running', deadline: 20 },
});

const EVERY_KIND = [
  head(),
  running('a'),
  starting('b', MAX_TTL),
  running('c'),
  deadline('c'),
  change('set', 11),
  change('deleted', 12),
  laterChange('set', 13),
  laterChange('expired', 14),
  user('ann'),
  user('bob'),
  BUMPED,
  BASES,
  WAITER,
];

const stateWith = (records) => ENTRIES + records.join('');
const load = (records, service = StoreService) => service.deserialize(ofBytes(stateWith(records)));

test.for([
  ['no records', []],
  ['the first version with records', [head(2), change('set', 11), change('expired', 12)]],
  ['every kind of record', EVERY_KIND],
  ['a revision', [markedStamp(2 ** 53 - 1), head(), BASES]],
  ['timer changes', [markedStamp(0), markedStamp(3), head(), BASES]],
])('a snapshot with %s is loaded without loss', ([, records]) => {
  expect(specification.deserialize(stateWith(records))).toBeDefined();
  expect(toBytes(load(records).serialize())).toBe(stateWith(records));
});

test.for([
  ['a set before the head', [change('set', 1)]],
  ['a deletion before the head', [change('deleted', 1)]],
  ['a timer before the head', [running('a'), head()]],
  ['two heads', [head(), head()]],
  ['a head of version 1', [head(1)]],
  ['a head of a future version', [head(LATEST_VERSION + 1)]],
  ['a record of a later version', [head(2), BUMPED]],
  ['an unknown record', [head(), i32(RECORD_MARK) + field(i32(99))]],
  ['a gap before a set', [head(), change('set', 12)]],
  ['a gap before a deletion', [head(), change('deleted', 12)]],
  ['a repeated revision', [head(), change('set', 11), change('set', 11)]],
  ['two users with one key', [head(), user('ann'), user('bob', 'ann')]],
  ['a timer of a missing key', [head(), running('missing')]],
  ['two timers of one key', [head(), running('a'), starting('a', 9)]],
  ['a deadline without a timer', [head(), deadline('a')]],
  ['two deadlines of one key', [head(), running('a'), deadline('a'), deadline('a')]],
  ['a commit in a version without commits', [head(5), change('set', 11), laterChange('set', 12)]],
  ['a time to live above the maximum', [head(), starting('a', MAX_TTL + 1)]],
])('a snapshot with %s is rejected', ([, records]) => {
  expect(specification.deserialize(stateWith(records))).toBeUndefined();
  expect(() => load(records)).toThrow('invalid record');
});

test.for([
  ['changes', [change('set', 11), change('deleted', 12)], 0],
  ['users and bumps', [user('ann'), BUMPED], 0],
  ['timers', [running('a'), starting('b', 9)], 2 * (ENTRY_BYTES + 1)],
])('loaded %s have their cost in the budget', ([, records, bytes]) => {
  expect(load([head(), ...records]).usedBytes).toBe(load([]).usedBytes + bytes);
});

test('a snapshot above the budget reports the size that its timers and waiters need too', () => {
  const { usedBytes } = load(EVERY_KIND);
  expect(load(EVERY_KIND, StoreService.limitedTo(usedBytes)).usedBytes).toBe(usedBytes);
  for (const budget of [usedBytes - 1, 1]) {
    expect(() => load(EVERY_KIND, StoreService.limitedTo(budget))).toThrow(
      new StateTooLargeError(usedBytes),
    );
  }
});

test('a waiter may have a value of the maximum length', () => {
  const service = storeServiceWithLimits({ ...LIMITS, valueBytes: 1 });
  expect(load([head(), WAITER], service).queues.size).toBe(1);
});

test.for(['abc', 'cba', 'bca'])('timers loaded in the order %s are serialised by key', (keys) => {
  const timers = (order) => [head(), ...[...order].map(running), BASES];
  expect(toBytes(load(timers(keys)).serialize())).toBe(stateWith(timers('abc')));
});

test.for([
  ['in a version without revisions', [markedStamp(1), head(5)]],
  ['after a record', [head(), markedStamp(1)]],
  ['with three numbers', [markedStamp(1), markedStamp(1), markedStamp(1), head()]],
  ['that spells out 0 timer changes', [markedStamp(1), markedStamp(0), head()]],
  ['that is truncated', [markedStamp(1).slice(0, 6)]],
])('a snapshot with a stamp %s is rejected', ([, records]) => {
  expect(specification.deserialize(stateWith(records))).toBeUndefined();
  expect(() => load(records)).toThrow('invalid store state');
});

test('stamps stay with their keys, in any order and wherever a chunk ends', () => {
  const entry = (key, ...stamp) => [encodeEntry([key, 'v']), ...stamp.map(markedStamp)];
  const items = [
    entry('m', 1),
    entry('n', 2, 5),
    entry('a', 3),
    entry('x'),
    entry('y', 4, 6),
    head(),
    BASES,
  ].flat();
  const expected = specification.serialize(specification.deserialize(items.join('')));
  for (const index of items.keys()) {
    const chunks = [items.slice(0, index), items.slice(index)].map((part) =>
      ofBytes(part.join('')),
    );
    expect(toBytes(StoreService.restore(chunks).serialize())).toBe(expected);
  }
});
