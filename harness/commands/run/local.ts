import type { Command } from 'commander';
import { wholeNumber } from '../keyValueArguments.ts';

const HELP = `
Services:
  store      a replicated key-value store
  kv         IronFleet's original store: strings only, no lists or conditions
  counter    a replicated counter
  sht        a hash table whose keys are sharded across the servers
  lock       a lock that the servers pass around
  ./poll.ts  your own: a module that passes a class to defineServer, or exports a
             system with an implementation

Creates keys, starts three servers on local ports, and prints how to use them.
Ctrl-C stops them all. Run the same command again to resume with the same keys,
ports and data. The data of a described system is its \`durable\` fields. Without
them, a server cannot restart, and each run starts empty.

While they run, type "kill 1" to see what happens when server1 crashes, "stop 1" to
shut it down cleanly, and "start 1" to restart it. "lose 1" also deletes its disk; in
a replicated service, "replace 1" then replaces it with a new server. "help" lists
all commands.

Examples:
  $ ironfleet local store
  $ ironfleet local ./poll.ts --servers 5 --data /tmp/poll

The exit code is 0 after Ctrl-C, 1 if all servers exited on their own, and 2
for wrong usage, such as a port or a folder in use.`;

const MAX_SERVERS = 99;

export function register(program: Command): void {
  program
    .command('local')
    .description('run a service on this machine, with all its servers')
    .argument('<service>', 'what to run, see below')
    .option('--data <folder>', 'where keys, data and output are kept  (ironfleet-store for store)')
    .option(
      '--servers <count>',
      'number of servers  (3, or as described)',
      wholeNumber(1, MAX_SERVERS),
    )
    .option(
      '--port <number>',
      'port of the first server; the others use the following ports',
      wholeNumber(1, 65_535),
    )
    .option('--trace', 'record every step, for monitor and check-trace')
    .option('--fresh', 'delete the files of an earlier run, and start from scratch')
    .option('--json', 'print each event as a line of JSON')
    .addHelpText('after', HELP)
    .action(async (service, options) => {
      const { runLocal } = await import('../../tools/local/program.ts');
      process.exitCode = await runLocal(service, options);
    });
}
