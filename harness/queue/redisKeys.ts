/**
 * # A campaign's keys and channels in Redis
 *
 * Each campaign has a BullMQ queue named after it, and a channel on which its workers publish. All campaigns share one
 * channel for announcements.
 */
import type { Queue, Worker } from 'bullmq';
import type { Redis } from 'ioredis';

/** A connection to one Redis database. */
export interface RedisDatabase {
  readonly redis: Redis;
  /** The prefix of channel names. It includes the database, because all databases of a server share its channels. */
  readonly prefix: string;
}

/** Redis deletes the keys of a killed campaign after this time. */
const KEY_TTL_MS = 3_600_000;

/** The braces are a hash tag, which makes a cluster keep all keys on one node. */
export const KEY_PREFIX = 'ironfleet:{queue}';

export const announcementChannel = ({ prefix }: RedisDatabase): string => `${prefix}:campaigns`;
export const workerChannel = ({ prefix }: RedisDatabase, campaign: string): string =>
  `${prefix}:workers:${campaign}`;

/** The version of Redis was already checked when the link was opened. */
export const queueOptions = ({ redis }: RedisDatabase) => ({
  connection: redis,
  prefix: KEY_PREFIX,
  skipVersionCheck: true,
});

export const jobName = (batch: number): string => `batch${batch}`;

/** The keys of a queue that have no short expiry of their own. */
const LONG_LIVED_KEYS = ['id', 'meta', 'events', 'marker', 'wait', 'active', 'stalled'] as const;

/**
 * Extends the expiry of a queue's keys and of the given jobs. Redis deletes an empty list together with its expiry, so
 * this must be called whenever jobs have moved.
 */
export async function extendExpiry(
  { redis }: RedisDatabase,
  queue: Queue | Worker,
  batches: readonly number[] = [],
): Promise<void> {
  const commands = redis.pipeline();
  for (const key of [...LONG_LIVED_KEYS, ...batches.map(jobName)]) {
    commands.pexpire(queue.toKey(key), KEY_TTL_MS);
  }
  await commands.exec();
}
