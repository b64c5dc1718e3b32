/**
 * # The store's keys, with their values, timers and waiters
 *
 * Each write here keeps them consistent with each other and with the store's budget.
 *
 * A key that expires has a *timer*. It is `starting` until a tick sets its deadline, and then `running`, when it is
 * stored as that deadline. `time.timersSet` counts all timers ever set, and so numbers them.
 */
import type { DEFAULT_LIMITS, StoreLimits } from '../../../spec/apps/store.ts';
import { ENTRY_BYTES, type EntryMap } from '../../apps/entryMap.ts';
import type { ByteString, StoredValue } from '../../apps/fields.ts';
import type { OutgoingMessage } from '../../apps/messages.ts';
import type { OPERATION_REPLIES } from './storeMessages.ts';
import { StoreQueues } from './storeQueues.ts';
import { type StoredTimer, StoreTime } from './storeTime.ts';

export type Reply = OutgoingMessage<typeof OPERATION_REPLIES>;

/** A write. The value is `undefined` if the key was deleted. */
export type KeyChange = readonly [key: ByteString, value: StoredValue | undefined];

type AllLimits = StoreLimits & Readonly<Record<keyof typeof DEFAULT_LIMITS, number>>;

export const NOT_FOUND: Reply = { type: 'notFound' };
export const STORED = { type: 'stored' } as const;
export const INVALID = { type: 'invalid' } as const;

/** The bytes charged to the budget for a timer. */
export const timerBytes = (key: ByteString): number => ENTRY_BYTES + key.length;

export class Keyspace {
  readonly entries: EntryMap;
  readonly limits: AllLimits;
  readonly time = new StoreTime();
  readonly queues = new StoreQueues(this.time);
  /** The keys with waiters that the current request has deleted. */
  readonly freed = new Set<ByteString>();
  /** The changes of a transaction that may still fail. */
  uncommitted: KeyChange[] | undefined;
  operationsExecuted = 0;
  readonly #onChange: (...change: KeyChange) => void;

  /** `onChange` is called for each committed change. */
  constructor(entries: EntryMap, limits: AllLimits, onChange: (...change: KeyChange) => void) {
    this.entries = entries;
    this.limits = limits;
    this.#onChange = onChange;
  }

  expire(key: ByteString, ttl: number): Reply {
    const { time } = this;
    const fits = time.get(key) !== undefined || this.entries.reserve(timerBytes(key));
    if (!fits) return { type: 'full' };
    time.set(key, time.next(ttl));
    return STORED;
  }

  /** Removes and returns a key's timer. */
  persist(key: ByteString): StoredTimer | undefined {
    const timer = this.time.get(key);
    if (timer === undefined) return undefined;
    this.time.set(key, undefined);
    this.entries.reserve(-timerBytes(key));
    return timer;
  }

  /** Reinstates a timer that was removed. It fits in the budget, because it did before. */
  restoreTimer(key: ByteString, timer: StoredTimer | undefined): void {
    if (timer === undefined) return;
    this.entries.reserve(timerBytes(key));
    this.time.set(key, timer);
  }

  /** Removes the key's timer first, so that the value can use its share of the budget. */
  overwrite(key: ByteString, value: StoredValue): Reply {
    const timer = this.persist(key);
    const reply = this.write(key, value, STORED);
    if (reply !== STORED) this.restoreTimer(key, timer);
    return reply;
  }

  /** Like `put`, but also records the change. */
  write(key: ByteString, value: StoredValue, success: Reply): Reply {
    const reply = this.put(key, value, success);
    if (reply === success) this.recordChange(key, value);
    return reply;
  }

  recordChange(key: ByteString, value: StoredValue | undefined): void {
    if (this.uncommitted !== undefined) this.uncommitted.push([key, value]);
    else this.#onChange(key, value);
  }

  /** Sets a key and returns `success`, unless the value is too long or the store is full. */
  put(key: ByteString, value: StoredValue, success: Reply): Reply {
    if (value.length > this.limits.valueBytes) return INVALID;
    return this.entries.put(key, value) ? success : { type: 'full' };
  }

  delete(key: ByteString): void {
    this.persist(key);
    this.entries.delete(key);
    if (this.queues.first(key) !== undefined) this.freed.add(key);
  }
}
