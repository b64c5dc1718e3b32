/** # A campaign whose batches are run by workers on other machines */

import { formatCommand } from '../../impl/support/shellQuote.ts';
import { UsageError } from '../../impl/support/usageError.ts';
import type { CampaignResult } from '../campaign/campaign.ts';
import type { BatchRunner, BatchStopSignals } from '../campaign/threads/batchRunner.ts';
import { BatchQueue } from './batchQueue.ts';
import { RedisLink } from './redisLink.ts';
import { subjectOf } from './subject.ts';

export interface OpenQueue {
  runnerFor(stop: BatchStopSignals): BatchRunner;
  /** How many workers there are, or why there is none. */
  readonly summary: string;
  /** Throws a UsageError if the campaign ran nothing because Redis or workers were unavailable. */
  requireWork(result: CampaignResult): void;
  /** Closes the connection unless a runner has taken it over. */
  close(): void;
  /** Throws a UsageError if the campaign stopped because Redis was unavailable for too long. */
  requireRedis(): void;
}

/** Connects to Redis at `url`, or at REDIS_URL if `url` is `true`. Throws a UsageError if it cannot be used. */
export async function openQueue(
  url: string | true,
  nameOrPath: string,
  batchThread: URL,
): Promise<OpenQueue> {
  const subject = subjectOf(nameOrPath, batchThread);
  const log = (text: string): void => void process.stderr.write(`NOTE - ${text}\n`);
  const link = await RedisLink.open(url, log);
  log(`workers take part with: ${formatCommand('worker', '--queue', link.address)}`);
  let queue: BatchQueue | undefined;
  return {
    runnerFor: (stop) => {
      queue = new BatchQueue(link, subject, stop);
      return queue;
    },
    get summary() {
      return queue?.summary ?? '';
    },
    requireWork({ tally, stoppedBy }) {
      const isIdle = stoppedBy === 'time' && tally.behaviours === 0;
      const reason = isIdle ? queue?.idleReason : undefined;
      if (reason !== undefined) throw new UsageError(`no behaviour was run: ${reason}`);
    },
    close() {
      if (queue === undefined) link.close();
    },
    requireRedis() {
      if (link.isLost) throw new UsageError(`the campaign was stopped after ${link.outage}`);
    },
  };
}
