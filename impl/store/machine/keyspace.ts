/**
 * # The store's keys, with their values, revisions, timers and waiters
 *
 * Each write here keeps them consistent with each other, with the change log and with the store's budget.
 *
 * A key that expires has a *timer*. It is `starting` until a tick sets its deadline, and then `running`, when it is
 * stored as that deadline. `time.timersSet` counts all timers ever set, and so numbers them.
 */

import { REVISIONS_VERSION } from '../../../spec/apps/storeRevisions.ts';
import type { DEFAULT_LIMITS, StoreLimits } from '../../../spec/apps/storeState.ts';
import { ENTRY_BYTES, type EntryMap } from '../../apps/entryMap.ts';
import { countIn, type EntryPage, keysIn } from '../../apps/entryPage.ts';
import type { ByteString, StoredValue } from '../../apps/fields.ts';
import type { OutgoingMessage } from '../../apps/messages.ts';
import { NO_STAMP, type Stamp } from '../../apps/stamps.ts';
import { Tap } from '../../framework/probes.ts';
import type { KeyEffect, StoreChanges } from './storeChanges.ts';
import type { OPERATION_REPLIES } from './storeMessages.ts';
import { StoreQueues } from './storeQueues.ts';
import { type RunningTimers, type StoredTimer, StoreTime, type TimerTable } from './storeTime.ts';
import { endOfPrefix } from './storeUsers.ts';

export type Reply = OutgoingMessage<typeof OPERATION_REPLIES>;

/** A write of version 1, which has no revision. */
export const UNNUMBERED_WRITE = new Tap<[key: ByteString, value: StoredValue | undefined]>(
  'unnumberedWrite',
);

/** A key's timer, and its deadline by the wall clock. */
export interface Expiry {
  readonly timer: StoredTimer;
  readonly deadline?: number | undefined;
}

/** The entries that a prefix had, and their timers. */
export interface DeletedPrefix {
  readonly prefix: ByteString;
  readonly pages: readonly EntryPage[];
  readonly expiries: readonly (readonly [ByteString, Expiry])[];
  /** The timers and deadlines that were removed in bulk. */
  readonly extracted: readonly (readonly [TimerTable, RunningTimers])[];
}

/** The changes of a transaction that may still fail. Deleted pages stand for their keys, which would fill the heap. */
export class UncommittedChanges {
  readonly items: (readonly [key: ByteString, effect: KeyEffect] | DeletedPrefix)[] = [];
  count = 0;
}

type AllLimits = StoreLimits & Readonly<Record<keyof typeof DEFAULT_LIMITS, number>>;

export const NOT_FOUND: Reply = { type: 'notFound' };
export const STORED = { type: 'stored' } as const;
export const INVALID = { type: 'invalid' } as const;

/** The bytes charged to the budget for a timer, or for a deadline. */
export const timerBytes = (key: ByteString): number => ENTRY_BYTES + key.length;

const bytesOfTimers = (timers: RunningTimers): number =>
  Iterator.from(timers).reduce((sum, [key]) => sum + timerBytes(key), 0);

const expiryBytes = (key: ByteString, expiry: Expiry | undefined): number =>
  expiry === undefined ? 0 : timerBytes(key) * (expiry.deadline === undefined ? 1 : 2);

/** Removing one timer takes about as long as scanning this many. */
const SCANS_PER_REMOVAL = 32;

interface Store {
  readonly version: number;
  readonly changes: StoreChanges;
}

export class Keyspace {
  readonly entries: EntryMap;
  readonly changes: StoreChanges;
  readonly limits: AllLimits;
  readonly time = new StoreTime();
  readonly queues = new StoreQueues(this.time);
  /** The keys with waiters that the current request has deleted. */
  readonly freed = new Set<ByteString>();
  /** The revision of the keys without a stamp: that of the upgrade to a version with stamps. */
  baseRevision = 0;
  /** The revision before the current request. */
  committed = 0;
  uncommitted: UncommittedChanges | undefined;
  operationsExecuted = 0;
  readonly #store: Store;

  constructor(store: Store, entries: EntryMap, limits: AllLimits) {
    this.#store = store;
    this.entries = entries;
    this.changes = store.changes;
    this.limits = limits;
  }

  get hasRevisions(): boolean {
    return this.#store.version >= REVISIONS_VERSION;
  }

  /** Returns a key's revision and the count of its timer changes, if it exists. */
  stampOf(key: ByteString): { revision: number; timerChanges: number } | undefined {
    const stamp = this.entries.stampOf(key);
    return stamp && { revision: stamp[0] ?? this.baseRevision, timerChanges: stamp[1] ?? 0 };
  }

  expiryOf(key: ByteString): Expiry | undefined {
    const timer = this.time.get(key);
    return timer === undefined ? undefined : { timer, deadline: this.time.deadlineOf(key) };
  }

  /** Replaces or removes a key's timer and deadline. Returns false if they do not fit into the budget. */
  setExpiry(key: ByteString, expiry: Expiry | undefined): boolean {
    const previous = this.expiryOf(key);
    if (previous === undefined && expiry === undefined) return true;
    if (!this.entries.reserve(expiryBytes(key, expiry) - expiryBytes(key, previous))) return false;
    this.time.set(key, expiry?.timer);
    if (expiry?.deadline !== previous?.deadline) this.time.deadlines.set(key, expiry?.deadline);
    return true;
  }

