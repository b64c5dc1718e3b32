// @module-tag deep
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { CLI, ironfleet } from '../../dev/testing/serverProcess.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';

const ROOT = join(CLI, '../../..');
const TWO_PHASE = join(ROOT, 'harness/dev/published/twoPhase.ts');
const folder = testFolder();

const suggest = (...args: readonly string[]) =>
  ironfleet('prove', ...args, '--suggest', '--solver', 'z3', '--jobs', '1');

test('a description is proved only once the suggestion is pasted, and then it compiles', async () => {
  const { code, stdout } = await suggest(TWO_PHASE, '--hosts', '3');
  expect(stdout).toContain('The description as it stands is not proved.');
  expect(stdout).not.toContain('PROVED');
  expect(code).toBe(1);

  expect(stdout).not.toContain('nvariants: {');
  const [, entries, packetEntries] = stdout.split(/Add to `\w+`:|The description as it stands/);
  const file = join(folder, 'pasted.mts');
  writeFileSync(
    file,
    readFileSync(TWO_PHASE, 'utf8').replace(
      /\},\s*\}\);\s*$/,
      () => `${entries}},packetInvariants: {${packetEntries}}});`,
    ),
  );
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(ROOT, join(folder, 'node_modules/ironfleet'));
  const options =
    '--noEmit --strict --noUncheckedIndexedAccess --noUnusedLocals --noUnusedParameters --skipLibCheck --module nodenext --target es2023';
  const tsc = [join(ROOT, 'node_modules/typescript/bin/tsc'), ...options.split(' '), file];
  expect(spawnSync(process.execPath, tsc, { cwd: folder, encoding: 'utf8' })).toMatchObject({
    status: 0,
    stdout: '',
  });
  expect(await suggest(file, '--hosts', '3')).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/\nPROVED: .*\n$/),
  });
});

test('a reachable violation gets no suggestion', async () => {
  const file = join(folder, 'failure.json');
  const { code, stdout } = await suggest(
    TWO_PHASE,
    '--wrong',
    'majority',
    '--json',
    '--failure-file',
    file,
  );
  expect(JSON.parse(stdout)).toMatchObject({
    verdict: 'counterexample',
    suggestion: { message: expect.stringContaining('reachable') },
  });
  expect(code).toBe(1);
});

test('the built-in lock has no description to extend', async () => {
  expect(await suggest('lock')).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('--suggest needs a description'),
  });
});
