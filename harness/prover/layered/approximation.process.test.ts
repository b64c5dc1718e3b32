import { afterAll, expect, test } from 'vitest';
import { CONTROL, compareRandomProgram } from '../../dev/testing/prover/layered/comparePrograms.ts';
import {
  CORNERS,
  type CornerName,
  compareCorner,
} from '../../dev/testing/prover/layered/cornerPrograms.ts';
import { byTier } from '../../dev/testing/tiers.ts';
import { openSolver } from '../smt/solver.ts';

const solver = await openSolver();
afterAll(() => solver.close());

test.each(Object.keys(CORNERS) as CornerName[])('Node’s result is possible: %s', async (name) => {
  const { outcomes, disagreement } = await compareCorner(name, solver);
  expect(disagreement).toBeUndefined();
  expect(outcomes).toContain(CORNERS[name].outcome ?? 'returns');
});

test('the solver never refutes Node on random programs, and often a wrong result', async () => {
  const programs = byTier({ gate: 15, soak: 100 });
  const seen: string[] = [];
  for (let seed = 0; seed < programs; seed++) {
    const { outcomes, disagreement } = await compareRandomProgram(seed, solver);
    expect(
      disagreement,
      `npm run differential -- --loops --seed ${seed} --count 1`,
    ).toBeUndefined();
    seen.push(...outcomes);
  }
  const count = (outcome: string): number => seen.filter((each) => each === outcome).length;
  expect(count('returns')).toBeGreaterThan(2 * programs);
  expect(count(CONTROL)).toBeGreaterThan(count('returns') / 2);
});
