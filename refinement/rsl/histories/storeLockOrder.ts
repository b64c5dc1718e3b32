/**
 * # The order of a lock's holders
 *
 * A client acquires a lock in one or more *attempts*; while the lock is taken, it waits in a queue with a *ticket*. Its
 * fencing *token* is a revision of the store at which it held the lock, so tokens order the holders. These checks
 * compare that order with real time. Each takes the calls of one lock, as `storeLocks.ts` recognises them.
 */
import type { Bytes } from '../../../spec/framework/bytes.ts';
import { firstIndex } from '../../framework/firstIndex.ts';
import type { CallConflict, TimedCall } from '../../framework/linearizability.ts';

export interface LockCall {
  readonly type: 'lock' | 'isHeld' | 'attempt' | 'renewal';
  readonly key: Bytes;
  /** Whether the client holds the lock; absent without a reply. */
  readonly holds?: boolean | undefined;
  /** The token that the call returns or relies on. */
  readonly token?: number | undefined;
  /** The value that an attempt has written, if it found the lock free. */
  readonly written?: Bytes | undefined;
  /** The value that identifies the holder or waiter of an attempt or renewal. */
  readonly value?: Bytes;
  /** Set if an attempt left the client waiting in the queue, at this revision. */
  readonly queued?: { readonly ticket: number; readonly revision: number } | undefined;
}

export type TimedLockCall = LockCall & { readonly call: TimedCall };

type Holder = TimedLockCall & { readonly token: number };
type Conflict = Omit<CallConflict, 'about'>;

const isHolder = (lock: TimedLockCall): lock is Holder =>
  lock.type === 'lock' && lock.token !== undefined;

/**
 * A call that begins after a waiter has its ticket must not get the lock while that ticket is in the queue. A waiter
 * that has expired gets a new ticket, and so may be overtaken.
 */
export function checkArrivalOrder(calls: readonly TimedLockCall[]): Conflict | undefined {
  const holders = calls.filter(isHolder).sort((a, b) => a.token - b.token);
  const latestArrivals = runningMaxima(holders, ({ call }) => call.invoked);
  const attempts = calls
    .filter(({ type }) => type === 'attempt')
    .sort((a, b) => a.call.invoked - b.call.invoked);
  const joins = new Map<string, TimedCall>();

  /**
   * Finds a call that began after the waiter had joined the queue, yet got the lock by `revision`. `evidence` is the
   * call that shows that the waiter had not got the lock by then.
   */
  function overtaken(
    attempt: TimedLockCall,
    revision: number,
    evidence: TimedCall,
  ): Conflict | undefined {
    const waiter = `${attempt.queued?.ticket} ${attempt.value}`;
    const join = joins.get(waiter) ?? attempt.call;
    joins.set(waiter, join);
    const later = latestArrivals[indexOfFirst(holders, ({ token }) => token > revision) - 1]?.call;
    return later !== undefined && later.invoked > join.completed
      ? {
          clause: 'a lock is given in order of arrival',
          calls: [...new Set([join, later, evidence])],
        }
      : undefined;
  }

  for (const attempt of attempts) {
    const conflict = attempt.queued && overtaken(attempt, attempt.queued.revision, attempt.call);
    if (conflict) return conflict;
  }
  for (const { call, token } of holders) {
    const attempt = lastAttemptInQueue(call, attempts);
    const conflict = attempt && overtaken(attempt, token - 1, call);
    if (conflict) return conflict;
  }
  return undefined;
}

/** The attempt whose ticket got the lock for a call. Lost replies and concurrent calls of the client leave it unknown. */
function lastAttemptInQueue(
  { client, invoked, completed }: TimedCall,
  attempts: readonly TimedLockCall[],
): TimedLockCall | undefined {
  const own = attempts
    .slice(
      indexOfFirst(attempts, ({ call }) => call.invoked >= invoked),
      indexOfFirst(attempts, ({ call }) => call.invoked > completed),
    )
    .filter(({ call }) => call.client === client);
  const isKnown = own.every(
    ({ value, holds, written }) =>
      value === own[0]?.value && holds !== undefined && written === undefined,
  );
  return isKnown ? own.findLast(({ queued }) => queued) : undefined;
}

/** No two holders share a token, and none relies on its lock after a later holder has got it. */
export function checkOneHolder(calls: readonly TimedLockCall[]): Conflict | undefined {
  const clause = 'a lock has one holder at a time';
  const holders = calls.filter(isHolder).sort((a, b) => a.call.completed - b.call.completed);
  const byToken = new Map<number | undefined, Holder>();
  for (const holder of holders) {
    const other = byToken.get(holder.token);
    if (other !== undefined) return { clause, calls: [other.call, holder.call] };
    byToken.set(holder.token, holder);
  }
  const highest = runningMaxima(holders, ({ token }) => token);
  for (const { type, holds, token, call } of calls) {
    const holder = type === 'isHeld' && holds ? byToken.get(token) : undefined;
    const latest =
      highest[indexOfFirst(holders, (each) => each.call.completed >= call.invoked) - 1];
    if (holder && latest && latest.token > holder.token)
      return { clause, calls: [holder.call, latest.call, call] };
  }
  return undefined;
}

/** For each index, the holder with the highest measure up to that index. */
function runningMaxima(
  holders: readonly Holder[],
  measure: (holder: Holder) => number,
): readonly Holder[] {
  const maxima: Holder[] = [];
  for (const holder of holders) {
    const best = maxima.at(-1) ?? holder;
    maxima.push(measure(holder) > measure(best) ? holder : best);
  }
  return maxima;
}

const indexOfFirst = <Item>(sorted: readonly Item[], matches: (item: Item) => boolean): number =>
  firstIndex(sorted.length, (index) => matches(sorted[index] as Item));
