import { expect, test } from 'vitest';
import {
  MOVING,
  violationsIn,
  withDelegation,
  withHost,
} from '../../../harness/dev/testing/sht/shtScenes.ts';
import { OrderedMap } from '../../../spec/framework/orderedMap.ts';

// Generated corruptions change values but never remove them, so these clauses need explicit cases.
test.each([
  [
    'every key that is stored has a value',
    withHost(MOVING, 'a', { table: OrderedMap.of([1n, 'one'], [31n, undefined]) }),
  ],
  ['every key in a delegation has a value', withDelegation([31n, undefined])],
])('✗ %s', (clause, state) => {
  expect(violationsIn(state)).toEqual([`S14: ${clause}`]);
});
