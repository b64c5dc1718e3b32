/**
 * # Store service
 *
 * Implements `spec/apps/store.ts`. Requests are handled sequentially, so each must be quick: a transaction has a
 * limited number of operations, and ranges are paginated.
 *
 * A transaction modifies the entries directly and keeps an undo log, to roll back if one of its operations fails.
 *
 * `#answer` executes the requests of clients. `#manage` executes *management* requests: clock ticks, upgrades, revision
 * bumps and those about users. A snapshot has the entries, and then all other state as *records*. Management requests
 * and most kinds of records are rare, so they use the specification's encoders and decoders.
 *
 * A key that expires has a *timer*. It is `starting` until a tick sets its deadline, and then `running`, when it is
 * stored as that deadline. `time.timersSet` counts all timers ever set, and so numbers them. A key that is held as a
 * lock has a queue of *waiters*, each with a timer. When the key is deleted, it gets the value of the first waiter.
 *
 * A store starts at `version` 1, which has only entries. An upgrade raises the version, and so enables more requests.
 */

import { crc32 } from 'node:zlib';
import { DEFAULT_LIMITS, REPLY_CACHE, type StoreLimits } from '../../../spec/apps/store.ts';
import {
  decodeManagement,
  decodeRecord,
  encodeManagementReply,
  LATEST_VERSION,
  MANAGEMENT,
  MAX_TTL,
  type ManagementReply,
  type ManagementRequest,
  markedRecord,
  type StoreRecord,
} from '../../../spec/apps/storeMessages.ts';
import { chunksChecksum, extendChecksum } from '../../apps/checksum.ts';
import {
  CHUNK_BYTES,
  defineServiceClass,
  ENTRY_BYTES,
  EntryMap,
  type KeyValuePair,
} from '../../apps/entryMap.ts';
import {
  type ByteString,
  bufferOf,
  bytesOf,
  isSameValue,
  type StoredValue,
} from '../../apps/fields.ts';
import type { IncomingMessage, OutgoingMessage } from '../../apps/messages.ts';
import type { Service, ServiceClass } from '../../apps/service.ts';
import type { Scratch } from '../../framework/durable.ts';
import { Limit, Probe, Tap } from '../../framework/probes.ts';
import { decodeChange } from './changeQueue.ts';
import {
  CHANGED_VALUE_BYTES,
  CHANGES_BYTES,
  RANGE_BYTES,
  RANGE_ENTRIES,
  StoreChanges,
} from './storeChanges.ts';
import { ReplyEstimator, workOf } from './storeCosts.ts';
import {
  type CONDITIONS,
  decodeRequest,
  encodeCached,
  isFailure,
  isReadOnly,
  MAX_KEY_BYTES,
  MAX_REPLIES_BYTES,
  MAX_VALUE_BYTES,
  type OPERATION_REPLIES,
  type OPERATIONS,
  type REQUESTS,
  type SentBatchedReply,
  type SentReply,
  sizeOfEntry,
  sizeOfReply,
  userHeaderBytes,
} from './storeMessages.ts';
import { type QueuedWaiter, StoreQueues, waiterBytes } from './storeQueues.ts';
import { type StoredTimer, StoreTime } from './storeTime.ts';
import { StoreUsers } from './storeUsers.ts';

const EXPIRED_AT_ONCE = new Limit(DEFAULT_LIMITS.expiredAtOnce, {
  name: 'expiredAtOnce',
  scope: 'storeReplies',
  small: [1],
  goal: 'a tick expires all the keys that it may',
});
const MAX_WAITERS = new Limit(DEFAULT_LIMITS.waiters, {
  name: 'waiters',
  scope: 'storeReplies',
  small: [0, 1],
  goal: 'a lock has all the waiters that it may have',
});

const defaultLimits = (): StoreLimits => ({
  keys: 100_000_000,
  keyBytes: MAX_KEY_BYTES,
  valueBytes: MAX_VALUE_BYTES,
  repliesBytes: MAX_REPLIES_BYTES,
  rangeEntries: RANGE_ENTRIES.value,
  rangeBytes: RANGE_BYTES.value,
  expiredAtOnce: EXPIRED_AT_ONCE.value,
  waiters: MAX_WAITERS.value,
  changesBytes: CHANGES_BYTES.value,
  changedValueBytes: CHANGED_VALUE_BYTES.value,
});

