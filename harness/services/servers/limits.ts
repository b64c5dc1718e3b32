/**
 * # Budgets and thresholds that are small in some behaviours
 *
 * A behaviour has a few hundred requests, which reach no limit of a real server. So a scenario lowers some limits. The
 * operator passes those that are options, and `instrumentation.ts` replaces those that are constants.
 */
import type { Random } from '../../simulation/random.ts';
import type { ServiceDeployment } from './deployments.ts';

/** The lowered limits of a behaviour, by their names in `LIMITS`. */
export type SmallLimits = Readonly<Record<string, number>>;

export interface Limit {
  /** The coverage goal: what happens when the limit is reached. */
  readonly goal: string;
  /** The module that applies the limit, relative to `impl`. */
  readonly module: string;
  /** A constant, a field of one, or an `option=`. */
  readonly constant: string;
  readonly values: readonly number[];
  /** Code of `module` that ends with a variable. The limit is reached if `condition` holds there. */
  readonly code: string;
  /** By default, `code` itself. */
  readonly condition?: string;
  /** The module with the constant, if it is another one. */
  readonly declaredIn?: string;
}

const limit = (
  goal: string,
  location: `${string} ${string}`,
  values: readonly number[],
  code: string,
  rest: Pick<Limit, 'condition' | 'declaredIn'> = {},
): Limit => {
  const [module = '', constant = ''] = location.split(' ');
  return { goal, module, constant, values, code, ...rest };
};

const IN_TRANSPORT = { declaredIn: 'network/transportLimits' };
const IN_SPEC = { declaredIn: '../spec/apps/store' };
const IN_STORE = { declaredIn: 'apps/store' };

// biome-ignore format: a table
export const STORAGE = {
  longLogBytes: limit('a long log is replaced by a snapshot',
    'storage/durableStore longLogBytes', [200, 2_000, 8_000], 'this.#bytesBefore + this.#current.bytes >= this.#snapshotThresholdBytes'),
  logs: limit('the logs of many starts are replaced by a snapshot',
    'storage/durableStore MAX_LOGS', [2, 3], 'this.#manifest.logs.length > MAX_LOGS'),
  flushBytes: limit('a snapshot is flushed in parts',
    'storage/durableStore FLUSH_BYTES', [20, 20, 500], 'this.#unflushed < FLUSH_BYTES', { condition: 'this.#unflushed >= FLUSH_BYTES' }),
  snapshotWriteBytes: limit('a snapshot is written between steps',
    'storage/durableStore SNAPSHOT_WRITE_BYTES', [20, 100, 1_000], 'this.bytes < end', { condition: 'this.bytes >= end && !this.#isWritten', declaredIn: 'storage/durableNetwork' }),
  readBytes: limit('an entry is longer than one read of its file',
    'storage/entries WINDOW_BYTES', [16, 300], 'Math.max(length, WINDOW_BYTES', { condition: 'length > WINDOW_BYTES' }),
  preallocationBytes: limit('a log grows by its largest step',
    'storage/nodeDisk MAX_PREALLOCATION_BYTES', [64, 1_024], 'Math.min(end, MAX_PREALLOCATION_BYTES', { condition: 'end > MAX_PREALLOCATION_BYTES' }),
};

