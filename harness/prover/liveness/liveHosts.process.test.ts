import { afterAll, expect, test } from 'vitest';
import type { World } from '../../../refinement/framework/liveness/theorem.ts';
import { isMajority } from '../../../refinement/framework/proof/facts.ts';
import { withAnyNumbers } from '../../dev/testing/prover/layered/compareSorting.ts';
import { denotes, isRefuted } from '../../dev/testing/prover/layered/pinning.ts';
import { byTier } from '../../dev/testing/tiers.ts';
import { Random } from '../../simulator/random.ts';
import { liveMajorityAxiom } from '../layered/majorities.ts';
import { openSolver } from '../smt/solver.ts';
import { and, eq } from '../smt/terms.ts';
import { execute } from '../symbolic/context.ts';
import { interpret } from '../symbolic/heap.ts';
import { anyWorld, onlyHostsAreLive } from './liveHosts.ts';

const solver = await openSolver();
afterAll(() => solver.close());

const MAX_HOSTS = 4;

/** The hosts with a positive number are live. */
const isDescribed = (numbers: readonly number[], world: World<unknown>): boolean =>
  world.isMajorityLive && numbers.every((number, index) => world.isLiveAt(index) === number > 0);

function isMostlyOdd(numbers: readonly number[]): boolean {
  let count = 0;
  for (const number of numbers) if (number === 1 || number === -1) count++;
  return 2 * count > numbers.length;
}

const isPossible = (
  input: readonly number[],
  claimed: boolean,
  counts: (numbers: readonly number[]) => boolean = isMostlyOdd,
  premise = isDescribed,
): Promise<boolean> =>
  withAnyNumbers(async (numbers, hosts) => {
    const world = anyWorld(hosts, undefined);
    const resultOf = (compute: object) => execute(() => interpret(compute, numbers, world)).result;
    const formula = and(
      denotes(numbers, input),
      eq(hosts.count, input.length),
      onlyHostsAreLive(hosts),
      denotes(resultOf(premise), true),
      denotes(resultOf(counts), claimed),
    );
    return !(await isRefuted(solver, formula));
  }, liveMajorityAxiom);

test('a live majority never contradicts what Node counts', async () => {
  const random = new Random(1);
  for (let run = 0; run < byTier({ gate: 12, soak: 200 }); run++) {
    const length = 1 + (run % MAX_HOSTS);
    const input = Array.from({ length }, (_, index) =>
      random.pick(2 * index <= length ? [1, 2] : [-2, -1, 1, 2]),
    );
    expect(await isPossible(input, isMostlyOdd(input)), `${input}`).toBe(true);
  }
});

test('all live hosts are a majority, and dead ones are none', async () => {
  expect(await isPossible([1, 1, -2], false)).toBe(false);
  expect(await isPossible([2, 2, 2, -1, -1], true)).toBe(false);
});

const isMostlyPositive = (numbers: readonly number[]): boolean =>
  isMajority(numbers, (number) => number > 0);

const keepsMost = (numbers: readonly number[]): boolean =>
  2 * numbers.filter((number) => number > 1).length > numbers.length;

test('a majority of a list never contradicts what `filter` keeps in Node', async () => {
  const random = new Random(1);
  const generated = Array.from({ length: byTier({ gate: 20, soak: 300 }) }, (_, run) =>
    Array.from({ length: 1 + (run % MAX_HOSTS) }, () => random.below(MAX_HOSTS)),
  );
  for (const input of generated.filter(isMostlyPositive))
    expect(await isPossible(input, keepsMost(input), keepsMost, isMostlyPositive), `${input}`).toBe(
      true,
    );
});

test('a filter that keeps a majority keeps more than half', async () => {
  expect(await isPossible([3, 3, 3, 0, 0], false, keepsMost, isMostlyPositive)).toBe(false);
});