/** The checksums of this many timers take a fraction of a millisecond. */
const TIMERS_PER_STEP = 100;

const KEY_EXPIRES = new Probe('store', 'a key expires');

/** A write of version 1, which has no revision. */
export const UNNUMBERED_WRITE = new Tap<[key: ByteString, value: StoredValue | undefined]>(
  'unnumberedWrite',
);

type Operation = IncomingMessage<typeof OPERATIONS>;
type Request = IncomingMessage<typeof REQUESTS>;
type Reply = OutgoingMessage<typeof OPERATION_REPLIES>;

/** A key's value and timer before an operation of a transaction. */
type UndoEntry = readonly [
  key: ByteString,
  value: StoredValue | undefined,
  timer: StoredTimer | undefined,
];

const NOT_FOUND: Reply = { type: 'notFound' };
const STORED = { type: 'stored' } as const;
const INVALID = { type: 'invalid' } as const;

export class StoreStateMachine implements Service {
  /** The server reads these fields to keep time, serve watchers and admit users. Only requests modify them. */
  version = 1;
  /** The backup after whose restoration the revision was last raised, so that this happens only once. */
  bumpedFor = '';
  readonly users = new StoreUsers();
  readonly time = new StoreTime();
  readonly queues = new StoreQueues(this.time);
  readonly changes: StoreChanges;
  operationsExecuted = 0;
  readonly #limits: StoreLimits & Readonly<Record<keyof typeof DEFAULT_LIMITS, number>>;
  readonly #chunkBytes: number;
  /** The changes of a transaction that may still fail. */
  #uncommitted: (readonly [key: ByteString, value: StoredValue | undefined])[] | undefined;
  readonly #entries: EntryMap;
  readonly #estimator: ReplyEstimator;
  /** The keys with waiters that the current request has deleted. */
  readonly #freed = new Set<ByteString>();
  #lastRestoredTicket = 0;

  constructor(limits: StoreLimits, chunkBytes: number) {
    const allLimits = { ...DEFAULT_LIMITS, ...limits };
    this.#limits = allLimits;
    this.#chunkBytes = chunkBytes;
    this.changes = new StoreChanges(allLimits, chunkBytes);
    this.#entries = new EntryMap({ ...limits, keysAs: 'latin1', pieceBytes: chunkBytes });
    this.#estimator = new ReplyEstimator(this.#entries, this.changes, limits);
  }

  get usedBytes(): number {
    return this.#entries.bytes;
  }

  get requestsRefused(): number {
    return this.#entries.rejected;
  }

  get minCachedReplies(): number {
    return this.version < REPLY_CACHE.since ? 0 : REPLY_CACHE.clients;
  }

