/**
 * # The reply cache
 *
 * Holds each client's latest reply as an encoded message. Clients are evicted in LRU order. When the total size exceeds
 * the budget, the oldest replies are reduced to their lengths.
 *
 * A request with a *tracked* sequence number (see `spec/replication/seqnos.ts`) must never be executed twice. So the
 * cache keeps the highest tracked number that it has evicted, `forgotten`. Tracked requests of unknown clients up to it
 * may be old copies, and are never executed. `impl/main/rsl/seqnoTracking.ts` keeps clients above it.
 *
 * Follows the reply cache of Impl/RSL/ExecutorModel.i.dfy of IronFleet.
 */

import type { EndPoint } from '../../spec/framework/environment.ts';
import { isTracked } from '../../spec/replication/seqnos.ts';
import { Limit, Probe } from '../framework/probes.ts';
import { MAX_COPIED_ENTRIES } from '../framework/youngCopy.ts';
import { type CachedReply, marshalReply, type ReplyOrLength, replyIn } from './messages.ts';
import type { Parameters } from './parameters.ts';

const BODY_DROPPED = new Probe('replica', 'a cached reply is reduced to its length');

/** A reply that is ready to send. It shares no memory with the array it was created from. */
export class EncodedReply implements CachedReply {
  readonly seqno: number;
  message: Uint8Array;
  /** The reply's length, even if its body has been dropped. */
  readonly length: number;
  /** False if only the length is kept. */
  readonly hasBody: boolean;
  #reply: Uint8Array | undefined;

  constructor(seqno: number, reply: ReplyOrLength) {
    this.seqno = seqno;
    this.message = marshalReply(seqno, reply);
    this.hasBody = typeof reply !== 'number';
    this.length = typeof reply === 'number' ? reply : reply.length;
  }

  get reply(): ReplyOrLength {
    if (!this.hasBody) return this.length;
    this.#reply ??= replyIn(this.message);
    return this.#reply;
  }

  /** Copies the message if it keeps a much larger buffer alive. */
  unpool(): void {
    if (this.message.buffer.byteLength <= 2 * this.message.length) return;
    this.message = new Uint8Array(this.message);
    this.#reply = undefined;
  }
}

/** A short reply keeps a slab of 64 KiB alive. A cache with more entries than this copies new replies out of their slabs. */
const POOLED_REPLIES = new Limit(1024, {
  name: 'pooledReplies',
  scope: 'replica',
  small: [0, 1],
  goal: 'a cached reply is copied out of its slab',
});

export class ReplyCache extends Map<EndPoint, EncodedReply> {
  /** The clients whose replies still have a body, oldest first. */
  readonly #withBody = new Set<EndPoint>();
  /** Total size of those bodies. */
  #bytes = 0;
  #forgotten = 0;
  #highestSeqno = 0;
  /** How many clients were added, other than by a snapshot. */
  admissions = 0;

  /** The highest tracked sequence number that was evicted, or 0. */
  get forgotten(): number {
    return this.#forgotten;
  }

  /** No executed request has a higher tracked sequence number. */
  get highestSeqno(): number {
    return this.#highestSeqno;
  }

  /** Records that a request with this sequence number was evicted. */
  forget(seqno: number): void {
    if (!isTracked(seqno)) return;
    this.#forgotten = Math.max(this.#forgotten, seqno);
    this.#highestSeqno = Math.max(this.#highestSeqno, seqno);
  }

  /** True if the request may have been executed before its client was evicted. A cached tracked number rules that out. */
  mayHaveForgotten(client: EndPoint, seqno: number): boolean {
    return seqno <= this.#forgotten && isTracked(seqno) && !isTracked(this.get(client)?.seqno ?? 0);
  }

  override set(client: EndPoint, latest: EncodedReply): this {
    if (POOLED_REPLIES.isExceededBy(this.size)) latest.unpool();
    if (latest.seqno > this.#highestSeqno) this.#highestSeqno = latest.seqno;
    this.#untrack(client);
    if (latest.hasBody) {
      this.#withBody.add(client);
      this.#bytes += latest.length;
    }
    return super.set(client, latest);
  }

  override delete(client: EndPoint): boolean {
    this.#untrack(client);
    return super.delete(client);
  }

  youngCopy(): ReplyCache {
    if (MAX_COPIED_ENTRIES.isExceededBy(this.size)) return this;
    const copy = new ReplyCache();
    copy.forget(this.#forgotten);
    copy.admissions = this.admissions;
    for (const [client, latest] of this) copy.set(client, latest);
    return copy;
  }

  /** Keeps only the length of a client's reply. */
  dropBody(client: EndPoint): void {
    const latest = this.get(client);
    if (latest !== undefined) this.set(client, new EncodedReply(latest.seqno, latest.length));
  }

  /** Drops the bodies of the oldest replies until the rest fit in `maxBytes`. */
  trimTo(maxBytes: number): void {
    // Finding the first element of a Set skips all deleted ones, which may be one for each client.
    if (this.#bytes <= maxBytes) return;
    for (const client of this.#withBody) {
      if (this.#bytes <= maxBytes) return;
      BODY_DROPPED.hit();
      this.dropBody(client);
    }
  }

  #untrack(client: EndPoint): void {
    if (this.#withBody.delete(client)) this.#bytes -= this.get(client)?.length ?? 0;
  }
}

/**
 * Caches a client's latest reply. If there are too many clients, evicts the one served longest ago; the original may
 * evict any.
 */
export function cacheReply(
  cache: ReplyCache,
  client: EndPoint,
  latest: EncodedReply,
  { compatible, maxCachedReplies, maxCachedBytes }: Parameters,
  minCachedReplies = 0,
): void {
  if (!cache.delete(client)) cache.admissions++;
  cache.set(client, latest);
  if (cache.size > Math.max(maxCachedReplies, minCachedReplies)) evictOldest(cache, compatible);
  if (compatible) return;
  // A single reply that exceeds the budget must not evict all others.
  if (latest.length > maxCachedBytes) cache.dropBody(client);
  cache.trimTo(maxCachedBytes);
}

function evictOldest(cache: ReplyCache, compatible: boolean): void {
  for (const [oldest, { seqno }] of cache) {
    cache.delete(oldest);
    if (!compatible) cache.forget(seqno);
    return;
  }
}
