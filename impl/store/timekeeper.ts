/**
 * # The timekeeper
 *
 * The store's time advances only with *ticks*, requests in the log; see `spec/apps/storeTime.ts`. The leader's server
 * submits one when a timer is waiting to start, when a key is due to expire, before writes, and once a second. The
 * periodic tick limits how much a failover, a restart or a backup can extend a time to live. A store without timers
 * gets no ticks. While a key has a deadline, ticks also carry this server's wall clock. The periodic one notices if that jumps.
 *
 * Replicas replace a leader only while a request is pending. So a follower submits a no-op if ticks stop.
 */

import { Alarm } from '../client/retry.ts';
import { Tap } from '../framework/probes.ts';
import type { Timers } from '../framework/timers.ts';
import { type LocalRequests, NO_OP } from './localRequests.ts';
import type { StoreStateMachine } from './machine/store.ts';

const MIN_TICK_INTERVAL_MS = 20;
const MAX_TICK_INTERVAL_MS = 1_000;
/** A follower submits a no-op after this long without a tick. */
const TICK_TIMEOUT_MS = 2_000;

const NEVER = Number.POSITIVE_INFINITY;

export const TICK_SUBMITTED = new Tap<[from: number, to: number]>('tickSubmitted');

export interface TimekeeperContext {
  store(): Pick<StoreStateMachine, 'time'> | undefined;
  leads(): boolean;
  /** True if the leader's process is known to have exited. */
  isLeaderGone(): boolean;
  /** True while requests wait for an overdue key to expire; see `deadlineHold.ts`. */
  isAwaited(): boolean;
  /** May send a request, whose reply is not awaited. */
  beforeTick(): void;
}

/** Maps this server's clock to the store's time. */
interface Clock {
  /** The store's time minus this server's monotonic clock. */
  readonly offset: number;
  /** The store's time at the last synchronisation, or after this clock's latest tick. */
  last: number;
}

export class Timekeeper {
  readonly #requests: Pick<LocalRequests, 'isBusy' | 'submit' | 'send'>;
  readonly #context: TimekeeperContext;
  readonly #timers: Timers;
  readonly #alarm: Alarm;
  #clock: Clock | undefined;
  /** On a follower: the store's time, and when this server last saw it change or sent a no-op. */
  #observed:
    | { readonly time: number; readonly since: number; readonly hasProbed: boolean }
    | undefined;

  constructor(
    requests: Pick<LocalRequests, 'isBusy' | 'submit' | 'send'>,
    context: TimekeeperContext,
    timers: Timers,
  ) {
    this.#requests = requests;
    this.#context = context;
    this.#timers = timers;
    this.#alarm = new Alarm(timers, () => this.check());
  }

  /** Call whenever the state or the leader may have changed. */
  check(): void {
    const time = this.#context.store()?.time;
    const isNeeded = time !== undefined && time.size + time.waiters.size > 0;
    const leads = isNeeded && this.#context.leads();
    if (!leads) this.#clock = undefined;
    if (leads || !isNeeded) this.#observed = undefined;
    if (leads) this.#tickAt(time, this.#context.isAwaited() ? time.now + 1 : nextTick(time));
    else if (isNeeded) this.#watchTicks(time.now);
  }

  /** Refreshes the store's time before a request, which may read a remaining time to live. */
  beforeWrite(): void {
    const time = this.#clock && this.#context.store()?.time;
    if (time !== undefined) this.#tickAt(time, time.now + MIN_TICK_INTERVAL_MS, false);
  }

  close(): void {
    this.#alarm.cancel();
  }

  /** Submits a tick if this server's clock has reached the store time `due`. */
  #tickAt(time: StoreStateMachine['time'], due: number, shouldSchedule = true): void {
    if (this.#requests.isBusy) return;
    const now = this.#timers.now();
    // Resynchronise unless the last tick is known to be this server's.
    if (this.#clock?.last !== time.now) this.#clock = { offset: time.now - now, last: time.now };
    const clock = this.#clock;
    const to = Math.floor(now + clock.offset);
    const wall = time.deadlines.size > 0 ? Date.now() : undefined;
    const waitMs = Math.min(due - to, wall === undefined ? NEVER : msToWallTick(time, to, wall));
    if (waitMs > 0) {
      if (shouldSchedule) this.#alarm.set(now + waitMs);
      return;
    }
    this.#context.beforeTick();
    TICK_SUBMITTED.emit(time.now, to);
    const tick = { from: time.now, to, seen: time.timersSet };
    this.#requests.submit(
      wall === undefined ? { type: 'tick', ...tick } : { type: 'wallTick', ...tick, wall },
      (isStored) => {
        if (isStored) clock.last = to;
        this.check();
      },
    );
  }

  #watchTicks(time: number): void {
    const now = this.#timers.now();
    if (this.#observed?.time !== time) this.#observed = { time, since: now, hasProbed: false };
    const { since, hasProbed } = this.#observed;
    if (now >= since + TICK_TIMEOUT_MS || (!hasProbed && this.#context.isLeaderGone())) {
      this.#observed = { time, since: now, hasProbed: true };
      if (!this.#requests.isBusy) this.#requests.send(NO_OP);
    }
    this.#alarm.set(this.#observed.since + TICK_TIMEOUT_MS);
  }
}

/** The store's time at which the next tick is due. */
function nextTick(time: StoreStateMachine['time']): number {
  const { now, waiters } = time;
  const isStarting = time.isStarting || waiters.isStarting;
  const firstDeadline = Math.min(time.firstDeadline, waiters.firstDeadline);
  // More keys have expired than one tick removes.
  if (firstDeadline < now) return now + 1;
  return Math.max(
    now + MIN_TICK_INTERVAL_MS,
    isStarting ? now : Math.min(now + MAX_TICK_INTERVAL_MS, firstDeadline + 1),
  );
}

/** How long until a tick is due for the first deadline. This server's clocks show the store's time `to`, and `wall`. */
function msToWallTick(time: StoreStateMachine['time'], to: number, wall: number): number {
  const { firstDeadline } = time.deadlines;
  // More keys were overdue than the last tick has removed.
  const intervalMs = firstDeadline < time.wall ? 1 : MIN_TICK_INTERVAL_MS;
  return Math.max(time.now + intervalMs - to, firstDeadline + 1 - wall);
}
