/**
 * # The store's snapshots
 *
 * A snapshot has the entries, and then all other state as *records*. Most kinds of records are rare, so they use the
 * specification's encoders and decoders. A store of version 1 has only entries.
 */
import { crc32 } from 'node:zlib';
import {
  decodeRecord,
  LATEST_VERSION,
  MAX_TTL,
  markedRecord,
  type StoreRecord,
} from '../../../spec/apps/storeMessages.ts';
import { chunksChecksum, extendChecksum } from '../../apps/checksum.ts';
import type { Scratch } from '../../framework/durable.ts';
import { decodeChangeRecord } from './changeQueue.ts';
import { type Keyspace, timerBytes } from './keyspace.ts';
import type { StoreChanges } from './storeChanges.ts';
import { waiterBytes } from './storeQueues.ts';
import type { StoreUsers } from './storeUsers.ts';

/** The state of a store other than its keyspace. */
interface SavedStore {
  version: number;
  bumpedFor: string;
  readonly users: StoreUsers;
  readonly changes: StoreChanges;
}

/** The checksums of this many timers take a fraction of a millisecond. */
const TIMERS_PER_STEP = 100;

export function serialize(store: SavedStore, keyspace: Keyspace): Uint8Array {
  const entries = keyspace.entries.serialize();
  if (store.version === 1) return entries;
  const timers = timerRecords(keyspace).flatMap((records) =>
    [...records].sort((a, b) => (a.key < b.key ? -1 : 1)),
  );
  return Buffer.concat([entries, ...recordChunks(store, keyspace, timers)]);
}

export function snapshot(store: SavedStore, keyspace: Keyspace): Iterator<Uint8Array> {
  const entries = keyspace.entries.snapshot();
  if (store.version === 1) return entries;
  const timers = timerRecords(keyspace);
  const records = recordChunks(store, keyspace, concatenate(timers));
  return {
    next(scratch: Scratch) {
      const entry = entries.next(scratch);
      return entry.done ? records.next() : entry;
    },
    return() {
      entries.return?.();
      for (const records of timers) records.return?.();
      return { done: true, value: undefined };
    },
  };
}

/** The order of timers in a snapshot depends on the replica's past, so their checksums are added up. */
export function* checksumInSteps(store: SavedStore, keyspace: Keyspace): Generator<void, number> {
  const entries = keyspace.entries.snapshot();
  const timers = timerRecords(keyspace);
  const records = recordChunks(store, keyspace, []);
  let checksum = extendChecksum(yield* chunksChecksum(entries), yield* chunksChecksum(records));
  let count = 0;
  for (const timer of concatenate(timers)) {
    checksum = (checksum + crc32(markedRecord(timer))) >>> 0;
    if (++count % TIMERS_PER_STEP === 0) yield;
  }
  return checksum;
}

/** Opens snapshots of the timers and of the deadlines. The caller must exhaust each, or call `return`. */
function timerRecords({ time }: Keyspace) {
  const deadlines = Iterator.from(time.deadlines.snapshot()).map(
    (timer) => ({ ...timer, type: 'deadline' }) as StoreRecord & { readonly type: 'deadline' },
  );
  return [Iterator.from(time.snapshot()), deadlines];
}

/** Returns the records of the current state with the given timers, encoded lazily. */
function recordChunks(
  store: SavedStore,
  keyspace: Keyspace,
  timers: Iterable<StoreRecord>,
): Generator<Uint8Array> {
  const { version, bumpedFor } = store;
  const { enrolled } = store.users;
  const { now, timersSet, wall } = keyspace.time;
  const { forgotten: revision } = store.changes;
  const records = concatenate<StoreRecord | Uint8Array>([
    [{ type: 'head', version, now, timersSet, revision, enrolled }],
    timers,
    store.changes.snapshot(),
    store.users.list().map((user) => ({ type: 'user', user })),
    bumpedFor === '' ? [] : [{ type: 'bumped', backup: bumpedFor }],
    keyspace.hasRevisions ? [{ type: 'bases', revision: keyspace.baseRevision, wall }] : [],
    keyspace.queues.snapshot(),
  ]);
  return toChunks(records, keyspace.entries.chunkBytes);
}

function* concatenate<T>(parts: readonly Iterable<T>[]): Generator<T> {
  for (const part of parts) yield* part;
}

/** Loads a snapshot into an empty store. */
export class SnapshotLoader {
  readonly #store: SavedStore;
  readonly #keyspace: Keyspace;
  #lastTicket = 0;

