/**
 * # The store's queues for locks
 *
 * Implements `spec/apps/storeQueues.ts`. Waiters are indexed by key and by ticket. Both maps iterate in order of
 * insertion, which is the order of arrival.
 */
import type { StoreRecord } from '../../../spec/apps/storeMessages.ts';
import { ENTRY_BYTES } from '../../apps/entryMap.ts';
import type { ByteString } from '../../apps/fields.ts';
import type { StoredTimer, StoreTime } from './storeTime.ts';

export interface QueuedWaiter {
  readonly key: ByteString;
  readonly value: ByteString;
  readonly ticket: number;
}

/** The bytes charged to the budget for a waiter. */
export const waiterBytes = ({ key, value }: QueuedWaiter): number =>
  2 * ENTRY_BYTES + 2 * key.length + value.length;

/** Padded, so that timers with equal deadlines expire in order of arrival. */
const timerName = ({ ticket }: QueuedWaiter): string => `${ticket}`.padStart(16, '0');

export class StoreQueues {
  readonly #time: StoreTime;
  /** The waiters of each key, by value. No queue is empty. */
  readonly #byKey = new Map<ByteString, Map<ByteString, QueuedWaiter>>();
  readonly #byTicket = new Map<number, QueuedWaiter>();

  constructor(time: StoreTime) {
    this.#time = time;
  }

  /** The number of waiters for all keys. */
  get size(): number {
    return this.#byTicket.size;
  }

  /** The expired waiter with the earliest deadline, if any. */
  get due(): QueuedWaiter | undefined {
    const name = this.#time.waiters.dueAt(this.#time.now);
    return name === undefined ? undefined : this.#byTicket.get(Number(name));
  }

  /** The keys that have waiters. */
  keys(): Iterable<ByteString> {
    return this.#byKey.keys();
  }

  find(key: ByteString, value: ByteString): QueuedWaiter | undefined {
    return this.#byKey.get(key)?.get(value);
  }

  first(key: ByteString): QueuedWaiter | undefined {
    return this.#byKey.get(key)?.values().next().value;
  }

  /** True if the ticket is in the key's queue, or is not issued yet. */
  isWaiting(key: ByteString, ticket: number): boolean {
    return this.#byTicket.get(ticket)?.key === key || ticket > this.#time.timersSet;
  }

  /** Appends a new waiter, or replaces the timer of a known one. */
  put(waiter: QueuedWaiter, timer: StoredTimer): void {
    const queue = this.#byKey.get(waiter.key) ?? new Map<ByteString, QueuedWaiter>();
    this.#byKey.set(waiter.key, queue.set(waiter.value, waiter));
    this.#byTicket.set(waiter.ticket, waiter);
    this.#time.waiters.set(timerName(waiter), timer);
  }

  /** Removes a waiter, and returns its timer. */
  remove(waiter: QueuedWaiter): StoredTimer {
    const queue = this.#byKey.get(waiter.key);
    const timer = this.#timerOf(waiter);
    queue?.delete(waiter.value);
    if (queue?.size === 0) this.#byKey.delete(waiter.key);
    this.#byTicket.delete(waiter.ticket);
    this.#time.waiters.set(timerName(waiter), undefined);
    return timer;
  }

  /** Returns the waiters in order of arrival, unaffected by later requests. */
  snapshot(): readonly StoreRecord[] {
    return Array.from(this.#byTicket.values(), (waiter) => {
      const timer = this.#timerOf(waiter);
      return {
        type: 'waiter',
        ...waiter,
        timer: typeof timer === 'number' ? { type: 'running', deadline: timer } : timer,
      };
    });
  }

  #timerOf(waiter: QueuedWaiter): StoredTimer {
    return this.#time.waiters.get(timerName(waiter)) as StoredTimer;
  }
}
