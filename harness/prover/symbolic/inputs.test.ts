import { afterEach, expect, test } from 'vitest';
import { isTerm } from '../smt/terms.ts';
import { resetInterpreter } from './globalState.ts';
import { arbitrary } from './inputs.ts';
import { hasKey } from './items.ts';
import type { Collection } from './values.ts';

afterEach(resetInterpreter);

test.each([
  ['integer', -1],
  ['natural', 1],
  ['bigint', 1n],
  ['string', 'a'],
] as const)('an arbitrary Map with %s keys may have or lack a key', (kind, key) => {
  const map = arbitrary({ kind: 'map', key: { kind }, element: { kind: 'boolean' } }, 'x');
  expect(hasKey((map as Collection).items, key)).toSatisfy(isTerm);
});
