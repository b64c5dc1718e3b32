import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ROOT } from '../../dev/testing/pages.ts';
import { ironfleet } from '../../dev/testing/servers/commandLine.ts';
import { testFolder } from '../../dev/testing/testFolder.ts';

const folder = testFolder();
const RING = join(ROOT, 'dist/harness/examples/ring.js');

async function replay(text: string, ...options: readonly string[]) {
  const path = join(folder, 'test.scenario');
  writeFileSync(path, text);
  return ironfleet('replay', path, ...options);
}

test.each([
  ['a pass\ndeliver\nexpect b(holds true)', 0, 'allowed'],
  ['b pass', 1, 'refused'],
])('%j exits with %i', async (steps, exitCode, verdict) => {
  const { code, stdout } = await replay(`system: ${RING}\n${steps}`, '--json');
  expect([code, JSON.parse(stdout).verdict]).toEqual([exitCode, verdict]);
});

test.each([
  ['a pass', [], 'names no system'],
  ['a pass', ['--system', 'lock'], 'lock has no scenarios'],
  ['a pass', ['--system', RING, '--wrong', 'x'], "unknown option '--wrong'"],
  ['a pas', ['--system', RING], 'there is no action "pas"'],
])('%j with %j is wrong usage', async (text, options, message) => {
  const { code, stderr } = await replay(text, ...options);
  expect(stderr).toContain(message);
  expect(code).toBe(2);
});

test("a flag overrides the scenario's setting", async () => {
  const path = join(folder, 'diskless.scenario');
  const scenario = readFileSync(join(ROOT, 'harness/examples/diskless.scenario'), 'utf8');
  writeFileSync(path, `settings: recovery careful\n${scenario}expect b(status recovering)`);
  const system = join(ROOT, 'dist/harness/examples/diskless.js');
  const { code, stdout } = await ironfleet(
    'replay',
    '--recovery',
    'careless',
    path,
    '--system',
    system,
  );
  expect(stdout).toContain('b(boot 3, status "ready", value 0)');
  expect(code).toBe(1);
});

test("the explorer's counterexample becomes a scenario that fails", async () => {
  const path = join(folder, 'saved.scenario');
  expect((await ironfleet('explore', RING, '--jobs', '1', '--export', path)).code).toBe(1);
  expect(readFileSync(path, 'utf8')).toMatch(
    /^hosts: 2\n\na pass\nb receives token\(round 2\) from a$/m,
  );
  const { code, stdout } = await ironfleet('replay', path);
  expect(stdout).toContain('the token goes from its owner to the next host in the ring');
  expect(code).toBe(1);
});
