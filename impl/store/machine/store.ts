/**
 * # Store service
 *
 * Implements `spec/apps/store.ts`. Requests are handled sequentially, so each must be quick: a transaction has a
 * limited number of operations, and ranges are paginated.
 *
 * This file dispatches the requests. `#answer` executes those of clients, with `storeOperations.ts` and `storeLocks.ts`.
 * `#manage` executes *management* requests: clock ticks, upgrades, revision bumps and those about users. They are rare,
 * so they use the specification's encoders and decoders. `keyspace.ts` holds the data, and `storeSnapshot.ts` saves it.
 *
 * A store starts at `version` 1, which has only entries. An upgrade raises the version, and so enables more requests.
 */

import { REPLY_CACHE } from '../../../spec/apps/store.ts';
import {
  decodeManagement,
  encodeManagementReply,
  LATEST_VERSION,
  MANAGEMENT,
  type ManagementReply,
  type ManagementRequest,
} from '../../../spec/apps/storeMessages.ts';
import { REVISIONS_VERSION } from '../../../spec/apps/storeRevisions.ts';
import { DEFAULT_LIMITS, type StoreLimits } from '../../../spec/apps/storeState.ts';
import { CHUNK_BYTES, defineServiceClass, EntryMap } from '../../apps/entryMap.ts';
import { type ByteString, bufferOf } from '../../apps/fields.ts';
import type { IncomingMessage } from '../../apps/messages.ts';
import type { Service, ServiceClass } from '../../apps/service.ts';
import { Limit, Probe } from '../../framework/probes.ts';
import type { RepeatFinder } from '../../framework/repeats.ts';
import { INVALID, Keyspace, NOT_FOUND, STORED } from './keyspace.ts';
import {
  CHANGED_VALUE_BYTES,
  CHANGES_BYTES,
  RANGE_BYTES,
  RANGE_ENTRIES,
  StoreChanges,
} from './storeChanges.ts';
import { ReplyEstimator, workOf } from './storeCosts.ts';
import { dequeue, enqueue, handOver, MAX_WAITERS } from './storeLocks.ts';
import {
  decodeRequest,
  encodeCached,
  isReadOnly,
  MAX_KEY_BYTES,
  MAX_REPLIES_BYTES,
  MAX_VALUE_BYTES,
  type REQUESTS,
  type SentBatchedReply,
  type SentReply,
  sizeOfReply,
  userHeaderBytes,
} from './storeMessages.ts';
import { execute, range, transact } from './storeOperations.ts';
import type { StoreQueues } from './storeQueues.ts';
import { repeatFinder } from './storeRepeats.ts';
import { checksumInSteps, SnapshotLoader, serialize, snapshot } from './storeSnapshot.ts';
import type { StoreTime } from './storeTime.ts';
import { StoreUsers } from './storeUsers.ts';

