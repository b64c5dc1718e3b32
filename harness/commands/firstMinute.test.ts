/** Tests the output that a new user sees first. */

import { readFileSync } from 'node:fs';
import type { Command } from 'commander';
import { expect, test } from 'vitest';
import { LACKS } from '../dev/testing/platform.ts';
import { ironfleet } from '../dev/testing/servers/commandLine.ts';
import { newProgram } from './allCommands.ts';
import { programFor, QUICK_COMMANDS } from './runCommand.ts';

const tooWide = (text: string) => text.split('\n').filter((line) => line.length > 80);

test.each([[[]], [['--help']], [['help']]])(
  'with the arguments %j, lists all commands on one screen',
  async (args) => {
    const { code, stdout } = await ironfleet(...args);
    expect(code).toBe(0);
    expect(stdout.trimEnd().split('\n').length).toBeLessThan(24);
    expect(tooWide(stdout)).toEqual([]);
    const names = newProgram().commands.map((command) => command.name());
    expect(names).toContain('rsl-counter-server');
    expect(stdout.split(/[\s,]+/)).toEqual(expect.arrayContaining(names));
  },
);

test.for([...QUICK_COMMANDS.keys()])(
  '%s is the same command when it is loaded alone',
  async (name) => {
    const helpOf = ({ commands }: Command) =>
      commands.find((each) => each.name() === name).helpInformation();
    expect(helpOf(await programFor(name))).toBe(helpOf(newProgram()));
  },
);

test('without arguments, suggests three commands', async () => {
  expect((await ironfleet()).stdout.match(/^ {2}npx ironfleet /gm)).toHaveLength(3);
});

const descriptions = ({ commands }: Command, prefix = ''): [path: string, description: string][] =>
  commands.flatMap((command) => [
    [prefix + command.name(), command.description()],
    ...descriptions(command, `${prefix}${command.name()} `),
  ]);

test.each(descriptions(newProgram()))(
  'the help of %s has its description and fits 80 columns',
  async (path, description) => {
    const { stdout } = await ironfleet(...path.split(' '), '--help');
    expect(stdout.replace(/\s+/g, ' ')).toContain(description);
    if (!LACKS.posixShell) expect(tooWide(stdout)).toEqual([]);
  },
);

test('--failure-file requires a system', async () => {
  const { code, stderr } = await ironfleet('campaign', '--failure-file', 'x.json');
  expect(code).toBe(2);
  expect(stderr).toContain('--failure-file is for one system');
});

test('--version prints the version of the package', async () => {
  const { version } = JSON.parse(
    readFileSync(new URL('../../package.json', import.meta.url), 'utf8'),
  );
  expect((await ironfleet('--version')).stdout.trim()).toBe(version);
});
