import { Argument, type Command } from 'commander';
import { addServiceArguments } from './store.ts';
import type { UsersSubcommand } from './usersCommand.ts';

const HELP = `
A store has users if it was created for other machines, or with \`create-certs clients=…\`. Changes take effect immediately,
even for connected clients.

A right applies to the keys that begin with a prefix; '' means all keys. write includes read, and none
makes an exception to a wider right: the right with the longest prefix wins. To list or to watch, a user
must be allowed to read every requested key. 'orders/*' means the prefix orders/. There are no other
patterns.

Examples, each with --key My.IronRSLStore.admin1.private.txt:
  $ ironfleet users add My.IronRSLStore.service.txt shop
  $ ironfleet users grant My.IronRSLStore.service.txt shop write orders/
  $ ironfleet users grant My.IronRSLStore.service.txt shop none orders/audit/
  $ ironfleet users password My.IronRSLStore.service.txt shop < password.txt

The exit code is 0, or 1 if the service was unreachable or rejected the change. It is 2 for wrong usage.`;

const LITERAL_HELP = 'use the prefix exactly as typed, including any *';

export function register(program: Command): void {
  const users = program
    .command('users')
    .description('manage the users of a store and their rights')
    .addHelpText('after', HELP);
  const subcommand = (name: UsersSubcommand, description: string): Command =>
    addServiceArguments(users.command(name).description(description))
      .option('--key <file>', "an administrator's private key file")
      .action(async function (this: Command) {
        const { run } = await import('./usersCommand.ts');
        process.exitCode = await run(name, this.args, this.opts());
      });
  subcommand('list', 'print the users and their rights').option(
    '--json',
    'print a line of JSON for each',
  );
  subcommand('add', 'add a user without rights, and write its private key file')
    .argument('<user>', "the user's name")
    .option(
      '--output-dir <folder>',
      'where to write the key file (default: beside the service file)',
    );
  subcommand('remove', 'remove a user; its key is rejected from then on').argument(
    '<user>',
    "the user's name",
  );
  subcommand('grant', 'grant a user a right, replacing any existing right for this prefix')
    .argument('<user>', "the user's name")
    .addArgument(
      new Argument('<access>', 'what the user may do').choices(['read', 'write', 'none']),
    )
    .argument('<prefix>', "the start of the keys, or '' for all keys")
    .option('--literal', LITERAL_HELP);
  subcommand('revoke', 'remove the right for this prefix')
    .argument('<user>', "the user's name")
    .argument('<prefix>', "the start of the keys, or '' for all keys")
    .option('--literal', LITERAL_HELP);
  subcommand(
    'password',
    'set the password for Redis clients, from the standard input or the terminal',
  )
    .argument('<user>', "the user's name")
    .option('--none', 'remove the password');
}
