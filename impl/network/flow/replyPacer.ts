/**
 * # Pacing requests that have long replies
 *
 * A short request may have a long reply, and a host builds the replies to many requests in one step. A burst of reads
 * would fill its memory, and delay its heartbeats until the others elect a new leader. So such a request stays in its
 * inbox while the host owes too many bytes of replies, or while clients have not read the earlier ones. Clients then
 * take turns. Those whose next reply is short never wait.
 */
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { ReceivedPacket } from '../../framework/io.ts';
import { BACKLOGS, Limit } from '../../framework/probes.ts';
import type { Traffic } from '../../framework/traffic.ts';
import { BULK_BYTES } from '../transportLimits.ts';
import type { UnreadReplies } from './unreadReplies.ts';

/**
 * Limits, separately, the bytes of replies that the host has yet to build, and those that one client has yet to read.
 * It is checked before a request is admitted, so the last reply may exceed it.
 */
const MAX_REPLY_BACKLOG = new Limit(16 * 1024 * 1024, {
  name: 'replyBacklogBytes',
  scope: 'storeServer',
  small: [1, 300],
  goal: 'a request waits because of the replies to earlier ones',
});

/** No event reports that a client has read enough. */
const POLL_INTERVAL_MS = 10;

/** The part of a transport that the pacer uses. */
export interface PacedPeers {
  get(client: EndPoint): { readonly queued: number } | undefined;
  readonly unreadReplies: Pick<UnreadReplies, 'pressure'>;
  /** Called while requests wait. */
  delayed(): void;
}

interface PacedRequest {
  readonly client: EndPoint;
  readonly replyBytes: number;
  readonly resume: () => void;
}

export class ReplyPacer {
  host: Pick<Traffic, 'owedReplyBytes' | 'estimateReply'> = {};
  readonly #peers: PacedPeers;
  readonly #wakeHost: () => void;
  /** Oldest first. */
  readonly #waiting = new Set<PacedRequest>();
  #timer: NodeJS.Timeout | undefined;

  constructor(peers: PacedPeers, wakeHost: () => void) {
    this.#peers = peers;
    this.#wakeHost = wakeHost;
    BACKLOGS.emit(() => ({ 'requests that wait for earlier replies': this.#waiting.size }));
  }

  /** The clients whose requests wait. */
  get clients(): ReadonlySet<EndPoint> {
    return new Set([...this.#waiting].map(({ client }) => client));
  }

  /** Returns the estimated size of the reply if this request must wait, and otherwise `undefined`. */
  excessOf({ src, bytes }: ReceivedPacket): number | undefined {
    const { owedReplyBytes } = this.host;
    if (owedReplyBytes === undefined) return undefined;
    const limit = MAX_REPLY_BACKLOG.value;
    const { pressure } = this.#peers.unreadReplies;
    if (owedReplyBytes < limit && this.#hasCapacityFor(src, pressure)) return undefined;
    const replyBytes = this.host.estimateReply?.(bytes) ?? 0;
    const isLong = replyBytes >= Math.min(BULK_BYTES.value, limit);
    return MAX_REPLY_BACKLOG.hitIf(isLong) ? replyBytes : undefined;
  }

  /** Calls `resume` when it is the client's turn. */
  enqueue(client: EndPoint, replyBytes: number, resume: () => void): void {
    this.#waiting.add({ client, replyBytes, resume });
  }

  /** Resumes the oldest requests that fit. Call it after each turn of the host. */
  admit(): void {
    if (this.#waiting.size === 0) return;
    const { pressure } = this.#peers.unreadReplies;
    let owedBytes = this.host.owedReplyBytes ?? 0;
    const requests = pressure === 'scarce' ? fromBothEnds([...this.#waiting]) : this.#waiting;
    for (const request of requests) {
      if (owedBytes >= MAX_REPLY_BACKLOG.value) break;
      if (!this.#hasCapacityFor(request.client, pressure)) continue;
      owedBytes += request.replyBytes;
      this.#waiting.delete(request);
      request.resume();
    }
    this.#peers.delayed();
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      if (this.#waiting.size > 0) this.#wakeHost();
    }, POLL_INTERVAL_MS).unref();
  }

  #hasCapacityFor(client: EndPoint, pressure: UnreadReplies['pressure']): boolean {
    const maxUnreadBytes = pressure === 'none' ? MAX_REPLY_BACKLOG.value : BULK_BYTES.value;
    return pressure !== 'full' && (this.#peers.get(client)?.queued ?? 0) < maxUnreadBytes;
  }
}

/**
 * Orders requests as newest, oldest, second newest, and so on. Many clients that do not read their replies drain the
 * queue slowly, and a new client should not wait behind all of them.
 */
const fromBothEnds = (requests: readonly PacedRequest[]): readonly PacedRequest[] =>
  requests.flatMap(
    (_, index) => requests.at(index % 2 === 0 ? -1 - index / 2 : (index - 1) / 2) ?? [],
  );
