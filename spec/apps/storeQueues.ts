/**
 * # Queues for locks
 *
 * A lock is a key with a time to live, whose value identifies the holder. A client that finds the key taken becomes a
 * *waiter*, identified by the value that it wants the key to have:
 *
 *     enqueue(k, v, t)   joins the queue of k for t milliseconds, or renews that time; returns the waiter's ticket
 *     dequeue(k, v)      leaves the queue
 *     turn(k, ticket)    whether the ticket is still waiting; if not, the value of k and the revision
 *
 * If a request deletes or expires a key, the store *hands it over* at the end of that request: the first waiter leaves
 * the queue, and the key gets its value and its timer. That is an ordinary change. The queue itself has no revisions,
 * and no range lists it. Rights are checked when a waiter joins or renews, and not at the handover.
 *
 * **Guarantees.**
 *
 * - Waiters get a key in order of arrival. A key with waiters exists after every request, so a client that sets it only
 *   if it is missing cannot overtake them.
 * - A waiter is gone when its time to live has passed since its last renewal, even if it was handed the key meanwhile.
 *   All timers run at once, so many dead waiters delay a queue no longer than one does.
 * - Each holder has a value of its own. So a transaction with the condition `is(k, v)` is *fenced*: it takes effect only
 *   while v holds the lock, however long its client was paused or its request delayed.
 */

import type { Bytes } from '../framework/bytes.ts';
import { ENTRY_BYTES } from './keyValue.ts';
import type { Tick } from './storeMessages.ts';
import { startedBy, type Timer } from './storeTime.ts';

export interface Waiter {
  readonly key: Bytes;
  readonly value: Bytes;
  /** The number of the waiter's first timer. Tickets rise in order of arrival. */
  readonly ticket: number;
  readonly timer: Timer;
}

/** The waiters for all keys, in order of arrival. */
export type Waiters = readonly Waiter[];

type Identity = Pick<Waiter, 'key' | 'value'>;

export const findWaiter = (waiters: Waiters, { key, value }: Identity): Waiter | undefined =>
  waiters.find((waiter) => waiter.key === key && waiter.value === value);

/** A new waiter goes last. A known waiter keeps its position and ticket, so the request is safe to repeat. */
export function enqueue(
  waiters: Waiters,
  { key, value }: Identity,
  timer: Timer & { readonly type: 'starting' },
): readonly [waiters: Waiters, ticket: number] {
  const known = findWaiter(waiters, { key, value });
  return known === undefined
    ? [[...waiters, { key, value, ticket: timer.number, timer }], timer.number]
    : [waiters.with(waiters.indexOf(known), { ...known, timer }), known.ticket];
}

export const dequeue = (waiters: Waiters, leaving: Waiter): Waiters =>
  waiters.filter((waiter) => waiter !== leaving);

/** The first waiter whose key is free. */
export const nextHolder = (
  waiters: Waiters,
  entries: ReadonlyMap<Bytes, Bytes>,
): Waiter | undefined => waiters.find(({ key }) => !entries.has(key));

/**
 * A ticket that is not issued yet counts as waiting. So a lagging replica never reports a holder from before the waiter
 * arrived, and any replica may answer `turn`.
 */
export const isWaiting = (
  waiters: Waiters,
  { key, ticket }: Pick<Waiter, 'key' | 'ticket'>,
  timersSet: number,
): boolean =>
  ticket > timersSet || waiters.some((waiter) => waiter.key === key && waiter.ticket === ticket);

/** Starts the timers that a tick has seen, and removes up to `limit` expired waiters, earliest deadline first. */
export function waitersAfterTick(waiters: Waiters, tick: Tick, limit: number): Waiters {
  const deadlineOf = ({ timer }: Waiter): number =>
    timer.type === 'running' ? timer.deadline : Number.POSITIVE_INFINITY;
  return waiters
    .filter((waiter) => deadlineOf(waiter) < tick.to)
    .sort((a, b) => deadlineOf(a) - deadlineOf(b))
    .slice(0, limit)
    .reduce(dequeue, waiters)
    .map((waiter) => ({ ...waiter, timer: startedBy(tick, waiter.timer) }));
}

/** A waiter costs as much as its future entry and timer, so a handover always fits the budget. */
export const waitersBytes = (waiters: Waiters): number =>
  waiters.reduce((sum, { key, value }) => sum + 2 * (ENTRY_BYTES + key.length) + value.length, 0);
