import type { Command } from 'commander';
import { addKeyValueArguments } from './keyValueArguments.ts';

export function register(program: Command): void {
  const admin = program
    .command('rsl-admin')
    .description('see the members of a replicated service, and change them while it runs')
    .addHelpText('after', RSL_ADMIN_HELP);
  const service = { service: 'the service file, which lists the servers; an old one will do' };
  const show = admin
    .command('show')
    .description('show who the members are, and how far each of them is')
    .option('--json', 'print it as one line of JSON')
    .addHelpText('after', SHOW_HELP);
  addKeyValueArguments<{ json?: boolean }>(show, service, async (args, { json = false }) => {
    const command = await import('./rslAdminCommand.ts');
    process.exitCode = await command.show(args, json);
  });
  const add = admin.command('add').description('add a new server').addHelpText('after', ADD_HELP);
  addKeyValueArguments(add, service, async (args) => {
    const command = await import('./rslAdminCommand.ts');
    process.exitCode = await command.add(args);
  });
  const server = { server: 'its name, or its number in `show`' };
  const remove = admin
    .command('remove')
    .description('remove a server')
    .addHelpText('after', REMOVE_HELP);
  addKeyValueArguments(remove, { ...service, ...server }, async (args) => {
    const command = await import('./rslAdminCommand.ts');
    process.exitCode = await command.remove(args);
  });
  const replace = admin
    .command('replace')
    .description('put a new server in the place of another, such as one that is lost')
    .addHelpText('after', REPLACE_HELP);
  addKeyValueArguments(replace, { ...service, ...server }, async (args) => {
    const command = await import('./rslAdminCommand.ts');
    process.exitCode = await command.replace(args);
  });
}

export const RSL_ADMIN_HELP = `
A replicated service goes on while more than half of its members run. A server that has lost its disk
never comes back: a new one takes its place, while clients go on. The service must have administrators
(create-certs admins=1).

Examples:
  $ ironfleet rsl-admin show My.IronRSLKV.service.txt key=My.IronRSLKV.admin1.private.txt
  $ ironfleet rsl-admin replace My.IronRSLKV.service.txt server1 addr=10.0.0.4 port=4011 \\
      key=My.IronRSLKV.admin1.private.txt
`;

const OPTIONS = `
Options (keys in any case):
  key=FILE          the private key file of an administrator`;

const TIMEOUT = `
  timeout=SECONDS   how long to wait for a server that does not answer; 1m is a minute (10)`;

const PATIENCE = `
  patience=SECONDS  how long to wait while nothing moves                             (600)`;

const ADDRESS = `
  addr=HOST         where the new server will listen
  port=N            and on which port`;

const CHANGING = `
After an interruption or a lost connection, give the same command again: it goes on
where it was. At the end the service file is replaced by the newest one. Clients and servers go on with
older copies, which lead to all members as long as one server in them is reached.

The exit code is 0 when the members are as they should be; 1 if the service refused, did not answer, or
nothing moved for too long; and 2 for wrong usage.`;

const NEW_SERVER = `
Makes a key and a service file for the new server, beside the service file, and prints the command that
starts it. The new server takes over the state first, and counts from then on.`;

export const SHOW_HELP = `${OPTIONS}, who is told more than others${TIMEOUT}

The exit code is 0, or 1 if a member did not tell how it is doing, and 2 for wrong usage.`;

export const ADD_HELP = `${OPTIONS}${ADDRESS}${TIMEOUT}${PATIENCE}
${NEW_SERVER}

Example:
  $ ironfleet rsl-admin add My.IronRSLKV.service.txt addr=10.0.0.4 port=4011 \\
      key=My.IronRSLKV.admin1.private.txt
${CHANGING}`;

export const REMOVE_HELP = `${OPTIONS}${TIMEOUT}${PATIENCE}

The server goes on running until the others have saved all that it knows. Then this program says that it
may be switched off. It never comes back; a new server can be added on the same machine.

Example:
  $ ironfleet rsl-admin remove My.IronRSLKV.service.txt server2 key=My.IronRSLKV.admin1.private.txt
${CHANGING}`;

export const REPLACE_HELP = `${OPTIONS}${ADDRESS}, which may be those of the old one${TIMEOUT}${PATIENCE}
${NEW_SERVER} In the same moment the old one counts no more.

Example:
  $ ironfleet rsl-admin replace My.IronRSLKV.service.txt server1 addr=10.0.0.4 port=4011 \\
      key=My.IronRSLKV.admin1.private.txt
${CHANGING}`;
