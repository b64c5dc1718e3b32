import type { Command } from 'commander';
import { seconds } from '../../../impl/commandLine/quantity.ts';
import { optionValue } from './keyValueArguments.ts';
import type { Flags } from './statusCommand.ts';

const HELP = `
It needs nothing but the service file, and asks all servers at once. A server of a release before this one
tells only its release. A lock's servers refuse clients; start them with http=, and ask for /status.

Examples:
  $ ironfleet status My.IronRSLKV.service.txt
  $ ironfleet status My.IronSHT.service.txt --watch

The exit code is 0 if all servers answer, 1 if one does not, and 2 for wrong usage.`;

export function register(program: Command): void {
  const timeout = optionValue(seconds(1, 3_600));
  program
    .command('status')
    .description('show how the servers of a service are doing')
    .argument('<service>', 'the service file')
    .option('--watch', 'show it again every second, until Ctrl-C')
    .option('--json', 'print it as one line of JSON')
    .option('--timeout <seconds>', 'how long to wait for a server', timeout, 5)
    .addHelpText('after', HELP)
    .action(async (service: string, flags: Flags) => {
      const { showStatus } = await import('./statusCommand.ts');
      process.exitCode = await showStatus(service, flags);
    });
}
