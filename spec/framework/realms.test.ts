import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { equal } from './equal.ts';
import { kindOf } from './kind.ts';
import { isInstance } from './realms.ts';
import { deepFreeze } from './support/deepFreeze.ts';
import { fingerprint } from './support/fingerprint.ts';

test('data from another realm equals the same data from this one', () => {
  const other = runInNewContext('({ list: [{}], map: new Map([[1, 2]]), set: new Set([3]) })');
  const own = { list: [{}], map: new Map([[1, 2]]), set: new Set([3]) };
  expect(equal(other, own)).toBe(true);
  expect(equal(other, { ...own, set: new Set([4]) })).toBe(false);
  expect(fingerprint(other)).toEqual(fingerprint(own));
});

test.each([
  'new Date()',
  'new (class extends Map {})()',
  'new (class Map {})()',
  'Object.create({ inherited: 1 })',
  'Object.create(Object.create(null))',
])('%s from another realm is not data', (source) => {
  expect(kindOf(runInNewContext(source))).toBeUndefined();
});

test('maps and sets from another realm can be frozen', () => {
  const [map, set] = deepFreeze(runInNewContext('[new Map(), new Set()]'));
  expect(() => map.set(1, 2)).toThrow('frozen');
  expect(() => set.add(1)).toThrow('frozen');
});

test('isInstance distinguishes the classes of both realms', () => {
  const values = [new TypeError(), runInNewContext('new TypeError()'), runInNewContext('({})')];
  expect(values.map((value) => isInstance(value, Error))).toEqual([true, true, false]);
  expect([...values, null, 1].some((value) => isInstance(value, Map))).toBe(false);
});