// biome-ignore format: a table
const NETWORK = {
  heldPackets: limit('the write-ahead queue is full',
    'storage/writeAhead MAX_HELD', [1, 3], 'this.#held.length >= MAX_HELD'),
  longRecordBytes: limit('a record is written in parts',
    'storage/writeAhead LONG_BYTES', [400, 2_000], 'length < this.#longBytes', { condition: 'length >= this.#longBytes' }),
  packetsPerTurn: limit('a host leaves packets for its next turn',
    'framework/hostRunner MAX_PACKETS', [1, 3], 'count < MAX_PACKETS', { condition: 'count >= MAX_PACKETS && this.#network.waiting > 0' }),
  pooledBytes: limit('a message is too long for the pool',
    'framework/allocate MAX_POOLED_BYTES', [100], 'length > MAX_POOLED_BYTES'),
  copiedBytes: limit('a payload is sent without a copy',
    'network/frame MAX_COPIED_BYTES', [40, 500], 'payload.length > MAX_COPIED_BYTES'),
  frameBatchBytes: limit('frames are sent in several buffers',
    'network/frame BATCH_BYTES', [50, 500], 'size < BATCH_BYTES', { condition: 'size >= BATCH_BYTES' }),
  sliceBytes: limit('a socket is written in slices',
    'network/socketWriter MIN_SLICE_BYTES', [200, 1_000], 'size > MIN_SLICE_BYTES'),
  slabBytes: limit('the pool of messages needs another slab',
    'framework/allocate SLAB_BYTES', [16_384], 'used + length > SLAB_BYTES'),
  framesPerTurn: limit('an inbox gets a short turn',
    'network/inboxes FRAMES_PER_TURN', [1, 2], '= FRAMES_PER_TURN', { condition: 'true' }),
  inboxBytes: limit('an inbox is full',
    'network/inboxes inboxBytes', [100, 1_000], 'inbox.cost >= maxBytes', IN_TRANSPORT),
  highWaterMark: limit('the outbox of a client library is full',
    'client/serverLink HIGH_WATER_MARK', [100, 1_000], 'backlog < HIGH_WATER_MARK', { condition: 'this.#outboxBytes + connection.writer.backlog >= HIGH_WATER_MARK' }),
  respInFlight: limit('a Redis client has too many commands in flight',
    'resp/connection MAX_IN_FLIGHT', [1, 2], 'inFlight >= MAX_IN_FLIGHT'),
  respInFlightBytes: limit('a Redis client has too many bytes in flight',
    'resp/connection MAX_IN_FLIGHT_BYTES', [300], 'this.#inFlightBytes >= MAX_IN_FLIGHT_BYTES'),
  respExpectedBytes: limit('a Redis client expects too many bytes',
    'resp/connection MAX_EXPECTED_BYTES', [16, 160], 'inFlight * this.#replyBytes >= MAX_EXPECTED_BYTES'),
  respFlushBytes: limit('Redis replies are sent in parts',
    'resp/replies FLUSH_BYTES', [4, 40], 'this.#text.length >= FLUSH_BYTES'),
  respCopiedBytes: limit('a Redis value is sent without a copy',
    'resp/replies MAX_COPY_BYTES', [2, 100], 'bytes.length < MAX_COPY_BYTES', { condition: 'bytes.length >= MAX_COPY_BYTES' }),
};

