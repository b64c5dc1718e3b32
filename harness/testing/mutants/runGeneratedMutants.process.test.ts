// @module-tag deep
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';

const run = (...args) =>
  promisify(execFile)(process.execPath, ['dist/harness/testing/mutants/main.js', ...args]).then(
    (done) => ({ ...done, code: 0 }),
    (failed) => failed,
  );

test('generated mutants are killed or are known survivors', async () => {
  const { stdout, code } = await run('--ordinary', 'protocol/lock', '--every', '3', '--json');
  const results = JSON.parse(stdout);
  const guardMutants = results.filter(({ within }) => within === 'confirm.guard');
  const killReason = (original) => guardMutants.find(({ was }) => was === original).refusedBy;
  expect(killReason('h.epoch + 1')).toMatch(/^B1, the action is enabled: /);
  // No other message has the epoch that is offered.
  expect(killReason("msg.type === 'locked'")).toBeUndefined();
  expect(code).toBe(results.some(({ complaint }) => complaint !== undefined) ? 1 : 0);
});

test('a new survivor fails the command', async () => {
  const path = 'protocol/primaryBackup/host.ts';
  const options = ['--service', 'primary-backup', '--level', 'protocol', '--every', '16'];
  const { stdout, code } = await run('--ordinary', path, ...options);
  expect(stdout).toMatch(
    /^✗ protocol\/primaryBackup\/host\.ts:\d+ .+, [1-9]\d* survive and are new\n$/s,
  );
  expect(code).toBe(1);
});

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

test.each([
  ['a folder that does not exist', 'protocol/nothing'],
  ['checkers', 'refinement/lock'],
  ['code that campaigns do not run', 'impl/server/main.ts'],
])('rejects a request to mutate %s', async (_, path) => {
  const { stderr, code } = await run('--ordinary', path);
  expect(stderr).toBe(`ERROR - "${path}" is not a part of impl/ or protocol/ that campaigns run\n`);
  expect(code).toBe(2);
});
