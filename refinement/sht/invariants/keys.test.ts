import { expect, test } from 'vitest';
import { brokenIn, but, MOVING, moved } from '../../../harness/testing/shtScenes.ts';
import { OrderedMap } from '../../../spec/framework/orderedMap.ts';

// Generated corruptions change values but never remove them, so these clauses need explicit cases.
test.each([
  [
    'every key that is stored has a value',
    but(MOVING, 'a', { table: OrderedMap.of([1n, 'one'], [31n, undefined]) }),
  ],
  ['every key in a delegation has a value', moved([31n, undefined])],
])('✗ %s', (clause, state) => {
  expect(brokenIn(state)).toEqual([`S14: ${clause}`]);
});