// biome-ignore format: a table
const REPLICA = {
  longBytes: limit('a long message is sent in chunks',
    'framework/allocate LONG_BYTES', [600, 2_000], 'length >= LONG_BYTES'),
  chunkBytes: limit('a long message has several chunks',
    'network/longMessage FRAME_PAYLOAD_BYTES', [300, 1_000], 'this.#offset + FRAME_PAYLOAD_BYTES', { condition: 'this.#offset > 0' }),
  confirmBytes: limit('a part of a long message is confirmed',
    'network/longMessage CONFIRM_INTERVAL_BYTES', [200], '< CONFIRM_INTERVAL_BYTES', { condition: 'this.#offset - this.#confirmedOffset >= CONFIRM_INTERVAL_BYTES' }),
  outboxBytes: limit('the outbox for a server is full',
    'network/peer outboxBytes', [3_000, 10_000], 'this.queued >= this.#limit', { ...IN_TRANSPORT, condition: 'this.queued >= this.#limit && this.#limit === this.#context.limits.outboxBytes' }),
  clientOutboxBytes: limit('a relay holds back a client',
    'network/relay clientOutboxBytes', [300, 2_000], 'outbox.cost + leader.queued >= limits.clientOutboxBytes', IN_TRANSPORT),
  relayFrameBytes: limit('a relay frame is full',
    'network/relay FRAME_BYTES', [100, 500], 'cost >= FRAME_BYTES'),
  delayedBytes: limit('too many bytes wait to delay a write',
    'network/transport MAX_DELAYED_BYTES', [100], 'peer.queued < MAX_DELAYED_BYTES', { condition: 'peer.queued >= MAX_DELAYED_BYTES' }),
  transferFrameBytes: limit('a state is transferred in several frames',
    'framework/chunkedTransfer FRAME_PAYLOAD_BYTES', [100, 1_000], 'next.length > freeBytes'),
  earlyVoteBytes: limit('too many votes wait for their proposals',
    'rsl/earlyVotes MAX_BYTES', [100, 500], 'this.#bytes <= this.#maxBytes', { condition: 'this.#bytes > this.#maxBytes' }),
  storeBytes: limit('a value does not fit into the store',
    'rsl/executor storebytes=', [20_000], 'app.requestsRefused !== rejectedBefore'),
  batch: limit('a batch has all the requests that it may have',
    'rsl/requestQueue batch=', [1, 2], 'this.#batchSize < this.#maxSize', { condition: 'this.#batchSize >= this.#maxSize' }),
  batchBytes: limit('a batch has all the bytes that it may have',
    'rsl/requestQueue batchbytes=', [30, 500], 'bytes > this.#maxBytes'),
  cachedBytes: limit('a cached reply is reduced to its length',
    'rsl/replyCache cachedbytes=', [40, 400], 'this.#bytes <= maxBytes', { condition: 'this.#bytes > maxBytes' }),
  catchUpBytes: limit('the catch-up log drops an operation that a replica lacks',
    'rsl/catchUp catchupbytes=', [0, 2_000], 'oldest.operation >= needed', { condition: 'oldest.operation >= needed && this.#bytes > this.#parameters.maxCatchUpBytes' }),
  logBytes: limit('a leader waits because its log is full',
    'rsl/proposer MAX_LOG_BYTES', [3_000, 10_000], 'acceptor.voteBytes + proposer.proposedBytes > MAX_LOG_BYTES'),
  shortLogBytes: limit('a log is truncated early because of its size',
    'rsl/replica SHORT_LOG_BYTES', [100, 1_000], 'voteBytes > SHORT_LOG_BYTES'),
  load: limit('a replica holds back all clients',
    'rsl/pendingRequests MAX_LOAD', [2_000, 6_000], 'this.#total > MAX_LOAD'),
  clientLoad: limit('a replica holds back one client',
    'rsl/pendingRequests requests', [2, 4], 'load.requests >= MAX_CLIENT_LOAD.requests'),
  renewal: limit('a replica copies its maps',
    'rsl/executor RENEWAL_OPERATIONS', [1, 5], '% RENEWAL_OPERATIONS', { condition: 'e.operationsComplete >= RENEWAL_OPERATIONS' }),
  compaction: limit('the queue of requests is compacted',
    'rsl/requestQueue COMPACTION_THRESHOLD', [0], 'this.#head > this.length'),
  replyChunkBytes: limit('a snapshot has several chunks of replies',
    'rsl/snapshot CHUNK_BYTES', [20], 'inGroups(replies, CHUNK_BYTES', { condition: 'replies.length > 1' }),
  entryChunkBytes: limit('a snapshot has several chunks of entries',
    'apps/entryMap CHUNK_BYTES', [1, 200], 'bytes < pieceBytes', { condition: 'bytes >= pieceBytes' }),
  mapPartSize: limit('a map has several parts',
    'apps/snapshotMap MAX_PART_SIZE', [2, 5], 'part.size < this.#maxPartSize', { condition: 'part.size >= this.#maxPartSize' }),
  movesPerWrite: limit('the layers of a map are merged by several writes',
    'apps/snapshotMap MOVES_PER_WRITE', [1], 'count < MOVES_PER_WRITE', { condition: 'count >= MOVES_PER_WRITE' }),
  inFlight: limit('a client library has too many requests in flight',
    'rsl/client/requestWindow inFlight', [1, 2], 'count >= this.#limits.inFlight', { declaredIn: 'rsl/client/client' }),
  respLibraryInFlight: limit('a server has too many requests of Redis clients in flight',
    'rsl/client/requestWindow MAX_IN_FLIGHT', [1, 2], 'count = this.#inFlight', { declaredIn: 'resp/serveRedisClients', condition: 'this.#inFlight >= this.#limits.inFlight && process.argv.some((arg) => arg.startsWith("resp="))' }),
  inFlightBytes: limit('a client library has too many bytes in flight',
    'rsl/client/requestWindow inFlightBytes', [50, 500], 'bytes > this.#limits.inFlightBytes', { declaredIn: 'rsl/client/client' }),
  longRequestBytes: limit('a client library sends a long request',
    'rsl/client/session LONG_MESSAGE_BYTES', [200], 'request.message.length > LONG_MESSAGE_BYTES'),
};

