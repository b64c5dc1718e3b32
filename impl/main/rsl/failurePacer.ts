/**
 * # Pacing the clients whose writes throw
 *
 * Replicas *undo* a write that throws by reloading the state, which blocks them all; see `impl/server/undoLog.ts`. So a
 * client whose writes often fail is a *suspect* from a failed write until its next successful one. The writes of all
 * suspects are released one at a time, each in its *turn*, and wait in the transport meanwhile. While other clients
 * call, a suspect's undo is followed by a *pause* without turns, so that its undos take a small share of the time.
 *
 * Occasional failures cause no wait: a program shares one client among all its users, and a wait would delay them all.
 */
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { ReceivedPacket } from '../../framework/io.ts';
import { isReadOnly } from '../../rsl/reads.ts';
import { parsePacket } from '../../rsl/receiving.ts';
import type { Replica } from '../../rsl/replica.ts';
import { NOT_UNDONE, UndoingService } from '../../server/undoingService.ts';

/** A pause lasts this many times as long as its undo. The service stalls twice: for the leader and the followers. */
const PAUSE_FACTOR = 10;

/** A suspect's failure rate is at least this high. The rate is a moving average over about `RECENT_WRITES`. */
const SUSPECT_RATE = 0.4;
const RECENT_WRITES = 16;

/** A shorter wait is not worth a timer. */
const MIN_WAIT_MS = 2;

/** Other clients count as calling for this long after their latest request. */
const CONTENTION_MS = 10_000;

const MAX_CLIENTS = 1024;

export class FailurePacer {
  readonly #replica: Replica;
  /** The rates of the clients that have had a failure, in the order of their latest failures. */
  readonly #failureRates = new Map<EndPoint, number>();
  readonly #suspects = new Set<EndPoint>();
  readonly #waiting: (() => void)[] = [];
  /** The latest two clients that have called without being suspects, since a suspect's latest undo. */
  #callers: readonly [latest?: EndPoint | undefined, before?: EndPoint | undefined] = [];
  /** Until this time, other clients count as calling, so undos are followed by pauses. */
  #contendedUntil = 0;
  /** The length of the pause for a suspect's latest undo. */
  #pauseMs = 0;
  #pauseEndsAt = 0;
  /** When the current turn ends, unless its write is executed earlier. */
  #turnEndsAt = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(replica: Replica) {
    this.#replica = replica;
    replica.policy.afterRequest = (client) => this.#afterRequest(client);
  }

  /** True if a client's next message must wait for its turn. */
  mustWait({ src, bytes }: ReceivedPacket): boolean {
    if (!this.#suspects.has(src)) {
      const [latest] = this.#callers;
      if (src !== latest) this.#callers = [src, latest];
      return false;
    }
    const { app, replyCache } = this.#replica.executor;
    const msg = parsePacket(this.#replica, bytes);
    if (msg?.type !== 'request' || isReadOnly(app, msg.request)) return false;
    return msg.seqno > (replyCache.get(src)?.seqno ?? -1);
  }

  /** Calls `release` when it is the message's turn, which may be at once. */
  enqueue(release: () => void): void {
    this.#waiting.push(release);
    this.#admit();
  }

  close(): void {
    clearTimeout(this.#timer);
  }

  #afterRequest(client: EndPoint): void {
    const { app } = this.#replica.executor;
    const undoMs = app instanceof UndoingService ? app.undoMs : undefined;
    if (undoMs === undefined) return;
    const wasSuspect = this.#suspects.delete(client);
    const hasFailed = undoMs !== NOT_UNDONE;
    const rate = this.#updateRate(client, hasFailed);
    if (hasFailed && rate >= SUSPECT_RATE) this.#suspect(client, undoMs);
    if (!wasSuspect) return;
    this.#turnEndsAt = 0;
    this.#admit();
  }

  #updateRate(client: EndPoint, hasFailed: boolean): number {
    const rates = this.#failureRates;
    if (!hasFailed && !rates.has(client)) return 0;
    const before = rates.get(client) ?? 0;
    const rate = before + (Number(hasFailed) - before) / RECENT_WRITES;
    if (hasFailed) rates.delete(client);
    rates.set(client, rate);
    if (rates.size > MAX_CLIENTS) {
      const [oldest = client] = rates.keys();
      rates.delete(oldest);
      this.#suspects.delete(oldest);
    }
    return rate;
  }

  #suspect(client: EndPoint, undoMs: number): void {
    const now = performance.now();
    this.#suspects.add(client);
    if (this.#callers.some((caller) => caller !== undefined && caller !== client))
      this.#contendedUntil = now + CONTENTION_MS;
    this.#callers = [];
    this.#pauseMs = PAUSE_FACTOR * undoMs;
    if (now < this.#contendedUntil) this.#pauseEndsAt = now + this.#pauseMs;
  }

  #admit(): void {
    clearTimeout(this.#timer);
    while (this.#waiting.length > 0) {
      const now = performance.now();
      const waitMs = Math.max(this.#pauseEndsAt, this.#turnEndsAt) - now;
      if (waitMs >= MIN_WAIT_MS) {
        this.#timer = setTimeout(() => this.#admit(), waitMs);
        return;
      }
      this.#turnEndsAt = Math.max(now, this.#turnEndsAt) + this.#pauseMs;
      this.#waiting.shift()?.();
    }
  }
}
