/**
 * # The reply cache
 *
 * For each client, a replica stores the latest reply and the number of the request. A client that sends this request
 * again gets the stored reply, and the request is not executed a second time.
 *
 * The cache is part of the replicated state: all replicas that have executed the same operations have the same cache.
 * So they agree on which requests to skip. If there are too many clients, the one that was served longest ago is
 * evicted. The application's state may raise the limit of `maxCachedReplies` clients. It is replicated too, so all
 * replicas enlarge their caches at the same request.
 *
 * A sequence number is *tracked* if it is at least 2⁵²; lower ones are for clients that count from 0. Of all evicted
 * clients, replicas keep one number: `forgotten`, the highest of their tracked sequence numbers. A request of an
 * unknown client with this number or a lower one may be an old copy, so it is never executed. Therefore **a request
 * with a tracked number is executed at most once**. A new client begins above the numbers of all cached clients.
 * Untracked numbers cannot be refused in this way, because their clients all begin at 0.
 *
 * Replies can be long, so `maxCachedBytes` limits their total length. Beyond it, only the lengths of the oldest
 * replies are kept. Their requests still count as executed: a client that repeats one learns that it was executed,
 * and how long the reply was.
 *
 * This is the client table of Liskov and Cowling, "Viewstamped Replication Revisited" (2012), section 4.
 *
 * ## Departures from IronFleet
 *
 * Follows the cache of `Protocol/RSL/Executor.i.dfy`. There, and with `compatible`, the cache is not part of the
 * replicated state. Each replica chooses which clients it evicts, and the cache does not keep a request from being
 * executed again.
 */
import { MAX_REPLY_BYTES } from '../../spec/apps/application.ts';
import type { Bytes } from '../../spec/framework/bytes.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import { isTracked } from '../../spec/replication/seqnos.ts';
import type { Parameters } from './configuration.ts';
import type { Batch, CachedReply, ReplyCache, ReplyOrLength } from './messages.ts';

/** Whether this request or a later one of its client is executed, as far as the cache remembers. */
export function isSettled(cache: ReplyCache, client: EndPoint, seqno: number): boolean {
  const latest = cache.get(client);
  return latest !== undefined && latest.seqno >= seqno;
}

/** What replicas know of the requests that they have executed. */
export interface ClientTable {
  readonly replyCache: ReplyCache;
  /** The highest tracked sequence number that the cache has evicted, or 0. */
  readonly forgotten: number;
}

/**
 * Whether this request may have been executed before its client was evicted. If the cache has a tracked number for the
 * client, `isSettled` decides instead: that number is above all its earlier ones. An untracked one proves nothing.
 */
export const isForgotten = (
  { replyCache, forgotten }: ClientTable,
  client: EndPoint,
  seqno: number,
): boolean =>
  isTracked(seqno) && seqno <= forgotten && !isTracked(replyCache.get(client)?.seqno ?? 0);

/** Raises `forgotten` to the tracked sequence numbers that were evicted between two states of the cache. */
export function forgottenAfter(forgotten: number, before: ReplyCache, after: ReplyCache): number {
  let highest = forgotten;
  for (const [client, { seqno }] of before) {
    if (isTracked(seqno) && !after.has(client)) highest = Math.max(highest, seqno);
  }
  return highest;
}

/**
 * The reply as it is sent: only its length, if it is too long for a message. The application of compatible replicas has
 * no such replies: see `refinement/rsl/servedApplication.ts`.
 */
export const replyOrLength = (reply: Bytes, { compatible }: Parameters): ReplyOrLength =>
  reply.length > MAX_REPLY_BYTES && !compatible ? reply.length : reply;

const cachedBytes = ({ reply }: CachedReply): number =>
  typeof reply === 'number' ? 0 : reply.length;

const lengthOnly = ({ seqno, reply }: CachedReply): CachedReply => ({
  seqno,
  reply: typeof reply === 'number' ? reply : reply.length,
});

/**
 * Stores a client's latest reply, and evicts the client that was served longest ago if the cache is full. Mutates the
 * map, which lists clients in the order in which they were last served.
 */
export function cacheReply(
  cache: Map<EndPoint, CachedReply>,
  client: EndPoint,
  latest: CachedReply,
  { compatible, maxCachedReplies, maxCachedBytes }: Parameters,
  minCachedReplies = 0,
): void {
  cache.delete(client);
  cache.set(client, latest);
  // Compatible replicas choose which clients to evict.
  if (compatible) return;
  // A reply that alone exceeds the limit does not displace all others.
  if (cachedBytes(latest) > maxCachedBytes) cache.set(client, lengthOnly(latest));
  if (cache.size > Math.max(maxCachedReplies, minCachedReplies)) evictOldest(cache);
  trimToBytes(maxCachedBytes, cache);
}

function evictOldest(cache: Map<EndPoint, CachedReply>): void {
  for (const oldest of cache.keys()) {
    cache.delete(oldest);
    return;
  }
}

/** Replaces the oldest replies by their lengths, until the rest is within the limit. */
function trimToBytes(maxCachedBytes: number, cache: Map<EndPoint, CachedReply>): void {
  let bytes = 0;
  for (const cached of cache.values()) bytes += cachedBytes(cached);
  for (const [client, cached] of cache) {
    if (bytes <= maxCachedBytes) return;
    bytes -= cachedBytes(cached);
    cache.set(client, lengthOnly(cached));
  }
}

/** The clients that a compatible replica chooses to evict. */
export interface EvictionChoice {
  readonly forget: readonly EndPoint[];
}

const NO_EVICTION: readonly EvictionChoice[] = [{ forget: [] }];

/** The clients in the cache after a batch, before eviction. */
const clientsAfter = (cache: ReplyCache, batch: Batch): Set<EndPoint> => {
  const clients = new Set(cache.keys());
  for (const { client } of batch) clients.add(client);
  return clients;
};

/** The number of clients in the cache after a batch and an eviction. */
export function cacheSizeAfter(
  cache: ReplyCache,
  batch: Batch,
  { forget }: EvictionChoice,
): number {
  const clients = clientsAfter(cache, batch);
  for (const client of forget) clients.delete(client);
  return clients.size;
}

/** The choices that the explorer tries: each cyclic run of consecutive clients that is just long enough. */
export function evictionChoices(
  cache: ReplyCache,
  batch: Batch,
  { compatible, maxCachedReplies }: Parameters,
): readonly EvictionChoice[] {
  if (!compatible || cache.size + batch.length <= maxCachedReplies) return NO_EVICTION;
  const clients = [...clientsAfter(cache, batch)];
  const excess = clients.length - maxCachedReplies;
  if (excess <= 0) return NO_EVICTION;
  const doubled = [...clients, ...clients];
  return clients.map((_, from) => ({ forget: doubled.slice(from, from + excess) }));
}
