import type { Command } from 'commander';
import { wholeNumber } from '../keyValueArguments.ts';
import type { WorkerCommandOptions } from './workerCommand.ts';

const HELP = `
Start one on each machine, in any order, before or during campaigns:
  ironfleet worker --queue redis://redis.example.org
  ironfleet campaign rsl --time 1h --queue redis://redis.example.org

Workers may join, leave or be killed at any time without affecting results. They
need the same version of ironfleet as the campaign and, for your own system, the
same files: at the same path below the current folder, or through --module.
Pass a password in the environment, where process listings do not show it:
  REDIS_URL=rediss://:PASSWORD@redis.example.org ironfleet worker

For TLS with a private certificate authority, give Node its certificate. If Redis
requires a client certificate, name its files in the URL:
  NODE_EXTRA_CA_CERTS=ca.crt \\
    ironfleet worker --queue 'rediss://redis.example.org?cert=client.crt&key=client.key'

Install the packages bullmq and ioredis, in version 5 or newer. The Redis user
needs the keys and channels ironfleet:*, and +info for early versions of BullMQ
5. For a cluster, name any node. If Redis fails or is full, campaigns and workers
wait up to ten minutes, and follow a failover at the same address.`;

export function register(program: Command): void {
  program
    .command('worker')
    .description('run batches of campaigns that other machines have started')
    .option('--queue [url]', 'the Redis that the campaigns use (default: REDIS_URL)')
    .option('--jobs <count>', 'threads (default: one for each core)', wholeNumber(1, 1_024))
    .option('--module <path...>', 'modules of your own systems that it may run')
    .addHelpText('after', HELP)
    .action(async (options: WorkerCommandOptions) => {
      const { workerCommand } = await import('./workerCommand.ts');
      process.exitCode = await workerCommand(options);
    });
}
