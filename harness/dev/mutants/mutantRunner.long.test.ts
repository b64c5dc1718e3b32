// @module-tag deep
import { afterAll, expect, test } from 'vitest';
// Mutants are patched into the compiled project, so import the runner from there.
import { MutantRunner } from '../../../dist/harness/dev/mutants/mutantRunner.js';
import { allMutants } from './list.ts';
import { patch } from './mutant.ts';

const DIST = new URL('../../../dist/harness/dev/mutants/', import.meta.url);

const TRIAL = { seed: 1, limit: 60, shrinking: 0 };

const lockMutants = (await allMutants()).filter(({ service }) => service === 'lock');

const runner = new MutantRunner();
afterAll(() => runner.close());

test('a patched mutant does not affect later mutants in the same thread', async () => {
  const mutant = lockMutants.find(({ patches, caughtBy }) => patches && caughtBy === 'B2');
  const [{ file, find }] = mutant.patches;
  const harmless = { ...mutant, patches: [patch(file, find, `${find} `)] };

  const first = await runner.run(mutant, TRIAL);
  expect(first.complaint).toBeUndefined();
  expect(await runner.run(harmless, { ...TRIAL, limit: 0.5 })).toMatchObject({
    violation: undefined,
    complaint: 'survives',
  });
  const rerun = await runner.run(mutant, TRIAL);
  expect(rerun).toEqual({ ...first, seconds: rerun.seconds });
});

test('a protocol mutation stays active during shrinking, and does not affect later mutants', async () => {
  const name = 'asks again for promises, of the next ballot';
  const mutant = (await allMutants()).find((each) => each.name === name);
  const trial = { ...TRIAL, shrinking: 1, unpatched: new URL('list.js', DIST).href };
  const { complaint, length, led } = await runner.run(mutant, trial);
  expect(complaint).toBeUndefined();
  expect(length).toBeGreaterThan(0);
  expect(led?.holdsBug).toBe(true);

  const { change: _, ...original } = mutant;
  const unchanged = { ...original, patches: [], name: 'has no bug' };
  expect(await runner.run(unchanged, { ...TRIAL, limit: 0.5 })).toMatchObject({
    violation: undefined,
    complaint: 'survives',
  });
});

test('reports a mutant that cannot run, and still runs the next one', async () => {
  const [mutant] = lockMutants;
  const [{ file, find }] = mutant.patches;
  const broken = { ...mutant, patches: [patch(file, find, `throw new Error('broken'); ${find}`)] };
  const { complaint } = await runner.run(broken, TRIAL);
  expect(complaint).toContain('cannot run');
  expect((await runner.run(mutant, TRIAL)).complaint).toBeUndefined();
});
