import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, test } from 'vitest';
import { type Acceptor, quorumCheckpoint } from '../../../protocol/rsl/acceptor.ts';
import { quorumOf } from '../../../protocol/rsl/configuration.ts';
import { patch } from '../../dev/mutants/mutant.ts';
import { PatchedBuild } from '../../dev/mutants/patchedBuild.ts';
import {
  compareSorting,
  majorityReaches,
  type SortingComparison,
  withAnyNumbers,
} from '../../dev/testing/prover/layered/compareSorting.ts';
import { isRefuted } from '../../dev/testing/prover/layered/pinning.ts';
import { byTier } from '../../dev/testing/tiers.ts';
import { Random } from '../../simulator/random.ts';
import { openSolver } from '../smt/solver.ts';
import { and, eq, lt, not } from '../smt/terms.ts';
import { execute } from '../symbolic/context.ts';
import { lengthOf } from '../symbolic/items.ts';
import { fresh } from '../symbolic/unknowns.ts';
import { asGoal, isTrue } from './checks.ts';

const solver = await openSolver();
afterAll(() => solver.close());

const MAX_LENGTH = 4;
const VALUES = [-1, 0, 1, 2, 10];

test('the solver agrees with Node on sorted arrays and their majorities', async () => {
  const random = new Random(1);
  const inputs = Array.from({ length: byTier({ gate: 5, soak: 25 }) }, (_, index) =>
    Array.from({ length: index % (MAX_LENGTH + 1) }, () => random.pick(VALUES)),
  );
  const { disagreements, undetermined } = await compareSorting(inputs, solver);
  expect(disagreements).toEqual([]);
  expect(undetermined.length).toBeLessThan(inputs.length);
});

test.each([
  { surplus: 0, isProved: true },
  { surplus: -1, isProved: false },
  { surplus: 1, isProved: false },
])('`quorumCheckpoint` is the highest that a majority has reached: %o', ({ surplus, isProved }) => {
  const claim = (lastCheckpointed: readonly number[], hosts: readonly string[], bound: number) => {
    const checkpoint = quorumCheckpoint(
      { lastCheckpointed } as Acceptor,
      quorumOf(hosts.length) + surplus,
    );
    return majorityReaches(lastCheckpointed, hosts, bound) === bound <= checkpoint;
  };
  return withAnyNumbers(async (numbers, { names, count }) => {
    const holds = asGoal(execute(() => isTrue(claim, numbers, names, fresh('bound', 'number'))));
    const premises = and(lt(0, count), eq(lengthOf(numbers.items), count));
    expect(await isRefuted(solver, and(premises, not(holds)))).toBe(isProved);
  });
});

describe('a mistake in an axiom contradicts Node', { tags: 'deep' }, () => {
  const build = new PatchedBuild('harness/dev/testing/prover/layered/compareSorting.js');
  const inputs = [
    [1, 2],
    [2, 3, 1],
  ];
  test.each([
    ["direction === 'descending'", "direction === 'ascending'"],
    ['le(rank, median)', 'lt(rank, median)'],
    ['le(median, rank)', 'lt(median, rank)'],
  ])('%s becomes %s', async (right, wrong) => {
    const { disagreements } = await build.with<SortingComparison>(
      [patch('harness/prover/symbolic/sortedIntegers.ts', right, wrong)],
      (main) => createRequire(main)(fileURLToPath(main)).compareSorting(inputs, solver),
    );
    expect(disagreements).not.toEqual([]);
  });
});
