/**
 * # What there is of a campaign in Redis
 *
 * A queue of BullMQ with the campaign's name, a channel on which its workers speak, and one on which
 * all campaigns do.
 */
import type { Queue, Worker } from 'bullmq';
import type { RedisLink } from './redisLink.ts';

/** After this time, in milliseconds, Redis deletes what a campaign has left that was killed. */
const EXPIRES_MS = 3_600_000;

/** Of all keys. A cluster keeps those on one node whose names have the same text in braces. */
export const KEY_PREFIX = 'ironfleet:{queue}';

export const allCampaigns = ({ prefix }: RedisLink): string => `${prefix}:campaigns`;
export const workersOf = ({ prefix }: RedisLink, campaign: string): string =>
  `${prefix}:workers:${campaign}`;

/** Redis was looked at when the link was opened. */
export const queueOptions = ({ redis }: RedisLink) => ({
  connection: redis,
  prefix: KEY_PREFIX,
  skipVersionCheck: true,
});

export const jobName = (batch: number): string => `batch${batch}`;

/** Those keys of a queue that do not expire by themselves, soon. */
const LASTING = ['id', 'meta', 'events', 'marker', 'wait', 'active', 'stalled'] as const;

/**
 * Lets the keys of a queue and of some of its jobs expire later. A list that becomes empty is deleted
 * with its expiry time, so this is done whenever jobs have moved.
 */
export async function keepForNow(
  { redis }: RedisLink,
  queue: Queue | Worker,
  batches: readonly number[] = [],
): Promise<void> {
  const commands = redis.pipeline();
  for (const key of [...LASTING, ...batches.map(jobName)]) {
    commands.pexpire(queue.toKey(key), EXPIRES_MS);
  }
  await commands.exec();
}
