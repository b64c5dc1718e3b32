/**
 * # A watchdog for another thread
 *
 * Measures how long a thread has made no progress. Only the time counts in which it computed or was blocked: not the
 * time in which it waited for a processor, or in which its process was stopped.
 */
import { type Usage, usageOf } from './processorTime.ts';

/** What a thread publishes in shared memory. */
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
  #seen: Heartbeat | undefined;
  #latest: (Usage & { readonly at: number }) | undefined;
  #stall: Stall = { computedMs: 0, blockedMs: 0 };

  constructor(heartbeat: Heartbeat, usage = usageOf) {
    this.#heartbeat = heartbeat;
    this.#usageOf = usage;
  }

  /** Measures from now on, as if the thread had made progress. */
  reset(): void {
    this.#latest = undefined;
    this.#stall = { computedMs: 0, blockedMs: 0 };
  }

  /** The time since the thread's latest progress. Call it several times a second. */
  poll(now = performance.now()): Stall {
    const { beats, thread } = this.#heartbeat;
    const before = this.#latest;
    if (beats !== this.#seen?.beats || thread !== this.#seen.thread) {
      this.#seen = { beats, thread };
      this.reset();
    } else if (before === undefined || now - before.at >= MIN_INTERVAL_MS) {
      const usage = this.#usageOf(thread);
      this.#latest = { ...usage, at: now };
      if (before !== undefined)
        this.#add(now - before.at, usage.processorMs - before.processorMs, usage);
    }
    return this.#stall;
  }

  /** The same as one number. */
  stalledMs(now?: number): number {
    const { computedMs, blockedMs } = this.poll(now);
    return computedMs + blockedMs;
  }

  #add(elapsedMs: number, usedMs: number, { state }: Usage): void {
    const intervalMs = Math.min(elapsedMs, MAX_INTERVAL_MS);
    const isIdle = state !== 'runnable' && usedMs < IDLE_SHARE * intervalMs;
    const idleMs = state === 'blocked' ? intervalMs : intervalMs / UNKNOWN_FACTOR;
    const { computedMs, blockedMs } = this.#stall;
    this.#stall = isIdle
      ? { computedMs, blockedMs: blockedMs + idleMs }
      : // The time of a whole process may pass faster than wall time.
        { computedMs: computedMs + Math.min(Math.max(0, usedMs), elapsedMs), blockedMs };
  }
}
