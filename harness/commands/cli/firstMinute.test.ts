/** Tests the output that a new user sees first. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { ironfleet } from '../../testing/commandLine.ts';

test('without arguments, lists all commands on one screen', async () => {
  const { code, stdout } = await ironfleet();
  expect(code).toBe(0);
  const lines = stdout.trimEnd().split('\n');
  expect(lines.length).toBeLessThan(24);
  expect(lines.filter((line) => line.length > 80)).toEqual([]);
  const commands = [...(await ironfleet('--help')).stdout.matchAll(/^ {2}([a-z][\w-]+)/gm)];
  expect(commands.length).toBeGreaterThan(15);
  const words = new Set(stdout.split(/[\s,]+/));
  expect(commands.map(([, name]) => name).filter((name = '') => !words.has(name))).toEqual([
    'help',
  ]);
  expect(stdout.match(/^ {2}npx ironfleet /gm)).toHaveLength(3);
});

test('--failure-file requires a system', async () => {
  const { code, stderr } = await ironfleet('campaign', '--failure-file', 'x.json');
  expect(code).toBe(2);
  expect(stderr).toContain('--failure-file is for one system');
});

test('--version prints the version of the package', async () => {
  const { version } = JSON.parse(
    readFileSync(new URL('../../../package.json', import.meta.url), 'utf8'),
  );
  expect((await ironfleet('--version')).stdout.trim()).toBe(version);
});
