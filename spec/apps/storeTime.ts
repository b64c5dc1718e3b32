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
 * is measured by the leaders' monotonic clocks; a clock that runs 1 % slower measures 1 % less. Only a deadline ends it sooner.
 *
 * A key that must be gone at a point in time, even if the store was down meanwhile, also has a *deadline*:
 *
 *     expireAt(k, t, d)                like expire(k, t), and k expires at the latest when the wall clock passes d
 *     wallTick(from, to, seen, wall)   a tick, at which the leader's wall clock showed `wall`
 *     expireOverdue(keys)              expires those of the keys whose deadline is before that
 *
 * `d` and `wall` are in milliseconds since 1970. A deadline is removed or replaced with the timer of its key. Servers hold a
 * client's request until each key that it names has expired, if its deadline was before the request's arrival.
 *
 * **Guarantee.** A request does not see a key whose deadline had passed, by the leader's wall clock, when the request was
 * made, if the request that set the deadline was answered by then. But ranges and counts wait only for the next tick, so they
 * include the overdue keys that exceed its limit. The other exceptions concern a request that a server keeps, to forward it
 * or to propose it as the next leader:
 *
 * - A follower judges by its own wall clock, or by the latest tick if it is more than half a second ahead of the ticks.
 * - Until it has executed the first deadline that the store ever had, it knows only those that it has voted for.
 * - A leader that has been replaced, and has not noticed, lacks the deadlines that its successor has set.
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
  /** The deadlines of those keys with a timer that have one. */
  readonly deadlines: ReadonlyMap<Bytes, number>;
  /** The wall clock at the last `wallTick`. */
  readonly wall: number;
}

export const NO_TIME: StoreTime = {
  now: 0,
  timers: new Map(),
  timersSet: 0,
  deadlines: new Map(),
  wall: 0,
};

export interface Expiry {
  readonly ttl: number;
  readonly deadline?: number;
}

/** Sets a new timer for a key, or removes its timer if `expiry` is `undefined`. */
export function withTimer(time: StoreTime, key: Bytes, expiry: Expiry | undefined): StoreTime {
  if (expiry === undefined && !time.timers.has(key)) return time;
  const deadlines = withEntry(time.deadlines, key, expiry?.deadline);
  if (expiry === undefined)
    return { ...time, timers: withEntry(time.timers, key, undefined), deadlines };
  const number = time.timersSet + 1;
  const timers = withEntry<Timer>(time.timers, key, { type: 'starting', ttl: expiry.ttl, number });
  return { ...time, timers, timersSet: number, deadlines };
}

/** The remaining time to live of a key, if it has one. */
export function timeLeft(time: StoreTime, key: Bytes): number | undefined {
  const timer = time.timers.get(key);
  if (timer === undefined) return undefined;
  const byTimer = timer.type === 'running' ? timer.deadline - time.now : timer.ttl;
  const byDeadline = (time.deadlines.get(key) ?? Number.POSITIVE_INFINITY) - time.wall;
  return Math.max(0, Math.min(byTimer, byDeadline));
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
  return { ...time, now: to, timers, wall: tick.type === 'wallTick' ? tick.wall : time.wall };
}

/** The keys that are due to expire after a tick: first by their deadlines, and then by their timers. */
export function dueKeys({ now, timers, deadlines }: StoreTime, tick: Tick): readonly Bytes[] {
  const running = [...timers].flatMap(([key, timer]) =>
    timer.type === 'running' ? [[key, timer.deadline] as const] : [],
  );
  const overdue = tick.type === 'wallTick' ? keysBefore([...deadlines], tick.wall) : [];
  return [...new Set([...overdue, ...keysBefore(running, now)])];
}

/** Earliest first. Clock readings are rounded down, so `now` must be strictly past a key's time. */
const keysBefore = (times: readonly (readonly [Bytes, number])[], now: number): readonly Bytes[] =>
  times
    .filter(([, time]) => time < now)
    .sort(([aKey, a], [bKey, b]) => a - b || (aKey < bKey ? -1 : 1))
    .map(([key]) => key);
