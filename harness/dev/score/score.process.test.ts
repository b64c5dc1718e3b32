// @module-tag deep
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { applyPatch, patch } from '../mutants/mutant.ts';
import { compile } from '../mutants/patchedBuild.ts';
import { testFolder } from '../testing/testFolder.ts';
import { findKills } from './groupTesting.ts';
import { MutatedClone } from './mutatedClone.ts';
import { drawSample } from './sample.ts';

const CAMPAIGN = 'node dist/harness/cli.js campaign lock --jobs 1 --seed 1 --runs 60';
const HOST = 'impl/lock/host.ts';

// A clone is deleted when its process exits, but vitest kills its workers.
const folder = testFolder();
beforeAll(() => void vi.stubEnv('TMPDIR', folder));
afterAll(() => void vi.unstubAllEnvs());

const score = (...args) =>
  promisify(execFile)(process.execPath, ['dist/harness/dev/score/main.js', ...args]).then(
    (done) => ({ ...done, code: 0 }),
    (failed) => failed,
  );

async function killsOf(sample) {
  const clone = new MutatedClone(sample);
  const living = new Set(sample.mutants.map(({ id }) => id));
  const run = (active, seconds) => clone.run(CAMPAIGN, active, seconds);
  const check = { run, timeoutSeconds: 100, isDeterministic: true };
  expect(await findKills(check, living, (id) => living.delete(id))).toBeUndefined();
  return sample.mutants.length - living.size;
}

test('the score falls when the comparison with the protocol is disabled', async () => {
  const sample = await drawSample([HOST], 10, 1);
  const file = 'refinement/framework/hostStep.ts';
  const disabled = [
    patch(file, 'if (!sameSends(step.sends, observed.sends))', 'if (false)'),
    patch(file, 'throw new HostViolation(location, STATE_MISMATCH, diff, state)', ''),
  ].reduce((source, each) => applyPatch(each, source), readFileSync(file, 'utf8'));
  const modules = new Map(sample.modules).set(file, await compile(file, disabled));
  expect(await killsOf({ ...sample, modules })).toBeLessThan(await killsOf(sample));
});

test('tests get the mutants that campaigns have left, and a broken check is named', async () => {
  const tests = ['impl/lock/messages.test.ts', 'impl/support/shellQuote.test.ts'];
  const paths = ['impl/lock/record.ts', 'impl/support/shellQuote.ts'];
  const { stdout, code } = await score(
    '--json',
    '--path',
    ...paths,
    '--',
    CAMPAIGN,
    ...tests,
    'false',
  );
  const { mutants, unusable } = JSON.parse(stdout);
  const killersIn = (path) =>
    new Set(mutants.filter(({ file }) => file === path).map(({ kill }) => kill?.check));
  // No campaign damages a record.
  expect(killersIn(paths[0])).toEqual(new Set([CAMPAIGN, undefined]));
  expect(killersIn(paths[1])).toContain(tests[1]);
  expect([unusable, code]).toEqual([['false'], 0]);
});

test('a seed repeats its sample, and another draws a different one', async () => {
  const idsOf = async (seed) =>
    (await drawSample(['impl/lock'], 20, seed)).mutants.map(({ id }) => id);
  expect(await idsOf(1)).toEqual(await idsOf(1));
  expect(await idsOf(1)).not.toEqual(await idsOf(2));
});

test.each(['protocol/nothing', 'refinement/lock'])('refuses to mutate %s', async (path) => {
  expect(await score('--path', path)).toMatchObject({
    stderr: `ERROR - "${path}" is not a part of impl/ or protocol/\n`,
    code: 2,
  });
});
