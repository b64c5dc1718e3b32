/**
 * # The reply cache
 *
 * For each client the latest reply, kept as the message that tells it. Those served longest ago
 * come first, and are forgotten first. When the replies together are too long, only the lengths of
 * the oldest are kept.
 *
 * Follows the reply cache of Impl/RSL/ExecutorModel.i.dfy of IronFleet.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import { type CachedReply, marshalReply, type ReplyOrLength, replyIn } from './messages.ts';
import type { Parameters } from './parameters.ts';

/** A reply as it is sent; it shares no bytes with what it was made of. */
export class RememberedReply implements CachedReply {
  readonly seqno: number;
  readonly message: Uint8Array;
  /** How many bytes the reply has, whether they are here or not. */
  readonly length: number;
  /** Whether there is more than the length. */
  readonly isWhole: boolean;
  #reply: Uint8Array | undefined;

  constructor(seqno: number, reply: ReplyOrLength) {
    this.seqno = seqno;
    this.message = marshalReply(seqno, reply);
    this.isWhole = typeof reply !== 'number';
    this.length = typeof reply === 'number' ? reply : reply.length;
  }

  get reply(): ReplyOrLength {
    if (!this.isWhole) return this.length;
    this.#reply ??= replyIn(this.message);
    return this.#reply;
  }
}

/** The latest replies. */
export class ReplyCache extends Map<EndPoint, RememberedReply> {
  /** The clients whose replies are kept whole, those served longest ago first. */
  readonly #whole = new Set<EndPoint>();
  /** How many bytes those have together. */
  #bytes = 0;

  override set(client: EndPoint, latest: RememberedReply): this {
    this.#discount(client);
    if (latest.isWhole) {
      this.#whole.add(client);
      this.#bytes += latest.length;
    }
    return super.set(client, latest);
  }

  override delete(client: EndPoint): boolean {
    this.#discount(client);
    return super.delete(client);
  }

  /** Keeps only the length of a client's reply. */
  shorten(client: EndPoint): void {
    const latest = this.get(client);
    if (latest !== undefined) this.set(client, new RememberedReply(latest.seqno, latest.length));
  }

  /** Keeps only the lengths of the oldest replies, until the others have no more than `most`. */
  shortenTo(most: number): void {
    for (const client of this.#whole) {
      if (this.#bytes <= most) return;
      this.shorten(client);
    }
  }

  #discount(client: EndPoint): void {
    if (this.#whole.delete(client)) this.#bytes -= this.get(client)?.length ?? 0;
  }
}

/**
 * Remembers a client's latest reply, and forgets the client that was served longest ago if there
 * are too many. In the original it may be any.
 */
export function remember(
  cache: ReplyCache,
  client: EndPoint,
  latest: RememberedReply,
  { compatible, maxCachedReplies, maxCachedBytes }: Parameters,
): void {
  cache.delete(client);
  cache.set(client, latest);
  if (cache.size > maxCachedReplies) forgetOldest(cache);
  if (compatible) return;
  // A reply that alone is longer than the budget does not push out all others.
  if (latest.length > maxCachedBytes) cache.shorten(client);
  cache.shortenTo(maxCachedBytes);
}

function forgetOldest(cache: ReplyCache): void {
  for (const longestAgo of cache.keys()) {
    cache.delete(longestAgo);
    return;
  }
}
