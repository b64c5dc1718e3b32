// @module-tag scaled
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, onTestFinished, test } from 'vitest';
import { openSolver } from '../../prover/smt/solver.ts';
import { killServers } from '../testing/serverProcess.ts';
import { testFolder } from '../testing/testFolder.ts';
import { byTier } from '../testing/tiers.ts';
import { composeGenerated } from './compose.ts';
import { compareRealServers } from './realServers.ts';

const folder = testFolder();

afterEach(killServers);

test.each(byTier({ gate: [1], deep: [0, 2, 3, 4], soak: [5, 6, 7, 8, 9, 10] }))(
  'the real servers of the random description %i pass `check-trace` and `crash`',
  async (seed) => {
    const directory = join(folder, `${seed}`);
    mkdirSync(directory);
    const { disagreement } = await compareRealServers(seed, directory);
    expect(
      disagreement,
      `npm run differential -- --servers --seed ${seed} --print`,
    ).toBeUndefined();
  },
);

test('no tool finds a violation in a random description that is proved', {
  tags: 'deep',
}, async () => {
  const solver = await openSolver();
  onTestFinished(() => solver.close());
  const seen: string[] = [];
  for (let seed = 0; seed < byTier({ gate: 12, soak: 60 }); seed++) {
    const { outcomes, disagreement } = await composeGenerated(seed, solver);
    expect(
      disagreement,
      `npm run differential -- --tools --prover --seed ${seed} --print`,
    ).toBeUndefined();
    seen.push(...outcomes);
  }
  expect(seen).toEqual(
    expect.arrayContaining(['the prover: proved', 'the prover: counterexample']),
  );
});