  /** The key must exist, with this value. */
  expire(key: ByteString, value: StoredValue, ttl: number, deadline: number | undefined): Reply {
    if (!this.setExpiry(key, { timer: this.time.next(ttl), deadline })) {
      this.time.timersSet--;
      return { type: 'full' };
    }
    this.#countTimerChange(key, value);
    return STORED;
  }

  /** Returns whether the key had a timer. */
  persist(key: ByteString, value: StoredValue | undefined): boolean {
    if (value === undefined || this.time.get(key) === undefined) return false;
    this.setExpiry(key, undefined);
    this.#countTimerChange(key, value);
    return true;
  }

  #countTimerChange(key: ByteString, value: StoredValue): void {
    const stamp = this.hasRevisions ? this.stampOf(key) : undefined;
    if (stamp !== undefined && stamp.revision <= this.committed)
      this.entries.put(key, value, [stamp.revision, stamp.timerChanges + 1]);
  }

  /** Removes the key's timer first, so that the value can use its share of the budget. */
  overwrite(key: ByteString, value: StoredValue): Reply {
    const expiry = this.expiryOf(key);
    if (expiry !== undefined) this.setExpiry(key, undefined);
    const reply = this.write(key, value, STORED);
    if (reply !== STORED) this.setExpiry(key, expiry);
    return reply;
  }

  /** Sets a key and returns `success`, unless the value is too long or the store is full. */
  write(key: ByteString, value: StoredValue, success: Reply): Reply {
    if (value.length > this.limits.valueBytes) return INVALID;
    const revision = this.changes.revision + (this.uncommitted?.count ?? 0) + 1;
    const stamp: Stamp = this.hasRevisions ? [revision] : NO_STAMP;
    if (!this.entries.put(key, value, stamp)) return { type: 'full' };
    this.#recordChange(key, { value });
    return success;
  }

  /** The key must exist. */
  delete(key: ByteString, effect: 'deleted' | 'expired'): void {
    this.#release(key);
    this.entries.delete(key);
    this.#recordChange(key, effect);
  }

  deletePrefix(prefix: ByteString): DeletedPrefix {
    const pages = this.entries.deleteRange(prefix, endOfPrefix(prefix));
    const expiries: (readonly [ByteString, Expiry])[] = [];
    const { time, queues } = this;
    const isBulk = countIn(pages) * SCANS_PER_REMOVAL > time.size + queues.size;
    const singleKeys = isBulk
      ? [...time.startingKeys(), ...queues.keys()].filter((key) => key.startsWith(prefix))
      : keysIn(pages);
    for (const key of singleKeys) {
      const expiry = this.expiryOf(key);
      if (expiry !== undefined && this.uncommitted !== undefined) expiries.push([key, expiry]);
      this.#release(key);
    }
    const extracted = (isBulk ? [time, time.deadlines] : []).map(
      (table) => [table, table.extractRunning(prefix)] as const,
    );
    for (const [, timers] of extracted) this.entries.reserve(-bytesOfTimers(timers));
    const deleted = { prefix, pages, expiries, extracted };
    if (this.uncommitted === undefined) this.#recordPrefix(deleted);
    else {
      this.uncommitted.items.push(deleted);
      this.uncommitted.count += countIn(pages);
    }
    return deleted;
  }

  /** Undoes `deletePrefix`. Everything fits in the budget, because it did before. */
  restorePrefix({ pages, expiries, extracted }: DeletedPrefix): void {
    for (const page of pages) {
      for (let index = 0; index < page.count; index++)
        this.entries.put(page.keyAt(index), page.valueAt(index), page.stampAt(index));
    }
    for (const [key, expiry] of expiries) this.setExpiry(key, expiry);
    for (const [table, timers] of extracted) {
      this.entries.reserve(bytesOfTimers(timers));
      for (const [key, deadline] of timers) table.set(key, deadline);
    }
  }

  /** Records the changes of the transaction that has succeeded. */
  commitTransaction(): void {
    const items = this.uncommitted?.items ?? [];
    this.uncommitted = undefined;
    for (const item of items) {
      if ('pages' in item) this.#recordPrefix(item);
      else this.#recordChange(...item);
    }
  }

  /** Removes the timer of a key that is deleted, and notes that its waiters may have it. */
  #release(key: ByteString): void {
    this.setExpiry(key, undefined);
    if (this.queues.first(key) !== undefined) this.freed.add(key);
  }

  #recordPrefix({ prefix, pages }: DeletedPrefix): void {
    this.changes.noteDeletedPrefix(prefix, pages, this.committed);
  }

  #recordChange(key: ByteString, effect: KeyEffect): void {
    const { changes, uncommitted } = this;
    if (uncommitted !== undefined) {
      uncommitted.items.push([key, effect]);
      uncommitted.count++;
    } else if (this.#store.version > 1)
      changes.note(key, effect, this.hasRevisions && changes.revision > this.committed);
    else UNNUMBERED_WRITE.emit(key, typeof effect === 'string' ? undefined : effect.value);
  }
}
