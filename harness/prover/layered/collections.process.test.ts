// @module-tag scaled
import { afterAll, expect, test } from 'vitest';
import {
  BUILDERS,
  combinationsOf,
  compareExactly,
  compareRandomCombination,
  namesOf,
} from '../../dev/testing/prover/layered/collectionPrograms.ts';
import { CONTROL } from '../../dev/testing/prover/layered/comparePrograms.ts';
import { byTier } from '../../dev/testing/tiers.ts';
import { openSolver } from '../smt/solver.ts';
import { clearHeap } from '../symbolic/heap.ts';

const solver = await openSolver();
afterAll(() => solver.close());
afterAll(clearHeap);

const builders = byTier({ gate: ['flatMap', 'Set from a loop'], deep: namesOf(BUILDERS) } as const);

test.each(builders)('exact formulas agree with Node for each consumer of: %s', (builder) => {
  const comparisons = combinationsOf(builder).map(compareExactly);
  expect(comparisons.flatMap(({ disagreement }) => disagreement ?? [])).toEqual([]);
  const compared = comparisons.filter(({ outcomes }) => outcomes.includes('returns'));
  expect(compared.length).toBeGreaterThan(comparisons.length / 5);
});

test.each([
  'any return',
  'first return',
  'flag',
  'reduce to a maximum',
  'last duplicate',
  'last at each key',
  'count at each key',
] as const)('interleaved elements are in the subset for: %s', (consumer) => {
  const { outcomes } = compareExactly({ source: 'Map', builders: ['flatMap'], consumer });
  expect(new Set(outcomes)).toEqual(new Set(['returns']));
});

test('exact and approximate formulas allow Node’s result for random combinations', async () => {
  const programs = byTier({ gate: 5, soak: 100 });
  const seen: string[] = [];
  for (let seed = 0; seed < programs; seed++) {
    const { outcomes, disagreement } = await compareRandomCombination(seed, solver);
    expect(
      disagreement,
      `npm run differential -- --collections --seed ${seed} --count 1`,
    ).toBeUndefined();
    seen.push(...outcomes);
  }
  expect(seen).toContain(CONTROL);
});
