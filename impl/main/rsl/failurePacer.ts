/**
 * # Bounding the time that undos take
 *
 * Replicas *undo* a write that throws by reloading the state, which blocks them all; see `impl/server/undoLog.ts`. A write
 * that is in the log must be executed, so this class makes writes wait in the transport:
 *
 * - **Windows** limit the pending writes of each client, and the clients that have any, because all of them may throw. A
 *   window admits as many as have succeeded together. It grows with each round of successes while others wait
 *   for it, and a failure resets it. Writes that could all be undone in a moment need no window. Until the first failure,
 *   windows never shrink, so a class that does not throw waits for them only once.
 * - **Pauses** follow undos while other clients call. They hold back the clients that have just failed, and new ones. A
 *   client whose writes often fail is a *suspect*, and waits longer while the others are busy.
 */
import { FAILURE_REPLY_BYTES } from '../../../spec/apps/application.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { ReceivedPacket } from '../../framework/io.ts';
import { isReadOnly } from '../../rsl/reads.ts';
import { parsePacket } from '../../rsl/receiving.ts';
import type { Replica } from '../../rsl/replica.ts';
import { NOT_UNDONE, type UndoingService } from '../../server/undoingService.ts';

/** Writes are admitted without a window while their undos would take this long together. */
const MAX_STALL_MS = 50;

/** A client's window that writes wait for grows to this multiple of the writes that have succeeded together. */
const GROWTH = 4;

/** After the first failure, successes widen a window only for one or two of these periods. */
const WINDOW_PERIOD_MS = 1000;

/** The key of the window that counts clients. */
const ALL = '';

/** A suspect's pause is at most this many times as long as others. The service stalls twice: for leader and followers. */
const SUSPECT_FACTOR = 10;

/** A failure rate is a moving average over about `RECENT_WRITES`. A client's is forgotten below `MIN_RATE`. */
const RECENT_WRITES = 16;
const SUSPECT_RATE = 0.4;
const MIN_RATE = 1 / 64;

/** After their latest request, other clients count as calling for this long, and as busy for that long. */
const CALLING_MS = 10_000;
const BUSY_MS = 20;

/** Beyond this many failures of a suspect, others count as busy for a whole pause. A single burst would time out by that. */
const BURST_FAILURES = 100;

/** A shorter pause is not worth a timer. */
const MIN_WAIT_MS = 2;

const MAX_CLIENTS = 1024;

/** The order in which waiting clients are admitted. */
const RANK = { succeeded: 0, new: 1, failed: 2 } as const;

interface Failures {
  rate: number;
  readonly count: number;
  /** When the latest undo ended. */
  readonly at: number;
}

/** The sizes of the windows, by client. */
class Windows {
  #current = new Map<EndPoint, number>();
  #previous = new Map<EndPoint, number>();
  #period = 0;
  #hasFailed = false;

