// @module-tag deep
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';

const run = (...args) =>
  promisify(execFile)(process.execPath, ['dist/harness/dev/mutants/main.js', ...args]).then(
    (done) => ({ ...done, code: 0 }),
    (failed) => failed,
  );

const PROVE_HARMFUL = ['--ordinary', 'protocol/lock', '--prove', 'harmful', '--solver', 'z3'];

test('harmful mutants are found, and none is proved', async () => {
  const { stdout, code } = await run(...PROVE_HARMFUL, '--every', '12', '--json');
  const harmful = JSON.parse(stdout).filter(({ harm }) => harm !== undefined);
  expect(harmful.map(({ proof }) => proof.verdict)).toContain('counterexample');
  expect(code).toBe(0);
});

test('a sample without a harmful mutant is an error', async () => {
  const { stderr, code } = await run(...PROVE_HARMFUL, '--every', '9999');
  expect(stderr).toContain('no proof was tried');
  expect(code).toBe(2);
});
