/** # The command `ironfleet worker` */
import { availableParallelism } from 'node:os';
import { stopSignal } from '../../../impl/server/stopSignals.ts';
import { plural } from '../../../impl/support/counts.ts';
import { terminalLine } from '../../../impl/support/terminalText.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { RedisLink } from '../../queue/redisLink.ts';
import { serveCampaigns } from '../../queue/serveCampaigns.ts';
import { systemLoader } from '../../registry/load.ts';

export interface WorkerCommandOptions {
  readonly queue?: string | true;
  readonly jobs?: number;
  readonly module?: readonly string[];
}

/** Runs batches from the queue until a signal arrives. Returns the exit code. */
export async function workerCommand(options: WorkerCommandOptions): Promise<number> {
  const { jobs: threads = availableParallelism(), module: modules = [] } = options;
  const log = (text: string): void => void process.stdout.write(`${terminalLine(text)}\n`);
  const link = await RedisLink.open(options.queue, log);
  const signal = stopSignal();
  log(
    `waiting for campaigns at ${link.address}, with ${plural(threads, 'thread')}; Ctrl-C stops it`,
  );
  await serveCampaigns(link, systemLoader, { threads, modules, say: log }, signal);
  if (signal.aborted) return 0;
  throw new UsageError(`gave up ${link.outage}`);
}