  serialize(): Uint8Array {
    const entries = this.#entries.serialize();
    if (this.version === 1) return entries;
    const timers = [...iterable(this.time.snapshot())].sort((a, b) => (a.key < b.key ? -1 : 1));
    return Buffer.concat([entries, ...this.#recordChunks(timers)]);
  }

  snapshot(): Iterator<Uint8Array> {
    const entries = this.#entries.snapshot();
    if (this.version === 1) return entries;
    const timers = this.time.snapshot();
    const records = this.#recordChunks(iterable(timers));
    return {
      next(scratch: Scratch) {
        const entry = entries.next(scratch);
        return entry.done ? records.next() : entry;
      },
      return() {
        entries.return?.();
        timers.return?.();
        return { done: true, value: undefined };
      },
    };
  }

  /** The order of timers in a snapshot depends on the replica's past, so their checksums are added up. */
  *checksumInSteps(): Generator<void, number> {
    const entries = this.#entries.snapshot();
    const timers = this.time.snapshot();
    const records = this.#recordChunks([]);
    let checksum = extendChecksum(yield* chunksChecksum(entries), yield* chunksChecksum(records));
    let count = 0;
    for (const timer of iterable(timers)) {
      checksum = (checksum + crc32(markedRecord(timer))) >>> 0;
      if (++count % TIMERS_PER_STEP === 0) yield;
    }
    return checksum;
  }

  /** Returns the records of the current state with the given timers, encoded lazily. */
  #recordChunks(timers: Iterable<StoreRecord>): Generator<Uint8Array> {
    const { version, bumpedFor } = this;
    const users = this.users.list();
    const { enrolled } = this.users;
    const { now, timersSet } = this.time;
    const { forgotten: revision } = this.changes;
    const changes = this.changes.snapshot();
    const waiters = this.queues.snapshot();
    function* records(): Generator<StoreRecord | Uint8Array> {
      yield { type: 'head', version, now, timersSet, revision, enrolled };
      yield* timers;
      yield* changes;
      for (const user of users) yield { type: 'user', user };
      if (bumpedFor !== '') yield { type: 'bumped', backup: bumpedFor };
      yield* waiters;
    }
    return toChunks(records(), this.#chunkBytes);
  }

  /** Returns the bytes to charge for the record, or `undefined` if it is invalid at this position. */
  #restoreRecord(record: StoreRecord): number | undefined {
    const { time, changes } = this;
    // The head must be the first record, and occur only once. The version is 1 until it has been read.
    if ((record.type === 'head') !== (this.version === 1)) return undefined;
    switch (record.type) {
      case 'head':
        if (record.version < 2 || record.version > LATEST_VERSION) return undefined;
        this.version = record.version;
        time.now = record.now;
        time.timersSet = record.timersSet;
        changes.startAt(record.revision);
        this.users.enrolled = record.enrolled;
        return 0;
      case 'change':
        if (record.change.revision !== changes.revision + 1) return undefined;
        changes.keep(record.change);
        return 0;
      case 'user':
        return this.#manage({ type: 'addUser', user: record.user }).type === 'stored'
          ? 0
          : undefined;
      case 'bumped':
        this.bumpedFor = record.backup;
        return 0;
      case 'waiter':
        return this.#restoreWaiter(record);
      default: {
        // A key's timer. Over the budget, its entry may not have been loaded, so it is only counted.
        const { key, ...timer } = record;
        if (this.#entries.isOverBudget) return timerBytes(key);
        if (this.#entries.get(key) === undefined || time.get(key) !== undefined) return undefined;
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
    const { queues } = this;
    const waiter = { key, value, ticket };
    if (this.#entries.isOverBudget) return waiterBytes(waiter);
    const isValid =
      this.#entries.get(key) !== undefined
      && queues.find(key, value) === undefined
      && queues.size < this.#limits.waiters
      && value.length <= this.#limits.valueBytes
      && ticket > this.#lastRestoredTicket
      && ticket <= this.time.timersSet
      && (timer.type === 'running' || timer.ttl <= MAX_TTL);
    if (!isValid) return undefined;
    this.#lastRestoredTicket = ticket;
    queues.put(waiter, timer.type === 'running' ? timer.deadline : timer);
    return waiterBytes(waiter);
  }

  /** Loads serialised entries and records. Throws if they are malformed. */
  *restoreInSteps(chunks: Iterable<Uint8Array>): Generator<void, this> {
    yield* this.#entries.restore(chunks, undefined, (bytes) => {
      if (this.version > 1 && this.changes.keepEncodedSet(bytes)) return 0;
      const change = decodeChange(bytes);
      if (change !== undefined) return this.#restoreRecord({ type: 'change', change });
      const record = decodeRecord(bytes.toString('latin1'), this.version);
      return record && this.#restoreRecord(record);
    });
    return this;
  }

  handleRequest(bytes: Uint8Array): Uint8Array {
    const reply = this.#handle(bytes);
    if (this.#freed.size > 0) this.#handOver();
    return reply;
  }

  #handle(bytes: Uint8Array): Uint8Array {
    const request = decodeRequest(bytes, this.version);
    return request ? encodeCached(this.#answer(request)) : this.#handleManagement(bytes, false);
  }

  #handleManagement(bytes: Uint8Array, isPart: boolean): Uint8Array {
    const management = decodeManagement(bufferOf(bytes).toString('latin1'), this.version);
    if (management === undefined || (isPart && MANAGEMENT[management.type].by === 'server'))
      return encodeCached(INVALID);
    return Buffer.from(encodeManagementReply(this.#manage(management)), 'latin1');
  }

  reads(bytes: Uint8Array): boolean {
    const request = decodeRequest(bytes);
    return request !== undefined && isReadOnly(request);
  }

  estimateReply(bytes: Uint8Array): number {
    return this.#estimator.estimate(bytes);
  }

  #manage(request: ManagementRequest): ManagementReply {
    if (request.type === 'upgrade') {
      if (request.version <= this.version || request.version > LATEST_VERSION) return INVALID;
      this.version = request.version;
      return STORED;
    }
    if (request.type === 'bumpRevision') {
      const { backup, revision } = request;
      if (backup === this.bumpedFor || revision <= this.changes.revision) return { type: 'stale' };
      this.bumpedFor = backup;
      this.changes.skipTo(revision);
      return STORED;
    }
    if (request.type !== 'tick') return this.users.manage(request);
    const { time, changes } = this;
    if (!time.tick(request)) return { type: 'stale' };
    for (let count = 0; count < this.#limits.expiredAtOnce; count++) {
      const key = time.due;
      if (key === undefined) break;
      KEY_EXPIRES.hit();
      EXPIRED_AT_ONCE.hitIf(count + 1 === this.#limits.expiredAtOnce);
      this.#delete(key);
      changes.keep({ type: 'expired', revision: changes.revision + 1, key });
    }
    for (let left = this.#limits.expiredAtOnce; left > 0; left--) {
      const waiter = this.queues.due;
      if (waiter === undefined) break;
      this.#dequeue(waiter);
    }
    return STORED;
  }

  #answer(request: Request): SentReply {
    switch (request.type) {
      case 'each':
        return this.#each(request, undefined);
      case 'as':
        if (request.request.type === 'each') return this.#each(request.request, request.user);
        return this.users.isAllowed(request.user, request.request)
          ? this.#answer(request.request)
          : { type: 'denied' };
      case 'status': {
        const keys = this.#entries.size;
        const expiring = this.time.size;
        return { type: 'status', revision: this.changes.revision, keys, expiring };
      }
      case 'changes':
        return this.changes.read(request.prefix, request.since);
      case 'range':
        return this.#range(request);
      case 'batch':
        return this.#batch(request);
      case 'transaction':
        return this.#transact(request);
      case 'enqueue':
        return this.#enqueue(request);
      case 'dequeue': {
        const waiter = this.queues.find(request.key, request.value);
        if (waiter === undefined) return NOT_FOUND;
        this.#dequeue(waiter);
        return { type: 'ticket', ticket: waiter.ticket };
      }
      case 'turn': {
        const { key, ticket } = request;
        if (this.queues.isWaiting(key, ticket)) return { type: 'ticket', ticket };
        const value = this.#entries.get(key) ?? '';
        return { type: 'holder', revision: this.changes.revision, value };
      }
      case 'set':
        // Reading the value that is overwritten would copy it.
        return this.#execute(request, undefined);
      default:
        return this.#execute(request, this.#entries.get(request.key));
    }
  }

  /** Handles the parts until their replies or their work exceed a limit; see `spec/apps/storeEach.ts`. */
  #each(each: Request & { type: 'each' }, user: ByteString | undefined): SentReply {
    const maxReplyBytes = Math.min(each.maxReplyBytes, this.#limits.repliesBytes);
    const mayManage = user === undefined && !each.readOnly;
    const headerBytes = user === undefined ? 0 : userHeaderBytes(user.length);
    const replies: (Uint8Array | (SentReply & { type: 'found' }))[] = [];
    let replyBytes = 0;
    let work = 0;
    for (const part of each.requests) {
      const request = decodePart(part, user, each.readOnly, this.version);
      let reply: (typeof replies)[number];
      if (request === undefined) {
        reply = mayManage ? this.#handleManagement(part, true) : encodeCached(INVALID);
        work += headerBytes + part.length + reply.length;
      } else {
        work += workOf(request, this.changes);
        const answer = this.#answer(request);
        if (answer.type === 'entries') work += answer.entries.length;
        reply = answer.type === 'found' ? answer : encodeCached(answer);
      }
      if (this.#freed.size > 0) this.#handOver();
      replies.push(reply);
      replyBytes += reply instanceof Uint8Array ? reply.length : sizeOfReply(reply);
      if (replyBytes > maxReplyBytes || work > this.#limits.eachWork) break;
    }
    return { type: 'replies', replies };
  }

  /** Adds or renews a waiter. Its *ticket* is the number of its first timer, so tickets are in order of arrival. */
  #enqueue({ key, value, ttl }: Request & { type: 'enqueue' }): SentReply {
    const { queues, time } = this;
    const { keyBytes, valueBytes, waiters } = this.#limits;
    if (key.length > keyBytes || value.length > valueBytes) return INVALID;
    if (ttl < 1 || ttl > MAX_TTL) return INVALID;
    const holder = this.#entries.get(key);
    if (holder === undefined || isSameValue(holder, value)) return NOT_FOUND;
    let waiter = queues.find(key, value);
    if (waiter === undefined) {
      waiter = { key, value, ticket: time.timersSet + 1 };
      if (MAX_WAITERS.hitIf(queues.size >= waiters) || !this.#entries.reserve(waiterBytes(waiter)))
        return { type: 'full' };
    }
    queues.put(waiter, time.next(ttl));
    return { type: 'ticket', ticket: waiter.ticket };
  }

  /** Removes a waiter, and returns its timer. */
  #dequeue(waiter: QueuedWaiter): StoredTimer {
    this.#entries.reserve(-waiterBytes(waiter));
    return this.queues.remove(waiter);
  }

  /** Hands each deleted key that is still missing to its first waiter. If the write fails, the next one is tried. */
  #handOver(): void {
    const { queues } = this;
    const firsts = [...this.#freed].flatMap((key) => queues.first(key) ?? []);
    this.#freed.clear();
    for (const { key } of firsts.sort((a, b) => a.ticket - b.ticket)) {
      while (this.#entries.get(key) === undefined) {
        const waiter = queues.first(key);
        if (waiter === undefined) break;
        const timer = this.#dequeue(waiter);
        if (this.#write(key, waiter.value, STORED) === STORED) this.#restoreTimer(key, timer);
      }
    }
  }

  /** `current` is the value of the operation's key, if any. `ttl` replies −1 for a key without a timer. */
  #execute(operation: Operation, current: StoredValue | undefined): Reply {
    const { key } = operation;
    this.operationsExecuted++;
    if (key.length > this.#limits.keyBytes) return INVALID;
    switch (operation.type) {
      case 'get':
        return current === undefined ? NOT_FOUND : { type: 'found', value: current };
      case 'set':
        return this.#overwrite(key, operation.value);
      case 'replace':
        return this.#write(key, operation.value, STORED);
      case 'delete':
        if (current === undefined) return { type: 'notDeleted' };
        this.#delete(key);
        this.#recordChange(key, undefined);
        return { type: 'deleted' };
      case 'length':
        return current === undefined ? NOT_FOUND : lengthReply(current.length);
      case 'append': {
        const length = (current?.length ?? 0) + operation.value.length;
        if (length > this.#limits.valueBytes) return INVALID;
        return this.#write(key, concat(current ?? '', operation.value), lengthReply(length));
      }
      case 'add': {
        const number = parseInt64(current ?? '0');
        if (number === undefined) return { type: 'notNumber' };
        const sum = number + operation.amount;
        if (sum !== BigInt.asIntN(64, sum)) return { type: 'overflow' };
        return this.#write(key, `${sum}`, { type: 'number', number: sum });
      }
      case 'expire':
        if (operation.ttl < 1 || operation.ttl > MAX_TTL) return INVALID;
        return current === undefined ? NOT_FOUND : this.#expire(key, operation.ttl);
      case 'persist':
        return { type: this.#persist(key) === undefined ? 'notDeleted' : 'deleted' };
      case 'ttl':
        return current === undefined ? NOT_FOUND : lengthReply(this.time.left(key) ?? -1);
    }
  }

  #expire(key: ByteString, ttl: number): Reply {
    const { time } = this;
    const fits = time.get(key) !== undefined || this.#entries.reserve(timerBytes(key));
    if (!fits) return { type: 'full' };
    time.set(key, time.next(ttl));
    return STORED;
  }

  /** Removes and returns a key's timer. */
  #persist(key: ByteString): StoredTimer | undefined {
    const timer = this.time.get(key);
    if (timer === undefined) return undefined;
    this.time.set(key, undefined);
    this.#entries.reserve(-timerBytes(key));
    return timer;
  }

  /** Reinstates a timer that was removed. It fits in the budget, because it did before. */
  #restoreTimer(key: ByteString, timer: StoredTimer | undefined): void {
    if (timer === undefined) return;
    this.#entries.reserve(timerBytes(key));
    this.time.set(key, timer);
  }

  /** Removes the key's timer first, so that the value can use its share of the budget. */
  #overwrite(key: ByteString, value: StoredValue): Reply {
    const timer = this.#persist(key);
    const reply = this.#write(key, value, STORED);
    if (reply !== STORED) this.#restoreTimer(key, timer);
    return reply;
  }

  /** Like `#put`, but also records the change. */
  #write(key: ByteString, value: StoredValue, success: Reply): Reply {
    const reply = this.#put(key, value, success);
    if (reply === success) this.#recordChange(key, value);
    return reply;
  }

  #recordChange(key: ByteString, value: StoredValue | undefined): void {
    if (this.#uncommitted !== undefined) this.#uncommitted.push([key, value]);
    else if (this.version > 1) this.changes.note(key, value);
    else UNNUMBERED_WRITE.emit(key, value);
  }

  /** Sets a key and returns `success`, unless the value is too long or the store is full. */
  #put(key: ByteString, value: StoredValue, success: Reply): Reply {
    if (value.length > this.#limits.valueBytes) return INVALID;
    return this.#entries.put(key, value) ? success : { type: 'full' };
  }

  #delete(key: ByteString): void {
    this.#persist(key);
    this.#entries.delete(key);
    if (this.queues.first(key) !== undefined) this.#freed.add(key);
  }

  /** Executes the requests if no watched key has changed. Once the replies exceed their limit, rejects the rest. */
  #batch({ watched, requests }: Request & { type: 'batch' }): SentReply {
    const holds = this.changes.areUnchanged(watched);
    let bytes = 0;
    const replies = (holds ? requests : []).map((request) => {
      const reply = bytes > this.#limits.repliesBytes ? INVALID : this.#answer(request);
      bytes += sizeOfReply(reply);
      return reply as SentBatchedReply;
    });
    return { type: 'batched', holds, replies };
  }

  /** Aborts if an operation fails or the replies exceed their limit. A first reply alone may exceed it. */
  #transact({ conditions, operations, otherwise }: Request & { type: 'transaction' }): SentReply {
    const holds = conditions.every((condition) => this.#isTrue(condition));
    const replies: Reply[] = [];
    const undoLog: UndoEntry[] = [];
    const changed: (readonly [ByteString, StoredValue | undefined])[] = [];
    const { timersSet } = this.time;
    let bytes = 0;
    this.#uncommitted = changed;
    for (const operation of holds ? operations : otherwise) {
      const current = this.#entries.get(operation.key);
      undoLog.push([operation.key, current, this.time.get(operation.key)]);
      let reply = this.#execute(operation, current);
      bytes += sizeOfReply(reply);
      if (bytes > this.#limits.repliesBytes && replies.length > 0) reply = INVALID;
      if (isFailure(reply.type)) {
        this.#undo(undoLog);
        this.time.timersSet = timersSet;
        this.#uncommitted = undefined;
        return { type: 'aborted', holds, index: replies.length, reply };
      }
      replies.push(reply);
    }
    this.#uncommitted = undefined;
    for (const [key, value] of changed) this.#recordChange(key, value);
    return { type: 'committed', holds, replies };
  }

  #isTrue(condition: IncomingMessage<typeof CONDITIONS>): boolean {
    const current = this.#entries.get(condition.key);
    if (condition.type === 'is') return isSameValue(current, condition.value);
    if (!('ttl' in condition)) return (current !== undefined) === (condition.type === 'exists');
    const isWithin = (this.time.left(condition.key) ?? Number.POSITIVE_INFINITY) < condition.ttl;
    return current !== undefined && isWithin === (condition.type === 'expiresWithin');
  }

  /** Restores previous values and timers in reverse order. They fit in the budget, because they did before. */
  #undo(undoLog: readonly UndoEntry[]): void {
    for (const [key, value, timer] of undoLog.toReversed()) {
      this.#persist(key);
      if (value === undefined) this.#delete(key);
      else this.#put(key, value, STORED);
      this.#restoreTimer(key, timer);
    }
  }

  #range({ from, to, limit, keysOnly }: Request & { type: 'range' }): SentReply {
    const { rangeEntries, rangeBytes } = this.#limits;
    const entries: KeyValuePair[] = [];
    let more = false;
    let bytes = 0;
    for (const key of this.#entries.keys(from)) {
      if (to !== '' && key >= to) break;
      const entry: KeyValuePair = [key, keysOnly ? '' : (this.#entries.get(key) as StoredValue)];
      const size = sizeOfEntry(entry);
      const isFull = entries.length > 0 && bytes + size > rangeBytes;
      if (isFull || entries.length >= Math.min(limit, rangeEntries)) {
        more = true;
        break;
      }
      entries.push(entry);
      bytes += size;
    }
    return { type: 'entries', more, entries };
  }
}

/** Returns a store service class with the given limits and snapshot chunk size. */
export const storeServiceWithLimits = (
  limits?: StoreLimits,
  chunkBytes?: number,
): ServiceClass<StoreStateMachine> =>
  defineServiceClass('Store', (stateBytes) => {
    const chosen = limits ?? defaultLimits();
    return new StoreStateMachine(
      stateBytes === undefined ? chosen : { ...chosen, stateBytes },
      chunkBytes ?? CHUNK_BYTES.value,
    );
  });

/**
 * The service class of the key-value store, `IronRSLStore`. Its client is {@link StoreClient}.
 * @example await defineServer(StoreService);
 */
export const StoreService: ServiceClass<StoreStateMachine> = storeServiceWithLimits();

/** Returns a part of an `each` as it would have come alone, or `undefined` if it is invalid or manages the store. */
function decodePart(
  part: Uint8Array,
  user: ByteString | undefined,
  readOnly: boolean,
  version: number,
): Request | undefined {
  const request = decodeRequest(part, version);
  if (request === undefined || request.type === 'each') return undefined;
  if (readOnly && !isReadOnly(request)) return undefined;
  if (request.type !== 'as') return user === undefined ? request : { type: 'as', user, request };
  return user === undefined && request.request.type !== 'each' ? request : undefined;
}

/** The bytes charged to the budget for a timer. */
const timerBytes = (key: ByteString): number => ENTRY_BYTES + key.length;

const iterable = <Item>(items: Iterator<Item>): Iterable<Item> => ({
  [Symbol.iterator]: () => items,
});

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

/** Concatenates into a flat string. A rope of many parts would use far more memory than its length. */
const concat = (value: StoredValue, more: StoredValue): ByteString =>
  Buffer.concat([bytesOf(value), bytesOf(more)]).toString('latin1');

/** Parses a signed 64-bit integer in canonical decimal form. */
function parseInt64(value: StoredValue): bigint | undefined {
  if (typeof value !== 'string' || value.length > 20 || !/^-?\d+$/.test(value)) return undefined;
  const number = BigInt.asIntN(64, BigInt(value));
  return `${number}` === value ? number : undefined;
}

const lengthReply = (length: number): Reply => ({ type: 'number', number: BigInt(length) });
