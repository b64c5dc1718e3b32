// @module-tag deep
import { expect, onTestFinished, test } from 'vitest';
import { openSolver } from '../../prover/smt/solver.ts';
import { compareProver } from './compareProver.ts';
import { compareVariants } from './metamorphic.ts';

test('the explorer finds no violation of what is proved of random descriptions', async () => {
  const solver = await openSolver();
  onTestFinished(() => solver.close());
  const seen: string[] = [];
  for (let seed = 5; seed < 10; seed++) {
    const { outcomes, disagreement } = await compareProver(seed, solver);
    expect(
      disagreement,
      `npm run differential -- --prover --seed ${seed} --count 1`,
    ).toBeUndefined();
    seen.push(...outcomes);
  }
  for (const outcome of ['proved', 'counterexample', 'violated at first', 'any number: proved'])
    expect(seen.filter((each) => each === outcome).length, outcome).toBeGreaterThanOrEqual(3);
}, 900_000);

test("the prover's verdict does not depend on names", async () => {
  const solver = await openSolver();
  onTestFinished(() => solver.close());
  for (const seed of [0, 3, 6]) {
    const { disagreement } = await compareVariants(seed, solver);
    expect(
      disagreement,
      `npm run differential -- --variants --prover --seed ${seed} --count 1`,
    ).toBeUndefined();
  }
}, 900_000);