/** These determine replies, so the checkers need them too. They have the names of `StoreLimits`. */
// biome-ignore format: a table
const STORE_STATE = {
  changesBytes: limit('the store forgets a change',
    'apps/storeChanges changesBytes', [400, 1_500, 4_000], 'this.#bytes > this.#limits.changesBytes', IN_SPEC),
  changedValueBytes: limit('a change omits a long value',
    'apps/storeChanges changedValueBytes', [200, 600], 'value.length > this.#limits.changedValueBytes', IN_SPEC),
  expiredAtOnce: limit('a tick expires all the keys that it may',
    'apps/store expiredAtOnce', [1], 'count < this.#limits.expiredAtOnce', { ...IN_SPEC, condition: 'count >= this.#limits.expiredAtOnce' }),
  waiters: limit('a lock has all the waiters that it may have',
    'apps/store waiters', [0, 1], 'queues.size >= waiters', IN_SPEC),
  rangeEntries: limit('a page of changes has all the entries that it may have',
    'apps/storeChanges rangeEntries', [1, 3], 'changes.length >= rangeEntries', IN_STORE),
  rangeBytes: limit('a page of changes has all the bytes that it may have',
    'apps/storeChanges rangeBytes', [20, 300], 'bytes > rangeBytes', IN_STORE),
};

// biome-ignore format: a table
const STORE = {
  blockSize: limit('a block of ordered keys is split',
    'apps/orderedKeys MAX_BLOCK_SIZE', [2, 4], 'block.length <= maxBlockSize', { condition: 'block.length > maxBlockSize' }),
  keysPerStep: limit('keys are indexed in several steps',
    'apps/store KEYS_PER_STEP', [2], '% KEYS_PER_STEP', { condition: 'added > KEYS_PER_STEP' }),
  forgottenKeyBytes: limit('the key of a forgotten change is truncated',
    'apps/storeChanges MAX_FORGOTTEN_KEY_BYTES', [1, 2], 'keyLength, MAX_FORGOTTEN_KEY_BYTES', { condition: 'keyLength > MAX_FORGOTTEN_KEY_BYTES' }),
  polls: limit('a server holds all the polls that it may',
    'store/watchers total', [1, 3], 'this.#count < LIMITS.total', { condition: 'this.#count >= LIMITS.total' }),
  streamLength: limit('a stream of changes has all the replies that it may have',
    'store/watchers STREAM_LENGTH', [2, 4], 'poll.id < poll.lastId', { declaredIn: 'rsl/pollFrames', condition: 'poll.id % STREAM_LENGTH === STREAM_LENGTH - 1' }),
  streamedBytes: limit('a long reply ends a stream of changes',
    'store/watchers streamedBytes', [50], 'bytes.length <= LIMITS.streamedBytes', { condition: 'bytes.length > LIMITS.streamedBytes' }),
  pollTurnMs: limit('polls are answered in several turns',
    'store/watchers turnMs', [0], '>= LIMITS.turnMs', { condition: 'true' }),
  groupOperations: limit('a group of Redis commands is full',
    'resp/storeConnection MAX_GROUP_OPERATIONS', [1, 2], ': MAX_GROUP_OPERATIONS', { condition: 'waiting.length > MAX_GROUP_OPERATIONS' }),
  mergedOperations: limit('a Redis command has too many operations to be merged',
    'resp/storeConnection MAX_MERGED_OPERATIONS', [0, 1], '<= MAX_MERGED_OPERATIONS', { condition: 'operations.length > MAX_MERGED_OPERATIONS' }),
  mergedValueBytes: limit('a Redis command is too long to be merged',
    'resp/storeConnection MAX_MERGED_VALUE_BYTES', [2, 100], '<= MAX_MERGED_VALUE_BYTES', { condition: 'operation.value.length > MAX_MERGED_VALUE_BYTES' }),
};