const EXPIRED_AT_ONCE = new Limit(DEFAULT_LIMITS.expiredAtOnce, {
  name: 'expiredAtOnce',
  scope: 'storeReplies',
  small: [1],
  goal: 'a tick expires all the keys that it may',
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

const KEY_EXPIRES = new Probe('store', 'a key expires');

type Request = IncomingMessage<typeof REQUESTS>;
type Watched = (Request & { type: 'batch' })['watched'][number];

export class StoreStateMachine implements Service {
  /** The server reads these fields to keep time, serve watchers and admit users. Only requests modify them. */
  version = 1;
  /** The backup or import for which the revision was last raised, so that this happens only once. */
  bumpedFor = '';
  readonly users = new StoreUsers();
  readonly time: StoreTime;
  readonly queues: StoreQueues;
  readonly changes: StoreChanges;
  readonly #keyspace: Keyspace;
  readonly #estimator: ReplyEstimator;

  constructor(limits: StoreLimits, chunkBytes: number) {
    const allLimits = { ...DEFAULT_LIMITS, ...limits };
    const entries = new EntryMap({ keysAs: 'latin1', chunkBytes, ...limits });
    this.changes = new StoreChanges(allLimits, chunkBytes);
    this.#keyspace = new Keyspace(this, entries, allLimits);
    this.time = this.#keyspace.time;
    this.queues = this.#keyspace.queues;
    this.#estimator = new ReplyEstimator(entries, this.changes, limits);
  }

  get operationsExecuted(): number {
    return this.#keyspace.operationsExecuted;
  }

  get usedBytes(): number {
    return this.#keyspace.entries.bytes;
  }

  get requestsRefused(): number {
    return this.#keyspace.entries.rejected;
  }

  get minCachedReplies(): number {
    return this.version < REPLY_CACHE.since ? 0 : REPLY_CACHE.clients;
  }

  serialize(): Uint8Array {
    return serialize(this, this.#keyspace);
  }

  snapshot(): Iterator<Uint8Array> {
    return snapshot(this, this.#keyspace);
  }

  repeatFinder(): RepeatFinder {
    return repeatFinder(this.changes.snapshot());
  }

  checksumInSteps(): Generator<void, number> {
    return checksumInSteps(this, this.#keyspace);
  }

  /** Loads serialised entries and records. Throws if they are malformed. */
  *restoreInSteps(chunks: Iterable<Uint8Array>): Generator<void, this> {
    yield* new SnapshotLoader(this, this.#keyspace).load(chunks);
    return this;
  }

  handleRequest(bytes: Uint8Array): Uint8Array {
    this.#keyspace.committed = this.changes.revision;
    const reply = this.#handle(bytes);
    handOver(this.#keyspace);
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
    const keyspace = this.#keyspace;
    if (request.type === 'upgrade') {
      if (request.version <= this.version || request.version > LATEST_VERSION) return INVALID;
      if (!keyspace.hasRevisions && request.version >= REVISIONS_VERSION)
        keyspace.baseRevision = this.changes.revision;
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
    const { time } = this;
    if (request.type === 'expireOverdue') {
      for (const key of request.keys) if (time.isOverdue(key)) keyspace.delete(key, 'expired');
      return STORED;
    }
    if (request.type !== 'tick' && request.type !== 'wallTick') return this.users.manage(request);
    const { expiredAtOnce } = keyspace.limits;
    if (!time.tick(request)) return { type: 'stale' };
    for (let count = 0; count < expiredAtOnce; count++) {
      const key = time.dueAfter(request);
      if (key === undefined) break;
      KEY_EXPIRES.hit();
      EXPIRED_AT_ONCE.hitIf(count + 1 === expiredAtOnce);
      keyspace.delete(key, 'expired');
    }
    for (let left = expiredAtOnce; left > 0; left--) {
      const waiter = this.queues.due;
      if (waiter === undefined) break;
      dequeue(keyspace, waiter);
    }
    return STORED;
  }

  #answer(request: Request): SentReply {
    const keyspace = this.#keyspace;
    switch (request.type) {
      case 'each':
        return this.#each(request, undefined);
      case 'as':
        if (request.request.type === 'each') return this.#each(request.request, request.user);
        return this.users.isAllowed(request.user, request.request)
          ? this.#answer(request.request)
          : { type: 'denied' };
      case 'status': {
        const keys = keyspace.entries.size;
        const expiring = this.time.size;
        return { type: 'status', revision: this.changes.revision, keys, expiring };
      }
      case 'changes':
        return this.changes.read(request);
      case 'commits':
        return this.changes.readCommits(request, keyspace.baseRevision);
      case 'range':
      case 'readRange':
        return range(keyspace, request);
      case 'batch':
        return this.#batch(request);
      case 'transaction':
        return transact(keyspace, request);
      case 'enqueue':
        return enqueue(keyspace, request);
      case 'dequeue': {
        const waiter = this.queues.find(request.key, request.value);
        if (waiter === undefined) return NOT_FOUND;
        dequeue(keyspace, waiter);
        return { type: 'ticket', ticket: waiter.ticket };
      }
      case 'turn': {
        const { key, ticket } = request;
        if (this.queues.isWaiting(key, ticket)) return { type: 'ticket', ticket };
        const value = keyspace.entries.get(key) ?? '';
        return { type: 'holder', revision: this.changes.revision, value };
      }
      default:
        return execute(keyspace, request);
    }
  }

  /** Handles the parts until their replies or their work exceed a limit; see `spec/apps/storeEach.ts`. */
  #each(each: Request & { type: 'each' }, user: ByteString | undefined): SentReply {
    const keyspace = this.#keyspace;
    const { repliesBytes, eachWork } = keyspace.limits;
    const maxReplyBytes = Math.min(each.maxReplyBytes, repliesBytes);
    const mayManage = user === undefined && !each.readOnly;
    const headerBytes = user === undefined ? 0 : userHeaderBytes(user.length);
    const replies: (Uint8Array | (SentReply & { type: 'found' }))[] = [];
    let replyBytes = 0;
    let work = 0;
    for (const part of each.requests) {
      keyspace.committed = this.changes.revision;
      const request = decodePart(part, user, each.readOnly, this.version);
      let reply: (typeof replies)[number];
      if (request === undefined) {
        reply = mayManage ? this.#handleManagement(part, true) : encodeCached(INVALID);
        work += headerBytes + part.length + reply.length;
      } else {
        work += workOf(request, this.changes);
        const answer = this.#answer(request);
        if (answer.type === 'entries' || answer.type === 'readEntries')
          work += answer.entries.length;
        reply = answer.type === 'found' ? answer : encodeCached(answer);
      }
      handOver(keyspace);
      if (keyspace.hasRevisions) work += this.changes.revision - keyspace.committed;
      replies.push(reply);
      replyBytes += reply instanceof Uint8Array ? reply.length : sizeOfReply(reply);
      if (replyBytes > maxReplyBytes || work > eachWork) break;
    }
    return { type: 'replies', replies };
  }

  /** Executes the requests if no watched key has changed. Once the replies exceed their limit, rejects the rest. */
  #batch({ watched, requests }: Request & { type: 'batch' }): SentReply {
    const { repliesBytes } = this.#keyspace.limits;
    const holds =
      watched.every((each) => each.type === 'unchanged' || this.#isUntouched(each))
      && this.changes.areUnchanged(watched.filter((each) => each.type === 'unchanged'));
    let bytes = 0;
    const replies = (holds ? requests : []).map((request) => {
      const reply = bytes > repliesBytes ? INVALID : this.#answer(request);
      bytes += sizeOfReply(reply);
      return reply as SentBatchedReply;
    });
    return { type: 'batched', holds, replies };
  }

  #isUntouched({ key, revision, timerChanges }: Watched & { type: 'untouched' }): boolean {
    const stamp = this.#keyspace.stampOf(key);
    return stamp?.revision === revision && stamp.timerChanges === timerChanges;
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
