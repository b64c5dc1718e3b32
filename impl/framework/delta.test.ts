import { fc, test } from '@fast-check/vitest';
import { describe, expect } from 'vitest';
import { equal } from '../../spec/framework/equal.ts';
import { applyDelta, chunkedDeltas, compare, type Delta } from './delta.ts';
import { toJson, UnreadableError } from './json.ts';
import { shadowOf } from './shadow.ts';

const computeDelta = (before: unknown, after: unknown) => compare(shadowOf(before), after).delta;

/** Few values, so that two of them often have much in common. */
const leaf = fc.constantFrom(undefined, null, true, 0, -0, 1, 'a', 'b', new Uint8Array([7]));
const key = fc.constantFrom('a', 'b', 'c', '$map', '__proto__');
const { data } = fc.letrec<{ data: unknown }>((tie) => ({
  data: fc.oneof(
    { depthSize: 'small', withCrossShrink: true },
    leaf,
    fc.array(tie('data'), { maxLength: 5 }),
    fc.dictionary(key, tie('data')),
    fc.array(fc.tuple(fc.oneof(leaf, tie('data')), tie('data'))).map((items) => new Map(items)),
    fc.array(fc.oneof(leaf, tie('data'))).map((items) => new Set(items)),
  ),
}));

const roundTrip = (delta: Delta): Delta => JSON.parse(JSON.stringify(delta));

describe('a delta', () => {
  test.prop([data, data])(
    'transforms one value into another without mutating the input',
    (before, after) => {
      const copy = structuredClone(before);
      const delta = computeDelta(before, after);
      expect(delta === undefined).toBe(equal(before, after));
      if (delta !== undefined)
        expect(equal(applyDelta(before, roundTrip(delta)), after)).toBe(true);
      expect(equal(before, copy)).toBe(true);
      if (delta === undefined) return;
      expect(equal(applyDelta(before, roundTrip(delta), false), after)).toBe(true);
    },
  );

  const log = Array.from({ length: 1_000 }, (_, id) => ({ id }));
  test.each([
    ['is added to a list', log, [...log, { id: 1_000 }]],
    ['is removed from the front of a list', log, log.slice(1)],
    ['is dequeued and another enqueued', log, [...log.slice(1), { id: 1_000 }]],
    ['changes in a list', log, log.with(500, { id: 7 })],
    ['changes at each end of a list', log, [0, ...log.slice(1), 1]],
    ['is added to a set of records', new Set(log), new Set([...log, { id: 7 }])],
    ['changes in a map', new Map(log.entries()), new Map(log.with(500, { id: 7 }).entries())],
    ['is removed from a set', new Set(log.keys()), new Set([...log.keys()].slice(0, -1))],
    ['changes deep inside', { a: new Map([['b', log]]) }, { a: new Map([['b', [...log, 1]]]) }],
  ])('is short when one item %s', (_, before, after) => {
    const delta = computeDelta(before, after);
    expect(JSON.stringify(delta).length).toBeLessThan(70);
    expect(applyDelta(before, delta as Delta)).toEqual(after);
  });

  test('is computed for lists of frozen items, including shared and nested ones', () => {
    const items = [1, 2, 3].map((id) => Object.freeze({ id }));
    const before = [{ id: 1 }, { id: 2 }, { id: 3 }];
    expect(computeDelta(before, items)).toBeUndefined();
    expect(computeDelta(before, items.with(1, Object.freeze({ id: 7 })))).toEqual({
      in: [[1, { in: [['id', { is: 7 }]] }]],
    });
    const lists = [Object.freeze([items])];
    expect(computeDelta([[before]], lists)).toBeUndefined();
  });

  test.each([
    [1, { add: [] }],
    [[], { without: [] }],
    [new Map(), { add: [] }],
    [new Set(), { in: [] }],
    [{}, { moved: [] }],
  ])('is rejected if it does not fit the value %o: %o', (before, delta) => {
    expect(() => applyDelta(before, delta)).toThrow(UnreadableError);
  });

  test.each([[() => 0], [Promise.resolve()], [[new Date(0)]]])(
    'cannot be computed for %o, which is not plain data',
    (after) => {
      expect(() => computeDelta([], after)).toThrow('is not plain data');
    },
  );
});

test.prop([data])('chunked deltas rebuild the value', (value) => {
  let rebuilt: unknown;
  for (const chunk of chunkedDeltas(value)) rebuilt = applyDelta(rebuilt, roundTrip(chunk));
  expect(equal(rebuilt, value)).toBe(true);
});

test.each([
  ['list', Array.from({ length: 1_000 }, (_, id) => id)],
  ['map', new Map(Array.from({ length: 1_000 }, (_, id) => [id, { id }]))],
  ['set', new Set(Array.from({ length: 1_000 }, (_, id) => id))],
])('a long %s is split into several chunks', (_, value) => {
  const chunks = [...chunkedDeltas(value)];
  expect(chunks.length).toBe(5);
  let rebuilt: unknown;
  for (const chunk of chunks) rebuilt = applyDelta(rebuilt, chunk);
  expect(rebuilt).toEqual(value);
});

test('with `keepsOrder`, a delta restores the order of keys, and is short if one moves to the end', async () => {
  const keys = fc.shuffledSubarray([...'abcdefghijklmn']);
  const kinds = [
    (each) => new Set(each),
    (each) => new Map(each.map((key) => [key, 1])),
    (each) => Object.fromEntries(each.map((key) => [key, 1])),
    (each) => new Set(each.map((key) => [key])),
  ];
  const property = fc.property(keys, keys, fc.constantFrom(...kinds), (before, after, make) => {
    const { delta } = compare(shadowOf([make(before)]), [make(after)], true);
    const applied = delta ? applyDelta([make(before)], delta) : [make(before)];
    expect(JSON.stringify(toJson(applied))).toBe(JSON.stringify(toJson([make(after)])));
  });
  await fc.assert(property, { seed: 1, numRuns: 300 });
  const moved = compare(shadowOf(new Set('abcdefghijkl')), new Set('abdefghijklc'), true);
  expect(moved.delta).toEqual({ without: ['c'], add: ['c'] });
});

test('adjacent items of a list are each compared with their own earlier value', () => {
  const before = [0, 1, 2, 3];
  for (const after of [
    [0, 7, 0, 3],
    [0, 7, 8, 3],
  ]) {
    expect(applyDelta(before, computeDelta(before, after))).toEqual(after);
  }
});

test.each([
  ['a set', (keys) => new Set(keys)],
  ['a record', (keys) => Object.fromEntries(keys.map((key) => [key, 1]))],
  ['a set of lists', (keys) => new Set(keys.map((key) => [key]))],
])('a new order of %s is a change only with `keepsOrder`', (_, make) => {
  const before = make(['a', 'b', 'c']);
  const after = make(['c', 'a', 'b']);
  expect(computeDelta(before, after)).toBeUndefined();
  const { delta } = compare(shadowOf(before), after, true);
  expect(JSON.stringify(toJson(applyDelta(before, delta)))).toBe(JSON.stringify(toJson(after)));
});

test('without `keepsOrder`, a delta names only the key that is inserted before others', () => {
  expect(computeDelta(new Set('bcd'), new Set('abcd'))).toEqual({ without: [], add: ['a'] });
});
