import type { Command } from 'commander';
import { wholeNumber } from './keyValueArguments.ts';

export interface WorkerCommandOptions {
  readonly queue?: string | true;
  readonly jobs?: number;
  readonly module?: readonly string[];
}

const HELP = `
Start one on each machine, in any order, before or during campaigns:
  ironfleet worker --queue redis://redis.example.org
  ironfleet campaign rsl --time 1h --queue redis://redis.example.org

Workers may come, go and be killed at any time; results do not depend on them.
They need the same version of ironfleet as the campaign and, for a system of your
own, the same files: in the same place below the current folder, or by --module.
A password belongs in the environment, where no list of processes shows it:
  REDIS_URL=rediss://:PASSWORD@redis.example.org ironfleet worker

With TLS and an authority of your own, Node has to know its certificate; a Redis that
wants one from its clients, too, gets that of the files in the URL:
  NODE_EXTRA_CA_CERTS=ca.crt \\
    ironfleet worker --queue 'rediss://redis.example.org?cert=client.crt&key=client.key'`;

export function register(program: Command): void {
  program
    .command('worker')
    .description('run batches of campaigns that other machines have started')
    .option('--queue [url]', 'the Redis that the campaigns use (default: REDIS_URL)')
    .option('--jobs <count>', 'threads (default: one for each core)', wholeNumber(1, 1_024))
    .option('--module <path...>', 'systems of your own that it may run')
    .addHelpText('after', HELP)
    .action(async (options: WorkerCommandOptions) => {
      const { workerCommand } = await import('./workerCommand.ts');
      process.exitCode = await workerCommand(options);
    });
}