/** These reject commands, disconnect clients or end a wait. Only the model of `sessions` knows when that is allowed. */
// biome-ignore format: a table
export const SESSION_LIMITS = {
  backlog: limit('a slow subscriber is disconnected',
    'resp/connection MAX_BACKLOG', [600, 100_000], 'this.#inFlightBytes + this.#socket.writableLength > MAX_BACKLOG'),
  unsentBytes: limit('a Redis client has too many unread replies',
    'resp/connection MAX_UNSENT_BYTES', [1_000], 'this.#socket.writableLength > MAX_UNSENT_BYTES'),
  respHeldBytes: limit('the Redis client with the largest buffers is disconnected',
    'resp/respServer heldBytes', [30_000, 700_000], 'this.#bufferedBytes > this.maxBufferedBytes'),
  transactionBytes: limit('a Redis transaction is too large',
    'resp/session MAX_TRANSACTION_BYTES', [300, 900, 1_500], 'this.bytes + cost > MAX_TRANSACTION_BYTES'),
  subscriptionBytes: limit('a Redis client has too many subscriptions',
    'resp/subscriptions MAX_BYTES', [3_000, 6_000], '<= MAX_BYTES', { condition: 'this.bytes + costOf(kind, names[0]) > MAX_BYTES' }),
  listedKeys: limit('KEYS reads too many keys',
    'resp/listing MAX_KEYS', [0, 1, 3], 'count > MAX_KEYS'),
  listedKeyBytes: limit('KEYS reads too many bytes',
    'resp/listing MAX_KEY_BYTES', [3, 8], 'bytes > MAX_KEY_BYTES'),
  cursorBytes: limit('a server forgets the cursor of a scan',
    'resp/scanCursors MAX_COST', [100, 200, 300], 'this.#cost <= this.#maxCost', { condition: 'this.#cost > this.#maxCost' }),
  logins: limit('too many logins are pending',
    'resp/logins MAX_PENDING', [3], 'this.#pending >= MAX_PENDING'),
  slowRequests: limit('the commands of a connection are merged again after an abort',
    'resp/storeConnection SLOW_REQUESTS', [1, 3], '? SLOW_REQUESTS', { condition: 'true' }),
  clientPolls: limit('a server holds all the polls that one client may have',
    'store/watchers perClient', [1], 'count < LIMITS.perClient', { condition: 'count >= LIMITS.perClient' }),
  pollBytes: limit('a poll is too long to be held',
    'store/watchers bytes', [18], 'message.length <= LIMITS.bytes', { condition: 'message.length > LIMITS.bytes' }),
  excessPollBytes: limit('a server queues no more polls beyond its limits',
    'store/watchers excessBytes', [1, 300], '<= LIMITS.excessBytes', { condition: 'this.#excessBytes + excessBytes > LIMITS.excessBytes' }),
  pollMs: limit('a poll times out',
    'store/watchers POLL_MS', [200, 400], 'deadline <= now', { declaredIn: 'rsl/pollFrames' }),
  requestMs: limit('the request of a Redis command times out',
    'rsl/client/session timeout', [150], "if (reason", { declaredIn: 'rsl/client/client', condition: "reason === 'timeout'" }),
  catchUpMs: limit('a server gives up waiting for the keys of forgotten changes',
    'resp/serveRedisClients CATCH_UP_MS', [0, 50], 'waited < CATCH_UP_MS', { condition: 'waited >= CATCH_UP_MS' }),
};

// biome-ignore format: a table
const HASH_TABLE = {
  tableBlockSize: limit('a block of the table is split',
    'sht/table BLOCK_CAPACITY', [4], 'block.values.length < BLOCK_CAPACITY', { condition: 'block.values.length >= BLOCK_CAPACITY' }),
  delegationBytes: limit('a move is cut off by its bytes',
    'sht/table delegationbytes=', [1, 300], 'bytes > maxBytes'),
  delegations: limit('a move waits for an acknowledgement',
    'sht/moving underway=', [1], 'inFlight < maxDelegationsUnderWay', { condition: 'inFlight >= maxDelegationsUnderWay' }),
  tableChunkBytes: limit('a snapshot has a chunk for each peer',
    'sht/snapshot CHUNK_BYTES', [1], 'inGroups(peers, CHUNK_BYTES', { condition: 'true' }),
};

