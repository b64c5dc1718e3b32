import { expect, test } from 'vitest';
import { equal } from '../../../spec/framework/equal.ts';
import { InsertionOrderMap } from '../../../spec/framework/insertionOrderMap.ts';
import { Log } from '../../../spec/framework/log.ts';
import { OrderedMap } from '../../../spec/framework/orderedMap.ts';
import { fromCloneable, toCloneable } from './findings.ts';

test.each([
  ['a primitive', 1n],
  ['undefined', undefined],
  ['bytes', new Uint8Array([1, 2])],
  ['a list', [1, 'x']],
  ['a record', { at: 1, to: undefined }],
  ['a set', new Set(['a'])],
  ['a map', new Map([[{ at: 1 }, 'x']])],
  ['an arrival map', InsertionOrderMap.from([['b', 1]])],
  ['an ordered map', OrderedMap.of([2n, new Set([1])])],
  ['a log', Log.of({ of: Log.of(1) })],
])('%s survives a structured clone', (_, value) => {
  const received = fromCloneable(structuredClone(toCloneable({ deep: [value] }))) as {
    deep: [unknown];
  };
  const [copy] = received.deep;
  expect(equal(copy, value)).toBe(true);
  expect(Object(copy).constructor).toBe(Object(value).constructor);
});

test('a value that is not data is rejected', () => {
  expect(() => toCloneable({ deep: [() => 1] })).toThrow(TypeError);
});
