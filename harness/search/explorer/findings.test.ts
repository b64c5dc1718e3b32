import { expect, test } from 'vitest';
import { equal } from '../../../spec/framework/equal.ts';
import { InsertionOrderMap } from '../../../spec/framework/insertionOrderMap.ts';
import { Log } from '../../../spec/framework/log.ts';
import { OrderedMap } from '../../../spec/framework/orderedMap.ts';
import { clonable, restored } from './findings.ts';

test.each([
  ['a primitive', 1n],
  ['absence', undefined],
  ['bytes', new Uint8Array([1, 2])],
  ['a list', [1, 'x']],
  ['a record', { at: 1, to: undefined }],
  ['a set', new Set(['a'])],
  ['a map', new Map([[{ at: 1 }, 'x']])],
  ['an arrival map', InsertionOrderMap.from([['b', 1]])],
  ['an ordered map', OrderedMap.of([2n, new Set([1])])],
  ['a log', Log.of({ of: Log.of(1) })],
])('%s comes back from another thread as it was', (_, value) => {
  const received = restored(structuredClone(clonable({ deep: [value] }))) as { deep: [unknown] };
  const [again] = received.deep;
  expect(equal(again, value)).toBe(true);
  expect(Object(again).constructor).toBe(Object(value).constructor);
});

test('what is not data is not sent', () => {
  expect(() => clonable({ deep: [() => 1] })).toThrow(TypeError);
});
