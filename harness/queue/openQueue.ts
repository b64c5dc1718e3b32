/** # A campaign whose batches are run by workers on other machines */
import { UsageError } from '../../impl/commandLine/usageError.ts';
import type { BatchRunner, BatchStopSignals } from '../search/campaign/batchRunner.ts';
import type { CampaignResult } from '../search/campaign/campaign.ts';
import { BatchQueue } from './batchQueue.ts';
import { RedisLink } from './redisLink.ts';
import { subjectOf } from './subject.ts';

export interface OpenQueue {
  runnerFor(stop: BatchStopSignals): BatchRunner;
  /** How many workers there are, or why there is none. */
  readonly summary: string;
  /** Throws a UsageError if a campaign has run nothing for want of Redis or of workers. */
  requireWork(result: CampaignResult): void;
  /** To be called if no campaign begins after all. */
  close(): void;
  /** Throws a UsageError if the campaign has ended because Redis was away for too long. */
  requireRedis(): void;
}

/** Throws a UsageError if the Redis of this URL, or else that of REDIS_URL, cannot be used. */
export async function openQueue(url: string | true, nameOrPath: string): Promise<OpenQueue> {
  const subject = subjectOf(nameOrPath);
  const say = (text: string): void => void process.stderr.write(`NOTE - ${text}\n`);
  const link = await RedisLink.open(url, say);
  say(`workers take part with: ironfleet worker --queue ${link.address}`);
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
      const why = isIdle ? queue?.obstacle : undefined;
      if (why !== undefined) throw new UsageError(`no behaviour was run: ${why}`);
    },
    close: () => link.close(),
    requireRedis() {
      if (link.isLost) throw new UsageError(`the campaign was stopped after ${link.trouble}`);
    },
  };
}