export const LIMITS: Readonly<Record<string, Limit>> = {
  ...STORAGE,
  ...NETWORK,
  ...REPLICA,
  ...STORE_STATE,
  ...STORE,
  ...SESSION_LIMITS,
  ...HASH_TABLE,
};

const BY_TYPE: Readonly<Record<string, typeof LIMITS>> = {
  IronRSLKV: { ...NETWORK, ...REPLICA },
  IronRSLStore: { ...NETWORK, ...REPLICA, ...STORE_STATE, ...STORE },
  IronSHT: { ...NETWORK, ...HASH_TABLE },
};

/** The limits that a scenario may lower. An earlier release keeps its own, so only those of the disk may differ then. */
export const limitsOf = (
  { type }: ServiceDeployment,
  earlier: string | undefined,
): typeof LIMITS => ({
  ...STORAGE,
  ...(earlier === undefined && BY_TYPE[type]),
});

/** Other limits take effect only when these are reached. */
const PREREQUISITES = ['longLogBytes', 'snapshotWriteBytes', 'longBytes', 'changesBytes'];

/** Lowers a random subset, because one small limit may keep another from being reached. */
export function randomLimits(
  random: Random,
  limits: typeof LIMITS,
  share = random.pick([0.3, 0.6]),
): SmallLimits {
  return Object.fromEntries(
    Object.entries(limits)
      .filter(([name]) => random.happens(PREREQUISITES.includes(name) ? 0.75 : share))
      .map(([name, { values }]) => [name, random.pick(values)]),
  );
}

/** These are seldom reached, even when they are small. */
const SELDOM_REACHED =
  /^(?:merged|forgottenKey|respInFlight|clientOutbox|relayFrame|confirm|chunk|transferFrame|waiters|expiredAtOnce)/;

/** A server campaign has few behaviours in which to reach each limit. */
export function randomServerLimits(random: Random, limits: typeof LIMITS): SmallLimits {
  const seldom = Object.entries(limits).filter(([name]) => SELDOM_REACHED.test(name));
  return {
    ...randomLimits(random, limits, random.pick([0.3, 0.7])),
    ...randomLimits(random, Object.fromEntries(seldom), 0.5),
  };
}

/** Tries to do without all small limits, then without each of some parts of them. `stillFails` runs a behaviour. */
export function shrinkLimits(
  small: SmallLimits,
  stillFails: (fewer: SmallLimits) => boolean,
  partCounts = [1, 4],
): void {
  let kept = Object.entries(small);
  for (const count of partCounts) {
    const before = kept;
    for (let part = 0; part < count; part++) {
      const fewer = kept.filter(
        (each) => Math.floor((count * before.indexOf(each)) / before.length) !== part,
      );
      if (fewer.length < kept.length && stillFails(Object.fromEntries(fewer))) kept = fewer;
    }
  }
}

export const formatLimits = (small: SmallLimits = {}): string =>
  Object.entries(small)
    .map(([name, value]) => `, ${name} ${value}`)
    .join('');

/** True if a tick may have to queue, or expires only some of the due keys. */
export const mayDelayExpiry = (small: SmallLimits = {}): boolean =>
  Object.keys(small).some((name) => !(name in STORAGE));

/** True if a reply may be lost without a fault. */
export const mayLoseReplies = (small: SmallLimits = {}): boolean =>
  ['cachedBytes', 'outboxBytes', 'clientOutboxBytes'].some((name) => name in small);

export const isOption = ({ constant }: Limit): boolean => constant.endsWith('=');

export const limitOptions = (small: SmallLimits = {}): readonly string[] =>
  Object.entries(LIMITS).flatMap(([name, each]) =>
    isOption(each) && name in small ? `${each.constant}${small[name]}` : [],
  );

export const storeLimitsIn = (small: SmallLimits = {}): SmallLimits =>
  Object.fromEntries(Object.entries(small).filter(([name]) => name in STORE_STATE));
