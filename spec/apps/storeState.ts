/**
 * # The state of the store, and its limits
 *
 * A store may have a budget in bytes. An entry costs the length of its key and value, plus `ENTRY_BYTES`. A time to
 * live costs as much as an entry with an empty value, and so does a deadline. A full store rejects requests that would
 * make it larger, and executes all others.
 */

import type { Bytes } from '../framework/bytes.ts';
import { withEntry } from '../framework/insertionOrderMap.ts';
import { ENTRY_BYTES } from './keyValue.ts';
import { type ChangeLimits, type ChangeLog, NO_CHANGES } from './storeChanges.ts';
import { STEP_WORK } from './storeEach.ts';
import { MAX_ELEMENTS } from './storeMessages.ts';
import { type Waiters, waitersBytes } from './storeQueues.ts';
import { type KeyRevisions, NO_REVISIONS } from './storeRevisions.ts';
import { NO_TIME, type StoreTime, type Timer } from './storeTime.ts';
import { NO_USERS, type Users } from './storeUsers.ts';

export interface StoreState {
  readonly entries: ReadonlyMap<Bytes, Bytes>;
  /** The bytes of the budget that the entries, timers and waiters use. */
  readonly bytes: number;
  readonly version: number;
  readonly revisions: KeyRevisions;
  readonly time: StoreTime;
  readonly changes: ChangeLog;
  readonly users: Users;
  readonly waiters: Waiters;
  /** Identifies the backup or import for which `bumpRevision` last took effect; empty if it never has. */
  readonly bumpedFor: Bytes;
}

export const EMPTY: StoreState = {
  entries: new Map(),
  bytes: 0,
  version: 1,
  revisions: NO_REVISIONS,
  time: NO_TIME,
  changes: NO_CHANGES,
  users: NO_USERS,
  waiters: [],
  bumpedFor: '',
};

/** Size limits of a store and its replies. Sizes are in bytes. */
export interface StoreLimits extends Partial<ChangeLimits> {
  readonly keys: number;
  readonly keyBytes: number;
  readonly valueBytes: number;
  /** The maximum total size of a transaction's replies. The first reply may exceed it. */
  readonly repliesBytes: number;
  /** The maximum number and total size of the entries in a range reply. The first entry may exceed the size. */
  readonly rangeEntries: number;
  readonly rangeBytes: number;
  /** The budget; absent if there is none. */
  readonly stateBytes?: number;
  /** The maximum number of keys, and of waiters, that expire in one tick. The others wait for the next tick. */
  readonly expiredAtOnce?: number;
  /** The maximum number of waiters for all keys together. */
  readonly waiters?: number;
  /** An `each` stops once the work of its parts exceeds this. */
  readonly eachWork?: number;
}

export type Limits = StoreLimits
  & ChangeLimits
  & Readonly<Record<keyof typeof DEFAULT_LIMITS, number>>;

/** Defaults of the optional limits. */
export const DEFAULT_LIMITS = {
  expiredAtOnce: 500,
  waiters: 100_000,
  eachWork: STEP_WORK * MAX_ELEMENTS,
  changesBytes: 0x100_0000,
  changedValueBytes: 0x4_0000,
} as const;

export const isTooLong = (key: Bytes, value: Bytes | undefined, limits: StoreLimits): boolean =>
  key.length > limits.keyBytes || (value !== undefined && value.length > limits.valueBytes);

/** True if this key count and size are within the limits. */
export const fits = (keys: number, bytes: number, limits: StoreLimits): boolean =>
  keys <= limits.keys && (limits.stateBytes === undefined || bytes <= limits.stateBytes);

/** The size of an entry; 0 for a key without a value. */
export const entryBytes = (key: Bytes, value: Bytes | undefined): number =>
  value === undefined ? 0 : ENTRY_BYTES + key.length + value.length;

export const sortedByKey = <Value>(
  entries: ReadonlyMap<Bytes, Value>,
): readonly (readonly [Bytes, Value])[] => [...entries].sort(([a], [b]) => (a < b ? -1 : 1));

export const withWaiters = (state: StoreState, waiters: Waiters): StoreState => ({
  ...state,
  waiters,
  bytes: state.bytes + waitersBytes(waiters) - waitersBytes(state.waiters),
});

/** Replaces the store's time by one that differs in the timer or deadline of this key. */
export function withTimeOf(state: StoreState, key: Bytes, time: StoreTime): StoreState {
  if (time === state.time) return state;
  const countOf = ({ timers, deadlines }: StoreTime): number => timers.size + deadlines.size;
  const added = countOf(time) - countOf(state.time);
  return { ...state, time, bytes: state.bytes + added * entryBytes(key, '') };
}

/** Attaches a timer, which may be running already, to a key that has none. */
export const withExistingTimer = (state: StoreState, key: Bytes, timer: Timer): StoreState =>
  withTimeOf(state, key, { ...state.time, timers: withEntry(state.time.timers, key, timer) });
