/**
 * # Time in the store
 *
 * Replicas must decide alike, so none reads its clock to expire a key. The store has a time of its own, in
 * milliseconds, and only a request moves it:
 *
 *     tick(from, to, seen)   the time is `to` now, if it was `from`
 *
 * The leader's server makes ticks. It takes the store's time as it finds it, and adds what its monotonic clock says has
 * passed since. So the store's time never runs faster than the clock of some server, and stands still while none leads.
 * A tick may be late, come twice, or be that of a former leader: then `from` is wrong, and it does nothing.
 *
 * The store's time is always somewhat behind. A time to live that began at the present time could therefore end early.
 * So its *timer* first waits: timers are numbered as they are set, and a tick starts those that its maker had `seen`
 * before it read its clock.
 *
 * **What holds.** A key is not gone before its time to live has passed since the request that gave it was made. That is so
 * by the leaders' monotonic clocks; by a clock that runs 1 % slower than these, it is 1 % less.
 */
import { withEntry } from '../framework/arrivalMap.ts';
import type { Bytes } from '../framework/bytes.ts';
import { LONGEST_TTL, type Tick } from './storeMessages.ts';

/** The store's time ends early enough for every deadline to be a natural number. */
export const LAST_TIME = Number.MAX_SAFE_INTEGER - LONGEST_TTL;

export type Timer =
  | { readonly type: 'starting'; readonly ttl: number; readonly number: number }
  | { readonly type: 'running'; readonly deadline: number };

export interface Time {
  readonly now: number;
  /** By their keys. */
  readonly timers: ReadonlyMap<Bytes, Timer>;
  /** The number of the timer that was set last. */
  readonly timersSet: number;
}

export const NO_TIME: Time = { now: 0, timers: new Map(), timersSet: 0 };

/** A key has a new timer, or none if `ttl` is absent. */
export function withTimer(time: Time, key: Bytes, ttl: number | undefined): Time {
  if (ttl === undefined) {
    return time.timers.has(key) ? { ...time, timers: withEntry(time.timers, key, ttl) } : time;
  }
  const number = time.timersSet + 1;
  const timers = withEntry<Timer>(time.timers, key, { type: 'starting', ttl, number });
  return { now: time.now, timers, timersSet: number };
}

/** What is left of a key's time to live, if it has one. */
export function timeLeft({ now, timers }: Time, key: Bytes): number | undefined {
  const timer = timers.get(key);
  return timer?.type === 'running' ? Math.max(0, timer.deadline - now) : timer?.ttl;
}

/** The time after a tick; nothing if the tick is stale. */
export function afterTick(time: Time, { from, to, seen }: Tick): Time | undefined {
  if (from !== time.now || to <= from || to > LAST_TIME || seen > time.timersSet) return undefined;
  let { timers } = time;
  for (const [key, timer] of time.timers) {
    if (timer.type === 'running' || timer.number > seen) continue;
    timers = withEntry<Timer>(timers, key, { type: 'running', deadline: to + timer.ttl });
  }
  return { ...time, now: to, timers };
}

/**
 * The keys whose time is over, the earliest first. Clock readings are rounded down, so the deadline itself is too early.
 */
export const dueKeys = ({ now, timers }: Time): readonly Bytes[] =>
  [...timers]
    .flatMap(([key, timer]) =>
      timer.type === 'running' && timer.deadline < now ? [{ key, ...timer }] : [],
    )
    .sort((a, b) => a.deadline - b.deadline || (a.key < b.key ? -1 : 1))
    .map(({ key }) => key);
