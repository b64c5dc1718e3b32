import type { Command } from 'commander';
import { seconds } from '../../../impl/support/quantity.ts';
import { optionValue } from '../keyValueArguments.ts';
import type { StatusFlags } from './statusCommand.ts';

const HELP = `
Needs only the service file, and queries all servers concurrently. Lock servers reject clients;
start them with http=, and request /status.

Examples:
  $ ironfleet status My.IronRSLKV.service.txt
  $ ironfleet status My.IronSHT.service.txt --watch

The exit code is 0 if all servers answer, 1 if one does not or has diverged from the others,
and 2 for wrong usage.`;

export function register(program: Command): void {
  const timeout = optionValue(seconds(1, 3_600));
  program
    .command('status')
    .description('show the status of each server of a service')
    .argument('<service>', 'the service file')
    .option('--watch', 'refresh every second, until Ctrl-C')
    .option('--json', 'print it as one line of JSON')
    .option('--timeout <seconds>', 'how long to wait for a server', timeout, 5)
    .addHelpText('after', HELP)
    .action(async (service: string, flags: StatusFlags) => {
      const { showStatus } = await import('./statusCommand.ts');
      process.exitCode = await showStatus(service, flags);
    });
}
