/**
 * # A serialized store
 *
 * A serialized store is the list of its entries, sorted by their keys. Each entry is a key and a value, written like
 * those of a `set`. Entries are read in any order, so a serialized key-value store is a store, too. If a key has a
 * stamp, its revision follows the entry, and then its count of timer changes unless that is 0. From version 2 on, all
 * other state follows as records.
 */

import type { Bytes } from '../framework/bytes.ts';
import { withEntry } from '../framework/insertionOrderMap.ts';
import { appendChange, changesAfter, lastForgottenRevision, noChangesAt } from './storeChanges.ts';
import {
  decodeRecord,
  encodeEntry,
  LATEST_VERSION,
  MAX_TTL,
  MessageReader,
  markedRecord,
  markedStamp,
  RECORD_MARK,
  STAMP_LIMIT,
  type StoreRecord,
} from './storeMessages.ts';
import { findWaiter } from './storeQueues.ts';
import { REVISIONS_VERSION, type Stamp } from './storeRevisions.ts';
import {
  EMPTY,
  entryBytes,
  fits,
  isTooLong,
  type Limits,
  type StoreState,
  sortedByKey,
  withExistingTimer,
  withTimeOf,
  withWaiters,
} from './storeState.ts';
import { manageUsers, usersInOrder } from './storeUsers.ts';

export function serialize(state: StoreState): Bytes {
  const entries = sortedByKey(state.entries).map(
    (entry) => encodeEntry(entry) + encodeStamp(state.revisions.stamps.get(entry[0])),
  );
  return [...entries, ...recordsOf(state).map(markedRecord)].join('');
}

function encodeStamp(stamp: Stamp | undefined): Bytes {
  if (stamp === undefined) return '';
  const { revision, timerChanges } = stamp;
  return markedStamp(revision) + (timerChanges > 0 ? markedStamp(timerChanges) : '');
}

function recordsOf(state: StoreState): readonly StoreRecord[] {
  const { version, revisions, time, changes, users, bumpedFor, waiters } = state;
  if (version === 1) return [];
  const { now, timersSet, wall } = time;
  const revision = lastForgottenRevision(changes);
  const bases = { type: 'bases', revision: revisions.base, wall } as const;
  return [
    { type: 'head', version, now, timersSet, revision, enrolled: users.enrolled },
    ...sortedByKey(time.timers).map(([key, timer]) => ({ key, ...timer })),
    ...sortedByKey(time.deadlines).map(
      ([key, deadline]) => ({ type: 'deadline', key, deadline }) as const,
    ),
    ...changesAfter(changes, revision).map(
      (change) => ({ type: change.isLater ? 'laterChange' : 'change', change }) as const,
    ),
    ...usersInOrder(users).map((user) => ({ type: 'user', user }) as const),
    ...(bumpedFor === '' ? [] : [{ type: 'bumped', backup: bumpedFor } as const]),
    ...(version < REVISIONS_VERSION ? [] : [bases]),
    ...waiters.map((waiter) => ({ type: 'waiter', ...waiter }) as const),
  ];
}

/** Parses entries, in any order, and records. Returns `undefined` if the bytes are malformed. */
export function deserialize(bytes: Bytes, limits: Limits): StoreState | undefined {
  const input = new MessageReader(bytes);
  const entries = new Map<Bytes, Bytes>();
  const stamps = new Map<Bytes, Stamp>();
  let state: StoreState | undefined = { ...EMPTY, entries, revisions: { base: 0, stamps } };
  let usedBytes = 0;
  /** The key to which a stamp at this position would belong. */
  let lastKey: Bytes | undefined;
  while (input.hasMore && state !== undefined) {
    const length = input.i32();
    if (length === RECORD_MARK) {
      const record = decodeRecord(input.field(), state.version);
      state = record && withRecord(state, record, limits);
      lastKey = undefined;
      continue;
    }
    if (length < STAMP_LIMIT) {
      if (lastKey === undefined) return undefined;
      const number = (length + 2 ** 31) * 2 ** 32 + (input.i32() >>> 0);
      const stamp = withNumber(stamps.get(lastKey), number);
      if (stamp === undefined) return undefined;
      stamps.set(lastKey, stamp);
      continue;
    }
    const key = input.field(length);
    const value = input.field();
    if (entries.has(key) || isTooLong(key, value, limits)) return undefined;
    entries.set(key, value);
    lastKey = key;
    usedBytes += entryBytes(key, value);
  }
  if (state === undefined || !input.isConsumed) return undefined;
  if (stamps.size > 0 && state.version < REVISIONS_VERSION) return undefined;
  usedBytes += state.bytes;
  return fits(entries.size, usedBytes, limits) ? { ...state, bytes: usedBytes } : undefined;
}

/** Adds the next number to a stamp. Returns `undefined` if the stamp cannot have it. */
function withNumber(stamp: Stamp | undefined, number: number): Stamp | undefined {
  if (stamp === undefined) return { revision: number, timerChanges: 0 };
  return stamp.timerChanges === 0 && number > 0 ? { ...stamp, timerChanges: number } : undefined;
}

/**
 * Applies a record. The head must be first, a timer or waiter must follow its entry, a deadline its timer, changes must be
 * consecutive, and tickets must rise.
 */
function withRecord(
  state: StoreState,
  record: StoreRecord,
  limits: Limits,
): StoreState | undefined {
  const { time, changes } = state;
  if ((record.type === 'head') !== (state.version === 1)) return undefined;
  switch (record.type) {
    case 'head': {
      const { version, now, timersSet, revision, enrolled } = record;
      if (version < 2 || version > LATEST_VERSION) return undefined;
      return {
        ...state,
        version,
        time: { ...time, now, timersSet },
        changes: noChangesAt(revision),
        users: { ...state.users, enrolled },
      };
    }
    case 'change':
    case 'laterChange': {
      const { revision } = record.change;
      if (revision !== changes.revision + 1) return undefined;
      const change =
        record.type === 'change' ? record.change : ({ ...record.change, isLater: true } as const);
      return {
        ...state,
        changes: { ...appendChange(changes, change, limits), committed: revision },
      };
    }
    case 'deadline': {
      const { key, deadline } = record;
      if (!time.timers.has(key) || time.deadlines.has(key)) return undefined;
      return withTimeOf(state, key, {
        ...time,
        deadlines: withEntry(time.deadlines, key, deadline),
      });
    }
    case 'bases':
      return {
        ...state,
        revisions: { ...state.revisions, base: record.revision },
        time: { ...time, wall: record.wall },
      };
    case 'user': {
      const [users, { type }] = manageUsers(state.users, { type: 'addUser', user: record.user });
      return type === 'stored' ? { ...state, users } : undefined;
    }
    case 'bumped':
      return { ...state, bumpedFor: record.backup };
    case 'waiter': {
      const { key, value, ticket, timer } = record;
      const { waiters } = state;
      if (!state.entries.has(key) || findWaiter(waiters, record)) return undefined;
      if (ticket <= (waiters.at(-1)?.ticket ?? 0) || ticket > time.timersSet) return undefined;
      if (waiters.length >= limits.waiters || isTooLong(key, value, limits)) return undefined;
      if (timer.type === 'starting' && timer.ttl > MAX_TTL) return undefined;
      return withWaiters(state, [...waiters, { key, value, ticket, timer }]);
    }
    default: {
      const { key, ...timer } = record;
      if (!state.entries.has(key) || time.timers.has(key)) return undefined;
      if (timer.type === 'starting' && timer.ttl > MAX_TTL) return undefined;
      return withExistingTimer(state, key, timer);
    }
  }
}
