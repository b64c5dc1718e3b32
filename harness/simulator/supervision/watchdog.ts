/**
 * # A watchdog for another thread
 *
 * Measures how long a thread has made no progress. Only time spent computing or blocked counts, not time spent waiting
 * for a processor or in a suspended process.
 */
import { type ThreadUsage, usageOf } from './processorTime.ts';

/** The values that the watched thread publishes in shared memory. */
export interface Heartbeat {
  /** Its id, from `currentThread`. */
  readonly thread: number;
  /** A number that changes whenever it makes progress. */
  readonly beats: number;
}

export interface Stall {
  readonly computedMs: number;
  readonly blockedMs: number;
}

/** The kernel counts too coarsely for shorter intervals. */
const MIN_INTERVAL_MS = 100;
/** In a longer interval the watchdog itself did not run, so the rest of it is not counted. */
const MAX_INTERVAL_MS = 1_000;
/** A thread that computes for less than this share of an interval is idle in it. */
const IDLE_SHARE = 0.05;
/** An idle thread whose state is unknown may be starved and not blocked, so it gets this many times as long. */
const UNKNOWN_FACTOR = 6;

export class Watchdog {
  readonly #heartbeat: Heartbeat;
  readonly #usageOf: typeof usageOf;
  #lastHeartbeat: Heartbeat | undefined;
  #lastSample: (ThreadUsage & { readonly at: number }) | undefined;
  #stall: Stall = { computedMs: 0, blockedMs: 0 };

  constructor(heartbeat: Heartbeat, usage = usageOf) {
    this.#heartbeat = heartbeat;
    this.#usageOf = usage;
  }

  /** Restarts the measurement, as if the thread had made progress. */
  reset(): void {
    this.#lastSample = undefined;
    this.#stall = { computedMs: 0, blockedMs: 0 };
  }

  /** The time since the thread's latest progress. Call it several times a second. */
  poll(now = performance.now()): Stall {
    const { beats, thread } = this.#heartbeat;
    const previous = this.#lastSample;
    if (beats !== this.#lastHeartbeat?.beats || thread !== this.#lastHeartbeat.thread) {
      this.#lastHeartbeat = { beats, thread };
      this.reset();
    } else if (previous === undefined || now - previous.at >= MIN_INTERVAL_MS) {
      const usage = this.#usageOf(thread);
      this.#lastSample = { ...usage, at: now };
      if (previous !== undefined)
        this.#add(now - previous.at, usage.processorMs - previous.processorMs, usage);
    }
    return this.#stall;
  }

  /** Like {@link poll}, but returns the total. */
  stalledMs(now?: number): number {
    const { computedMs, blockedMs } = this.poll(now);
    return computedMs + blockedMs;
  }

  #add(elapsedMs: number, usedMs: number, { state }: ThreadUsage): void {
    const intervalMs = Math.min(elapsedMs, MAX_INTERVAL_MS);
    const isIdle = state !== 'runnable' && usedMs < IDLE_SHARE * intervalMs;
    const idleMs = state === 'blocked' ? intervalMs : intervalMs / UNKNOWN_FACTOR;
    const { computedMs, blockedMs } = this.#stall;
    this.#stall = isIdle
      ? { computedMs, blockedMs: blockedMs + idleMs }
      : // The processor time of an entire process can advance faster than wall time.
        { computedMs: computedMs + Math.min(Math.max(0, usedMs), elapsedMs), blockedMs };
  }
}
