/**
 * # The timekeeper
 *
 * The leader's server makes the ticks of `spec/apps/storeTime.ts`: when a timer waits to start, when a key is due, in front
 * of writes, and once a second. The last is so that a new leader, a restart or a backup adds little to a time to live. A
 * store without timers gets no ticks.
 *
 * Replicas replace a leader only while a request waits. So the other servers make a request if ticks stop coming.
 */
import type { StoreStateMachine } from '../apps/store.ts';
import { Alarm } from '../client/retry.ts';
import type { Timers } from '../framework/timers.ts';
import { NO_OP, type OwnRequests } from './ownRequests.ts';

/** The shortest and the longest time between two ticks, and after which other servers miss them; in milliseconds. */
const GAP_MS = 20;
const PERIOD_MS = 1_000;
const MISSED_MS = 2_000;

export interface Kept {
  store(): Pick<StoreStateMachine, 'time'> | undefined;
  leads(): boolean;
  /** Whether the leader's process is known to have ended. */
  isLeaderGone(): boolean;
}

/** The store's time as this server continues it. */
interface Clock {
  /** What is added to this server's monotonic clock. */
  readonly offset: number;
  /** The store's time as it was found, or as the latest tick of this clock has made it. */
  last: number;
}

export class Timekeeper {
  readonly #requests: Pick<OwnRequests, 'isBusy' | 'ask' | 'send'>;
  readonly #kept: Kept;
  readonly #timers: Timers;
  readonly #alarm: Alarm;
  #clock: Clock | undefined;
  /** While another server leads: the store's time, and when this server last saw it change or made a request. */
  #followed:
    | { readonly time: number; readonly since: number; readonly hasAsked: boolean }
    | undefined;

  constructor(requests: Pick<OwnRequests, 'isBusy' | 'ask' | 'send'>, kept: Kept, timers: Timers) {
    this.#requests = requests;
    this.#kept = kept;
    this.#timers = timers;
    this.#alarm = new Alarm(timers, () => this.check());
  }

  /** The state or the leader may have changed. */
  check(): void {
    const time = this.#kept.store()?.time;
    const isNeeded = time !== undefined && time.size > 0;
    const leads = isNeeded && this.#kept.leads();
    if (!leads) this.#clock = undefined;
    if (leads || !isNeeded) this.#followed = undefined;
    if (leads) this.#tickAt(time, nextTick(time));
    else if (isNeeded) this.#follow(time.now);
  }

  /** A request is about to reach the replica, which may ask what is left of a time to live. */
  beforeWrite(): void {
    const time = this.#clock && this.#kept.store()?.time;
    if (time !== undefined) this.#tickAt(time, time.now + GAP_MS, false);
  }

  close(): void {
    this.#alarm.cancel();
  }

  /** Makes a tick if this server's clock has reached that time of the store. */
  #tickAt(time: StoreStateMachine['time'], due: number, waits = true): void {
    if (this.#requests.isBusy) return;
    const now = this.#timers.now();
    // The time is found anew if another server has ticked, or it is not known which.
    if (this.#clock?.last !== time.now) this.#clock = { offset: time.now - now, last: time.now };
    const clock = this.#clock;
    const to = Math.floor(now + clock.offset);
    if (to < due) {
      if (waits) this.#alarm.set(now + due - to);
      return;
    }
    this.#requests.ask({ type: 'tick', from: time.now, to, seen: time.timersSet }, (isStored) => {
      if (isStored) clock.last = to;
      this.check();
    });
  }

  #follow(time: number): void {
    const now = this.#timers.now();
    if (this.#followed?.time !== time) this.#followed = { time, since: now, hasAsked: false };
    const { since, hasAsked } = this.#followed;
    if (now >= since + MISSED_MS || (!hasAsked && this.#kept.isLeaderGone())) {
      this.#followed = { time, since: now, hasAsked: true };
      if (!this.#requests.isBusy) this.#requests.send(NO_OP);
    }
    this.#alarm.set(this.#followed.since + MISSED_MS);
  }
}

/** The store's time at which the next tick is due. */
function nextTick({ now, isStarting, firstDeadline }: StoreStateMachine['time']): number {
  // More keys were due than one tick takes away.
  if (firstDeadline < now) return now + 1;
  return Math.max(now + GAP_MS, isStarting ? now : Math.min(now + PERIOD_MS, firstDeadline + 1));
}
