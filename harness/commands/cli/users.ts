import { Argument, type Command } from 'commander';
import { addServiceArguments } from './store.ts';
import type { Order } from './usersCommand.ts';

const HELP = `
Only a store that was created with \`create-certs clients=…\` has users. Changes count at once, also for
clients that are connected.

A right is for the keys that begin with a prefix; '' stands for all keys. write includes read, and none
makes an exception from a wider right: the right with the longest prefix decides. To list or to watch, a
user must be allowed to read every key that is requested. 'orders/*' means the prefix orders/. There are
no other patterns.

Examples, each with --key My.IronRSLStore.admin1.private.txt:
  $ ironfleet users add My.IronRSLStore.service.txt shop
  $ ironfleet users grant My.IronRSLStore.service.txt shop write orders/
  $ ironfleet users grant My.IronRSLStore.service.txt shop none orders/audit/
  $ ironfleet users password My.IronRSLStore.service.txt shop < password.txt

The exit code is 0, or 1 if the service was not reached or refused the change. It is 2 for wrong usage.`;

const LITERAL = 'every character of the prefix is part of the keys, also a *';

export function register(program: Command): void {
  const users = program
    .command('users')
    .description('manage the users of a store and their rights')
    .addHelpText('after', HELP);
  const order = (name: Order, description: string): Command =>
    addServiceArguments(users.command(name).description(description))
      .option('--key <file>', "an administrator's private key file")
      .action(async function (this: Command) {
        const { run } = await import('./usersCommand.ts');
        process.exitCode = await run(name, this.args, this.opts());
      });
  order('list', 'print the users and their rights').option(
    '--json',
    'print a line of JSON for each',
  );
  order('add', 'add a user without rights, and write its private key file')
    .argument('<user>')
    .option(
      '--output-dir <folder>',
      'where the key file goes; that of the service file if not given',
    );
  order('remove', 'remove a user; its key is refused from then on').argument('<user>');
  order('grant', 'give a user a right, in place of the one that it has for this prefix')
    .argument('<user>')
    .addArgument(new Argument('<access>').choices(['read', 'write', 'none']))
    .argument('<prefix>')
    .option('--literal', LITERAL);
  order('revoke', 'take away the right for this prefix')
    .argument('<user>')
    .argument('<prefix>')
    .option('--literal', LITERAL);
  order('password', 'set the password for Redis clients, from the standard input or the terminal')
    .argument('<user>')
    .option('--none', 'take the password away');
}
