/**
 * # Time in the store
 *
 * Replicas must stay identical, so none reads its clock to expire a key. The store has a logical time, in milliseconds,
 * which only a request advances:
 *
 *     tick(from, to, seen)   the time is `to` now, if it was `from`
 *
 * The leader's server generates ticks. It reads the store's time and adds the time since elapsed on its monotonic
 * clock. So the store's time never runs faster than some server's clock, and stops while there is no leader. A tick may
 * be late, duplicated, or from a former leader: then `from` does not match, and the tick has no effect.
 *
 * The store's time always lags a little, so a time to live counted from it could end early. A *timer* therefore does
 * not start immediately. Timers are numbered as they are set, and a tick starts those that the leader had `seen` before
 * it read its clock.
 *
 * **Guarantee.** A key does not expire until its time to live has elapsed since the request that set it was made. This
 * is measured by the leaders' monotonic clocks; a clock that runs 1 % slower measures 1 % less.
 */

import type { Bytes } from '../framework/bytes.ts';
import { withEntry } from '../framework/insertionOrderMap.ts';
import { MAX_TTL, type Tick } from './storeMessages.ts';

/** Low enough that every deadline is a safe integer. */
export const MAX_TIME = Number.MAX_SAFE_INTEGER - MAX_TTL;

export type Timer =
  | { readonly type: 'starting'; readonly ttl: number; readonly number: number }
  | { readonly type: 'running'; readonly deadline: number };

export interface StoreTime {
  readonly now: number;
  /** Timers by key. */
  readonly timers: ReadonlyMap<Bytes, Timer>;
  /** The number of the timer that was set last. */
  readonly timersSet: number;
}

export const NO_TIME: StoreTime = { now: 0, timers: new Map(), timersSet: 0 };

/** Sets a new timer for a key, or removes its timer if `ttl` is `undefined`. */
export function withTimer(time: StoreTime, key: Bytes, ttl: number | undefined): StoreTime {
  if (ttl === undefined) {
    return time.timers.has(key) ? { ...time, timers: withEntry(time.timers, key, ttl) } : time;
  }
  const number = time.timersSet + 1;
  const timers = withEntry<Timer>(time.timers, key, { type: 'starting', ttl, number });
  return { now: time.now, timers, timersSet: number };
}

/** The remaining time to live of a key, if it has one. */
export function timeLeft({ now, timers }: StoreTime, key: Bytes): number | undefined {
  const timer = timers.get(key);
  return timer?.type === 'running' ? Math.max(0, timer.deadline - now) : timer?.ttl;
}

/** Starts a timer if the tick has seen it. */
export const startedBy = ({ to, seen }: Tick, timer: Timer): Timer =>
  timer.type === 'running' || timer.number > seen
    ? timer
    : { type: 'running', deadline: to + timer.ttl };

/** Applies a tick. Returns `undefined` if the tick is stale. */
export function afterTick(time: StoreTime, tick: Tick): StoreTime | undefined {
  const { from, to, seen } = tick;
  if (from !== time.now || to <= from || to > MAX_TIME || seen > time.timersSet) return undefined;
  let { timers } = time;
  for (const [key, timer] of time.timers) {
    if (timer.type === 'starting') timers = withEntry(timers, key, startedBy(tick, timer));
  }
  return { ...time, now: to, timers };
}

/**
 * The keys that are due to expire, earliest first. Clock readings are rounded down, so `now` must be strictly past the
 * deadline.
 */
export const dueKeys = ({ now, timers }: StoreTime): readonly Bytes[] =>
  [...timers]
    .flatMap(([key, timer]) =>
      timer.type === 'running' && timer.deadline < now ? [{ key, ...timer }] : [],
    )
    .sort((a, b) => a.deadline - b.deadline || (a.key < b.key ? -1 : 1))
    .map(({ key }) => key);