  advance(now: number): void {
    const period = this.#hasFailed
      ? Math.floor(now / WINDOW_PERIOD_MS)
      : this.#period + Number(this.#current.size > MAX_CLIENTS);
    if (period === this.#period) return;
    this.#previous = period === this.#period + 1 ? this.#current : new Map();
    this.#current = new Map();
    this.#period = period;
  }

  of(client: EndPoint): number {
    return Math.max(this.#current.get(client) ?? 0, this.#previous.get(client) ?? 0);
  }

  widen(client: EndPoint, size: number): void {
    if (size > (this.#current.get(client) ?? 0)) this.#current.set(client, size);
  }

  reset(client: EndPoint): void {
    this.#hasFailed = true;
    this.#current.delete(client);
    this.#previous.delete(client);
  }
}

export class FailurePacer {
  readonly #replica: Replica;
  readonly #windows = new Windows();
  /** The clients that have failed lately, in the order of their latest failures. */
  readonly #failures = new Map<EndPoint, Failures>();
  /** For each client whose next write waits, the function that releases it. Oldest first. */
  readonly #waiting = new Map<EndPoint, () => void>();
  /** The clients that have succeeded since the latest failure, while others have waited. */
  readonly #succeeded = new Set<EndPoint>();
  /** How many writes have been released since the latest batch of steps, and are not pending yet. */
  #released = 0;
  /** The latest caller without failures, when it called, and when another one did. */
  #caller = { client: ALL, at: Number.NEGATIVE_INFINITY, otherAt: Number.NEGATIVE_INFINITY };
  /** The latest pause. It is as long as the undos before it. */
  #pause = { from: 0, ms: 0 };
  /** The time that undos have taken in the current batch of steps. */
  #undoneMs = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(replica: Replica) {
    this.#replica = replica;
    replica.policy.afterRequest = (client) => this.#afterRequest(client);
  }

  /** True while a client waits. */
  get isPacing(): boolean {
    return this.#waiting.size > 0;
  }

  /** True if a client's next message must wait. */
  mustWait({ src, bytes }: ReceivedPacket): boolean {
    const now = performance.now();
    if (!this.#failures.has(src)) this.#onCall(src, now);
    this.#windows.advance(now);
    if (this.#hasRoom(src, 0) && this.#pauseLeft(src, now) === 0) return false;
    const msg = parsePacket(this.#replica, bytes);
    if (msg?.type !== 'request' || isReadOnly(this.#app, msg.request)) return false;
    return msg.seqno > (this.#replica.executor.replyCache.get(src)?.seqno ?? -1);
  }

  /** Calls `release` when the client's message may be received. */
  enqueue(client: EndPoint, release: () => void): void {
    this.#waiting.get(client)?.();
    this.#waiting.set(client, release);
  }

  /** Releases the clients that need not wait any more. Call after each batch of steps. */
  admit(): void {
    this.#undoneMs = 0;
    this.#released = 0;
    if (this.#waiting.size > 0) this.#release();
    else if (this.#succeeded.size > 0) this.#succeeded.clear();
  }

  #release(): void {
    clearTimeout(this.#timer);
    const now = performance.now();
    this.#windows.advance(now);
    let waitMs = Number.POSITIVE_INFINITY;
    for (const client of this.#inOrder()) {
      if (!this.#hasRoom(client, this.#released)) continue;
      const leftMs = this.#pauseLeft(client, now);
      if (leftMs > 0) {
        waitMs = Math.min(waitMs, leftMs);
        continue;
      }
      const release = this.#waiting.get(client);
      this.#waiting.delete(client);
      this.#released++;
      release?.();
    }
    if (waitMs < Number.POSITIVE_INFINITY) this.#timer = setTimeout(() => this.#release(), waitMs);
  }

  close(): void {
    clearTimeout(this.#timer);
  }

  get #app(): UndoingService {
    return this.#replica.executor.app as UndoingService;
  }

  #onCall(client: EndPoint, now: number): void {
    const caller = this.#caller;
    if (client !== caller.client) caller.otherAt = caller.at;
    caller.client = client;
    caller.at = now;
  }

  #othersCalledAt(client: EndPoint): number {
    return client === this.#caller.client ? this.#caller.otherAt : this.#caller.at;
  }

  #rankOf(client: EndPoint): number {
    const latest = this.#replica.executor.replyCache.get(client);
    if (latest === undefined) return RANK.new;
    return latest.length === FAILURE_REPLY_BYTES ? RANK.failed : RANK.succeeded;
  }

  /** Failed clients take turns. Among the others the newest is first: those that came with a failure may fail too. */
  #inOrder(): readonly EndPoint[] {
    const ranks = Map.groupBy(this.#waiting.keys(), (client) => this.#rankOf(client));
    return Object.values(RANK).flatMap((rank) => {
      const clients = ranks.get(rank) ?? [];
      return rank === RANK.failed ? clients : clients.reverse();
    });
  }

  #hasRoom(client: EndPoint, released: number): boolean {
    const { waiting: pending } = this.#replica.election;
    const total = pending.size + released;
    if (total === 0 || (total + 1) * this.#app.expectedUndoMs <= MAX_STALL_MS) return true;
    const own = pending.countOf(client);
    if (own > 0) return own < this.#windows.of(client);
    // A single client whose writes overlap widens no window for the others, and would shut them out.
    const [succeeded = ALL] = this.#succeeded;
    const minClients = pending.countOf(succeeded) > 0 ? 2 : 1;
    return pending.clientCount + released < Math.max(this.#windows.of(ALL), minClients);
  }

  /** For how long the client is held back at least. */
  #pauseLeft(client: EndPoint, now: number): number {
    const { from, ms } = this.#pause;
    if (now >= from + SUSPECT_FACTOR * ms) return 0;
    const failures = this.#failures.get(client);
    const rank = this.#rankOf(client);
    if (rank === RANK.succeeded && failures?.at !== from) return 0;
    const isSuspect = rank === RANK.failed && (failures?.rate ?? 0) >= SUSPECT_RATE;
    const isPersistent = (failures?.count ?? 0) > BURST_FAILURES;
    // Clients that wait for replies send nothing, as while the followers undo.
    const activeAt = this.#replica.election.waiting.isEmpty ? this.#othersCalledAt(client) : now;
    const idleAt = activeAt + Math.max(BUSY_MS, isPersistent ? ms : 0);
    const busyUntil = Math.min(idleAt, from + SUSPECT_FACTOR * ms);
    const leftMs = Math.max(from + ms, isSuspect ? busyUntil : 0) - now;
    return leftMs < MIN_WAIT_MS ? 0 : leftMs;
  }

  #afterRequest(client: EndPoint): void {
    const { undoMs } = this.#app;
    if (undoMs === NOT_UNDONE) this.#onSuccess(client);
    else if (undoMs !== undefined) this.#onFailure(client, undoMs);
  }

  #onSuccess(client: EndPoint): void {
    const failures = this.#failures.get(client);
    if (failures !== undefined) {
      failures.rate -= failures.rate / RECENT_WRITES;
      if (failures.rate < MIN_RATE) this.#failures.delete(client);
    } else if (this.isPacing) this.#onCall(client, performance.now());
    const { waiting: pending } = this.#replica.election;
    // The successes in a batch do not outweigh its failure.
    if (this.#undoneMs > 0 || pending.isEmpty) return;
    const waiting = this.#waiting;
    this.#windows.widen(client, pending.countOf(client) * (waiting.has(client) ? GROWTH : 1));
    if (waiting.size > 0) this.#succeeded.add(client);
    // One client's successes say nothing about the others. Each further one admits two more.
    this.#windows.widen(ALL, Math.max(pending.clientCount, 2 * this.#succeeded.size - 1));
  }

  #onFailure(client: EndPoint, undoMs: number): void {
    const now = performance.now();
    const failures = this.#failures;
    const { rate = 0, count = 0 } = failures.get(client) ?? {};
    failures.delete(client);
    failures.set(client, { rate: rate + (1 - rate) / RECENT_WRITES, count: count + 1, at: now });
    if (failures.size > MAX_CLIENTS) failures.delete(failures.keys().next().value ?? client);
    this.#windows.reset(client);
    this.#windows.reset(ALL);
    this.#succeeded.clear();
    this.#undoneMs += undoMs;
    if (now >= this.#othersCalledAt(client) + CALLING_MS) return;
    this.#pause = { from: now, ms: Math.min(this.#undoneMs, Math.max(undoMs, MAX_STALL_MS)) };
  }
}
