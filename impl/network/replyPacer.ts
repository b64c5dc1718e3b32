/**
 * # Pacing requests that have long replies
 *
 * A short request may have a long reply, and a host builds the replies to many requests in one step. A burst of reads
 * would fill its memory, and delay its heartbeats until the others elect a new leader. So such a request stays in its
 * inbox while the host owes too many bytes of replies, or while clients have not read the earlier ones. Clients then
 * take turns. Those whose next reply is short never wait.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Host, ReceivedPacket } from '../framework/io.ts';
import { BACKLOGS, Limit } from '../framework/probes.ts';
import { BULK_BYTES } from './transportLimits.ts';

/** The replies that the host has yet to build, and those that one client has yet to read. The last may exceed it. */
const MAX_REPLY_BACKLOG = new Limit(16 * 1024 * 1024, {
  name: 'replyBacklogBytes',
  scope: 'storeServer',
  small: [1, 300],
  goal: 'a request waits because of the replies to earlier ones',
});

/** All clients together may have this many times as much unread. */
const TOTAL_UNREAD_FACTOR = 4;

/** Beyond that, replies are still built at this rate, so that clients that read nothing cannot stop the others. */
const MIN_BYTES_PER_MS = 32 * 1024;

/** No event reports that a client has read enough. */
const POLL_INTERVAL_MS = 10;

/** The part of a transport that the pacer uses. */
export interface PacedPeers {
  get(client: EndPoint): { readonly queued: number } | undefined;
  readonly queuedForClients: number;
  /** Called while requests wait. */
  delayed(): void;
}

interface PacedRequest {
  readonly client: EndPoint;
  readonly replyBytes: number;
  readonly resume: () => void;
}

export class ReplyPacer {
  host: Pick<Host, 'owedReplyBytes' | 'estimateReply'> = {};
  readonly #peers: PacedPeers;
  readonly #wakeHost: () => void;
  /** Oldest first. */
  readonly #waiting = new Set<PacedRequest>();
  /** An upper bound of the unread replies: their latest sum, plus those queued since. A sum visits every client. */
  #unreadBound = 0;
  /** When `MIN_BYTES_PER_MS` allows the next request. */
  #nextAdmissionAt = 0;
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

  /** Returns the estimate of the reply if a client's next request must wait, and otherwise `undefined`. */
  excessOf({ src, bytes }: ReceivedPacket): number | undefined {
    const { owedReplyBytes } = this.host;
    if (owedReplyBytes === undefined) return undefined;
    const limit = MAX_REPLY_BACKLOG.value;
    if (owedReplyBytes < limit && !this.#isBehind(src) && !this.#areAllBehind()) return undefined;
    const replyBytes = this.host.estimateReply?.(bytes) ?? 0;
    const isLong = replyBytes >= Math.min(BULK_BYTES.value, limit);
    return MAX_REPLY_BACKLOG.hitIf(isLong) ? replyBytes : undefined;
  }

  /** Calls `resume` when it is the client's turn. */
  enqueue(client: EndPoint, replyBytes: number, resume: () => void): void {
    this.#waiting.add({ client, replyBytes, resume });
  }

  onReplyQueued(bytes: number): void {
    this.#unreadBound += bytes;
  }

  /** Resumes the oldest requests that fit. Call it after each turn of the host. */
  admit(): void {
    if (this.#waiting.size === 0) return;
    const now = performance.now();
    const isRateLimited = this.#areAllBehind();
    let owedBytes = this.host.owedReplyBytes ?? 0;
    for (const request of this.#waiting) {
      if (owedBytes >= MAX_REPLY_BACKLOG.value) break;
      if (this.#isBehind(request.client)) continue;
      if (isRateLimited && !this.#takeRate(request, now)) break;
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

  #takeRate({ replyBytes }: PacedRequest, now: number): boolean {
    if (now < this.#nextAdmissionAt) return false;
    const start = Math.max(this.#nextAdmissionAt, now - POLL_INTERVAL_MS);
    this.#nextAdmissionAt = start + replyBytes / MIN_BYTES_PER_MS;
    return true;
  }

  #isBehind(client: EndPoint): boolean {
    const limit = MAX_REPLY_BACKLOG.value;
    return this.#unreadBound >= limit && (this.#peers.get(client)?.queued ?? 0) >= limit;
  }

  #areAllBehind(): boolean {
    const limit = TOTAL_UNREAD_FACTOR * MAX_REPLY_BACKLOG.value;
    if (this.#unreadBound >= limit) this.#unreadBound = this.#peers.queuedForClients;
    return this.#unreadBound >= limit;
  }
}
