import type { Command } from 'commander';
import { addKeyValueArguments } from '../keyValueArguments.ts';

export function register(program: Command): void {
  const admin = program
    .command('rsl-admin')
    .description(
      'list the members of a replicated service, and change them or the leader while it runs',
    )
    .addHelpText('after', RSL_ADMIN_HELP);
  const service = { service: 'the service file, which lists the servers; an old one will do' };
  const show = admin
    .command('show')
    .description('list the members and the progress of each')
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
    .description('replace a server, such as a lost one, with a new server')
    .addHelpText('after', REPLACE_HELP);
  addKeyValueArguments(replace, { ...service, ...server }, async (args) => {
    const command = await import('./rslAdminCommand.ts');
    process.exitCode = await command.replace(args);
  });
  const lead = admin
    .command('lead')
    .description('make a server the leader')
    .addHelpText('after', LEAD_HELP);
  addKeyValueArguments(lead, { ...service, ...server }, async (args) => {
    const command = await import('./rslAdminCommand.ts');
    process.exitCode = await command.lead(args);
  });
}

export const RSL_ADMIN_HELP = `
A replicated service is available while a majority of its members run. A server that has lost its disk
can never rejoin: replace it with a new one, without interrupting clients. The service must have
administrators (create-certs admins=1).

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

const STALL_TIMEOUT = `
  patience=SECONDS  how long to wait without progress                                (600)`;

const ADDRESS = `
  addr=HOST         the address that the new server will listen on
  port=N            its port`;

const CHANGE_NOTES = `
After an interruption or a lost connection, run the same command again to resume. At the end, the
service file is replaced by the newest version. Clients and servers can keep using older copies: they
discover all members as long as one listed server is reachable.

The exit code is 0 when the change is complete; 1 if the service rejected it, did not answer, or made
no progress for too long; and 2 for wrong usage.`;

const NEW_SERVER = `
Creates a key and a service file for the new server, beside the service file, and prints the command
that starts it. The new server first receives the state, and then becomes a voter.`;

export const SHOW_HELP = `${OPTIONS}, to see more details${TIMEOUT}

The exit code is 0, or 1 if a member did not report its status, and 2 for wrong usage.`;

const LEAD_HELP = `${OPTIONS}${TIMEOUT}

The leader hands over once the server is up to date and reaches a majority. Requests pause for about half
a second. The server leads until it fails or is stopped.

Example:
  $ ironfleet rsl-admin lead My.IronRSLKV.service.txt server2 key=My.IronRSLKV.admin1.private.txt

The exit code is 0 when the server leads; 1 if it does not within the timeout; and 2 for wrong usage.`;

export const ADD_HELP = `${OPTIONS}${ADDRESS}${TIMEOUT}${STALL_TIMEOUT}
${NEW_SERVER}

Example:
  $ ironfleet rsl-admin add My.IronRSLKV.service.txt addr=10.0.0.4 port=4011 \\
      key=My.IronRSLKV.admin1.private.txt
${CHANGE_NOTES}`;

export const REMOVE_HELP = `${OPTIONS}${TIMEOUT}${STALL_TIMEOUT}

Keep the server running until the others have saved all of its state. This command then reports that it
may be switched off. It can never rejoin, but a new server can be added on the same machine.

Example:
  $ ironfleet rsl-admin remove My.IronRSLKV.service.txt server2 key=My.IronRSLKV.admin1.private.txt
${CHANGE_NOTES}`;

export const REPLACE_HELP = `${OPTIONS}${ADDRESS}; both may be the same as the old server's${TIMEOUT}${STALL_TIMEOUT}
${NEW_SERVER} The same change removes the old one.

Example:
  $ ironfleet rsl-admin replace My.IronRSLKV.service.txt server1 addr=10.0.0.4 port=4011 \\
      key=My.IronRSLKV.admin1.private.txt
${CHANGE_NOTES}`;
