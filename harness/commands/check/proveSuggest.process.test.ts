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

test('the suggested invariants compile, and suffice without a search', async () => {
  const { code, stdout } = await suggest(TWO_PHASE);
  expect(stdout).toMatch(/\nPROVED: .*any number of hosts/);
  expect(code).toBe(0);

  expect(stdout).not.toContain('nvariants: {');
  const entriesOf = (table: string): string =>
    new RegExp(`Add to \`${table}\`:(.*?)(?:Add to|Scope:)`, 's').exec(stdout)?.[1] ?? '';
  const tables = ['packetInvariants', 'pairInvariants'].map(
    (name) => `${name}: {${entriesOf(name)}}`,
  );
  const file = join(folder, 'pasted.mts');
  writeFileSync(
    file,
    readFileSync(TWO_PHASE, 'utf8').replace(
      /\},\s*\}\);\s*$/,
      () => `${entriesOf('invariants')}},${tables}});`,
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
  expect(await ironfleet('prove', file, '--no-infer', '--solver', 'z3')).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/\nPROVED: .*\n$/),
  });
});

test('the built-in lock has no description to extend', async () => {
  expect(await suggest('lock')).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('--suggest needs a description'),
  });
});