  constructor(store: SavedStore, keyspace: Keyspace) {
    this.#store = store;
    this.#keyspace = keyspace;
  }

  *load(chunks: Iterable<Uint8Array>): Generator<void, void> {
    const store = this.#store;
    const { entries } = this.#keyspace;
    yield* entries.restore(chunks, undefined, (bytes) => {
      const { version } = store;
      if (version > 1 && store.changes.keepEncodedSet(bytes, version)) return 0;
      const record =
        decodeChangeRecord(bytes, version) ?? decodeRecord(bytes.toString('latin1'), version);
      return record && this.#restoreRecord(record);
    });
    if (entries.hasStamps && !this.#keyspace.hasRevisions)
      throw new RangeError(
        `invalid store state: version ${store.version} has no revisions of keys`,
      );
  }

  /** Returns the bytes to charge for the record, or `undefined` if it is invalid at this position. */
  #restoreRecord(record: StoreRecord): number | undefined {
    const store = this.#store;
    const { changes } = store;
    const { entries, time } = this.#keyspace;
    // The head must be the first record, and occur only once. The version is 1 until it has been read.
    if ((record.type === 'head') !== (store.version === 1)) return undefined;
    switch (record.type) {
      case 'head':
        if (record.version < 2 || record.version > LATEST_VERSION) return undefined;
        store.version = record.version;
        time.now = record.now;
        time.timersSet = record.timersSet;
        changes.startAt(record.revision);
        store.users.enrolled = record.enrolled;
        return 0;
      case 'change':
      case 'laterChange':
        if (record.change.revision !== changes.revision + 1) return undefined;
        changes.keep(record.change, record.type === 'laterChange');
        return 0;
      case 'user':
        return store.users.manage({ type: 'addUser', user: record.user }).type === 'stored'
          ? 0
          : undefined;
      case 'bumped':
        store.bumpedFor = record.backup;
        return 0;
      case 'bases':
        this.#keyspace.baseRevision = record.revision;
        time.wall = record.wall;
        return 0;
      case 'deadline': {
        const { key, deadline } = record;
        if (entries.isOverBudget) return timerBytes(key);
        if (time.get(key) === undefined || time.deadlineOf(key) !== undefined) return undefined;
        time.deadlines.set(key, deadline);
        return timerBytes(key);
      }
      case 'waiter':
        return this.#restoreWaiter(record);
      default: {
        // A key's timer. Over the budget, its entry may not have been loaded, so it is only counted.
        const { key, ...timer } = record;
        if (entries.isOverBudget) return timerBytes(key);
        if (entries.get(key) === undefined || time.get(key) !== undefined) return undefined;
        if (timer.type === 'starting' && timer.ttl > MAX_TTL) return undefined;
        time.set(key, timer.type === 'running' ? timer.deadline : timer);
        return timerBytes(key);
      }
    }
  }

  #restoreWaiter({
    key,
    value,
    ticket,
    timer,
  }: StoreRecord & { type: 'waiter' }): number | undefined {
    const { entries, queues, time, limits } = this.#keyspace;
    const waiter = { key, value, ticket };
    if (entries.isOverBudget) return waiterBytes(waiter);
    const isValid =
      entries.get(key) !== undefined
      && queues.find(key, value) === undefined
      && queues.size < limits.waiters
      && value.length <= limits.valueBytes
      && ticket > this.#lastTicket
      && ticket <= time.timersSet
      && (timer.type === 'running' || timer.ttl <= MAX_TTL);
    if (!isValid) return undefined;
    this.#lastTicket = ticket;
    queues.put(waiter, timer.type === 'running' ? timer.deadline : timer);
    return waiterBytes(waiter);
  }
}

/** Encodes records. Those that already are a chunk are passed on. */
function* toChunks(
  records: Iterable<StoreRecord | Uint8Array>,
  chunkBytes: number,
): Generator<Uint8Array> {
  let chunk = '';
  for (const record of records) {
    const isChunk = record instanceof Uint8Array;
    if (!isChunk) chunk += markedRecord(record);
    if (chunk.length >= chunkBytes || (isChunk && chunk !== '')) {
      yield Buffer.from(chunk, 'latin1');
      chunk = '';
    }
    if (isChunk) yield record;
  }
  if (chunk !== '') yield Buffer.from(chunk, 'latin1');
}
