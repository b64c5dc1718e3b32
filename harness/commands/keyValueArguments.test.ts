import { Command, CommanderError } from 'commander';
import { describe, expect, test } from 'vitest';
import { addKeyValueArguments } from './keyValueArguments.ts';
import { register as shtAdmin } from './operate/shtAdmin.ts';
import { register as createCerts } from './run/createCerts.ts';
import { register as lockServer } from './run/lockServer.ts';
import { register as rslClient } from './run/rslClient.ts';
import { register as rslServer } from './run/rslServer.ts';
import { register as shtClient } from './run/shtClient.ts';
import { register as shtServer } from './run/shtServer.ts';
import { register as testIo } from './run/testIo.ts';

/** Runs a command, and returns its exit code and error output. */
async function run(register: (program: Command) => void, ...args: readonly string[]) {
  let stderr = '';
  const program = new Command('ironfleet')
    .exitOverride()
    .configureOutput({ writeErr: (text) => (stderr += text), writeOut: () => {} });
  register(program);
  for (const command of program.commands) inherit(command, program);
  const code = await program.parseAsync(args, { from: 'user' }).then(
    () => 0,
    (error: unknown) => (error instanceof CommanderError ? error.exitCode : 3),
  );
  return { code, stderr };
}

function inherit(command: Command, from: Command): void {
  command.copyInheritedSettings(from);
  for (const each of command.commands) inherit(each, command);
}

test.each([
  ['create-certs', createCerts, ''],
  ['lock-server', lockServer, '<service> <private> '],
  ['rsl-counter-server', rslServer, '<service> <private> '],
  ['rsl-kv-server', rslServer, '<service> <private> '],
  ['rsl-counter-client', rslClient, '<service> '],
  ['rsl-kv-client', rslClient, '<service> '],
  ['sht-server', shtServer, '<service> <private> '],
  ['sht-client', shtClient, '<service> '],
  ['sht-admin show', shtAdmin, '<service> '],
  ['sht-admin move', shtAdmin, '<service> <low> <high> <recipient> '],
  ['sht-admin rebalance', shtAdmin, '<service> '],
  ['test-io', testIo, '<service> <private> '],
])('%s prints its usage when called without arguments', async (name, register, positionals) => {
  const { code, stderr } = await run(register, ...name.split(' '));
  expect(code).toBe(1);
  expect(stderr.split('\n')[0]).toBe(
    `Usage: ironfleet ${name} [options] ${positionals}[key=value...]`,
  );
  expect(stderr).toContain('(keys in any case');
});

describe('a command that accepts key=value options', () => {
  test('receives all arguments in order, and its flags', async () => {
    const seen: unknown[] = [];
    const { code } = await run(
      (program) => {
        const command = program.command('x').option('--json');
        addKeyValueArguments(command, { file: 'a file' }, async (...all) => void seen.push(...all));
      },
      ...['x', 'a=1', '--json', 'F', 'b=2'],
    );
    expect({ code, seen }).toEqual({ code: 0, seen: [['a=1', 'F', 'b=2'], { json: true }] });
  });
});
