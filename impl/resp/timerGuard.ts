/**
 * # Guarding a transaction against changed times to live
 *
 * `EXEC` sends the store a *batch*: requests that run only if no watched key has changed since `WATCH`. But `EXPIRE`
 * and `PERSIST` create no revision, so a batch does not notice them. `WATCH` therefore reads each key's time to live
 * (its *timer*), and `EXEC` adds conditions on it, the *guard*. A key without one must still have none. Otherwise its
 * time may have fallen by the time that has passed, but must not have risen.
 *
 * Of the store's requests, only a `transaction` can have such conditions. So the guard is applied in one of two ways:
 *
 * - Each write of the batch becomes a transaction with the guard, provided that earlier writes leave the guard true.
 * - Otherwise the guard and the batch are sent in an `each`, a request that executes its parts in order. That cannot be
 *   merged with other calls, and so is slower.
 */
import { MAX_TTL } from '../../spec/apps/storeMessages.ts';
import { bytesOf } from '../apps/fields.ts';
import { MAX_LIST_LENGTH } from '../apps/messages.ts';
import {
  type BatchedRequest,
  type Condition,
  decodeReply,
  encodeRequest,
  isReadOnly,
  MAX_KEY_BYTES,
  type StoreOperation,
  type StoreReply,
  sizeOfReply,
  type Transaction,
  type UserRequest,
} from '../store/machine/storeMessages.ts';
import {
  type Execute,
  expectStatus,
  type RequestPlan,
  STATUS,
  toRedisReply,
  unexpectedReply,
} from './requestPlan.ts';

export interface WatchedTimer {
  /** Infinite if the key has none. */
  readonly ttl: number;
  /** The monotonic time before it was read. */
  readonly readAt: number;
}

/** By key, which has a character for each byte. Missing keys have no entry, since their creation has a revision. */
export type WatchedTimers = ReadonlyMap<string, WatchedTimer>;

export type BatchPlan = RequestPlan & { readonly request: UserRequest & { type: 'batch' } };

/** The conditions for this many keys fit into one transaction, and into the store's limit on the work of an `each`. */
export const MAX_GUARDED_KEYS = 4_000;

/** The store's time may be a second old at `WATCH`, and `EXEC` needs time to arrive. */
const SLACK_MS = 2_000;

/** The maximum number of conditions that are copied into the writes of a batch, and of bytes in their keys. */
const MAX_COPIED_CONDITIONS = 1_000;
const MAX_COPIED_BYTES = 1024 * 1024;

/** Up to this many keys are first tested for a time to live, each with a request of its own. */
const MAX_TESTED_KEYS = 16;

/**
 * Returns the store's revision, and the times to live of the first keys; `undefined` for a missing key. Reading a time
 * to live goes through the log and waits for the disks, but testing for one does not. A connection's requests take
 * effect in order, so a key that a test finds missing can only be created after that revision.
 */
export async function readTimers(execute: Execute, keys: readonly Buffer[]) {
  if (keys.length <= MAX_TESTED_KEYS) {
    const [status, tests] = await Promise.all([
      execute(STATUS),
      Promise.all(keys.map((key) => execute(testForTimer(key)))),
    ]);
    if (tests.every(hasFailed)) {
      const ttls = tests.map((test) => (isFound(test) ? Number.POSITIVE_INFINITY : undefined));
      return { revision: expectStatus(status).revision, ttls };
    }
  }
  const reads = keys.slice(0, MAX_GUARDED_KEYS).map((key) => ({ type: 'ttl', key }) as const);
  const reply = await execute({ type: 'batch', watched: [], requests: [STATUS, ...reads] });
  const [status = reply, ...timers] = reply.type === 'batched' ? reply.replies : [];
  return { revision: expectStatus(status).revision, ttls: timers.map(ttlIn) };
}

/** Holds if the key has a time to live. Otherwise its reply shows whether the key exists. */
const testForTimer = (key: Buffer): Transaction =>
  transactionOf([{ type: 'expiresWithin', key, ttl: MAX_TTL + 1 }], [], [{ type: 'length', key }]);

const isFound = (test: StoreReply): boolean =>
  test.type === 'committed' && test.replies[0]?.type === 'number';

function ttlIn(reply: StoreReply): number | undefined {
  if (reply.type !== 'number') return undefined;
  return reply.number < 0n ? Number.POSITIVE_INFINITY : Number(reply.number);
}

/** Returns a plan that has no effect, and answers `null`, if a time to live has changed. */
export function guardTimers(plan: BatchPlan, timers: WatchedTimers, now: number): RequestPlan {
  const guard = [...timers].flatMap(([key, timer]) => conditionsOf(bytesOf(key), timer, now));
  if (guard.length === 0) return plan;
  if (mayCopy(guard, plan, timers)) return guardEachWrite(plan, guard);
  const fused = fuseLastWrites(plan);
  return mayCopy(guard, fused, timers)
    ? guardEachWrite(fused, guard)
    : guardWholeBatch(plan, guard);
}

function mayCopy(guard: readonly Condition[], plan: BatchPlan, timers: WatchedTimers): boolean {
  const { requests } = plan.request;
  const writes = requests.filter((request) => !isReadOnly(request));
  const keyBytes = guard.reduce((sum, { key }) => sum + key.length, 0);
  return (
    requests.length < MAX_LIST_LENGTH
    && guard.length * writes.length <= MAX_COPIED_CONDITIONS
    && keyBytes * writes.length <= MAX_COPIED_BYTES
    && writes.every((write) => acceptsGuard(guard, write))
    && writes.slice(0, -1).every((write) => keepsTimers(write, timers))
  );
}

/** With a valid key, these fail only if the store is full. They then fail together, as a transaction does in Redis. */
const FUSIBLE: ReadonlySet<string> = new Set(['set', 'replace', 'delete', 'expire', 'persist']);

const WRITES: ReadonlySet<string> = new Set([...FUSIBLE, 'append', 'add']);

function isFusible(request: BatchedRequest): boolean {
  const { conditions, operations } = asTransaction(request);
  return (
    conditions.length === 0
    && operations.every(({ type, key }) => FUSIBLE.has(type) && key.length <= MAX_KEY_BYTES)
  );
}

/** Turns the unconditional writes at the end of a batch, such as `SET` and `EXPIRE`, into one transaction. */
function fuseLastWrites(plan: BatchPlan): BatchPlan {
  const { requests } = plan.request;
  const start = requests.findLastIndex((request) => !isFusible(request)) + 1;
  const last = requests.slice(start);
  const operations = last.flatMap((request) => asTransaction(request).operations);
  if (last.length < 2 || operations.length > MAX_LIST_LENGTH) return plan;
  const fused = [...requests.slice(0, start), transactionOf([], operations)];
  return {
    request: { ...plan.request, requests: fused },
    answer(reply) {
      const whole = reply.type === 'batched' ? reply.replies[start] : undefined;
      if (reply.type !== 'batched' || whole === undefined) return plan.answer(reply);
      const pending = whole.type === 'committed' ? [...whole.replies] : [];
      const split = last.map((request) => {
        if (whole.type !== 'committed') return whole;
        if (request.type !== 'transaction') return pending.shift() ?? whole;
        return { ...whole, replies: pending.splice(0, request.operations.length) };
      });
      return plan.answer({ ...reply, replies: [...reply.replies.slice(0, start), ...split] });
    },
  };
}

function conditionsOf(key: Buffer, { ttl, readAt }: WatchedTimer, now: number): Condition[] {
  if (!Number.isFinite(ttl)) return [{ type: 'outlasts', key, ttl: MAX_TTL + 1 }];
  const minTtl = Math.max(0, ttl - Math.ceil(now - readAt) - SLACK_MS);
  return [
    { type: 'expiresWithin', key, ttl: ttl + 1 },
    { type: 'outlasts', key, ttl: minTtl },
  ];
}

const transactionOf = (
  conditions: readonly Condition[],
  operations: readonly StoreOperation[] = [],
  otherwise: readonly StoreOperation[] = [],
): Transaction => ({ type: 'transaction', conditions, operations, otherwise });

/** Redis commands use no other requests than operations, transactions and reads. */
const asTransaction = (write: BatchedRequest) =>
  (write.type === 'transaction' ? write : transactionOf([], [write as StoreOperation])) as Omit<
    Transaction,
    'operations' | 'otherwise'
  >
    & Record<'operations' | 'otherwise', readonly Extract<StoreOperation, { key: unknown }>[]>;

/** True if the write can take further conditions, and has no effect if one fails. */
function acceptsGuard(guard: readonly Condition[], write: BatchedRequest): boolean {
  const { conditions, otherwise } = asTransaction(write);
  return otherwise.every(isReadOnly) && conditions.length + guard.length <= MAX_LIST_LENGTH;
}

/** True if the write changes no watched time to live, so that the guard still holds for the next write. */
const keepsTimers = (write: BatchedRequest, timers: WatchedTimers): boolean =>
  asTransaction(write).operations.every(({ type, key }) => {
    const ttl = timers.get(Buffer.from(key).toString('latin1'))?.ttl;
    if (ttl === undefined) return true;
    if (type === 'set' || type === 'persist') return !Number.isFinite(ttl);
    return type !== 'delete' && type !== 'expire';
  });

/** A leading transaction without operations reports whether the guard held. The other replies are unwrapped again. */
function guardEachWrite({ request, answer }: BatchPlan, guard: readonly Condition[]): RequestPlan {
  const guarded = request.requests.map((each) => {
    if (isReadOnly(each)) return each;
    const transaction = asTransaction(each);
    return { ...transaction, conditions: [...guard, ...transaction.conditions] };
  });
  return {
    request: { ...request, requests: [transactionOf(guard), ...guarded] },
    answer(reply) {
      if (reply.type !== 'batched' || !reply.holds) return answer(reply);
      const [first, ...rest] = reply.replies;
      if (hasFailed(first)) return null;
      const replies = rest.map((each, index) => {
        if (request.requests[index]?.type === 'transaction') return each;
        if (each.type === 'aborted') return each.reply;
        return (each.type === 'committed' && each.replies[0]) || each;
      });
      return answer({ ...reply, replies });
    },
  };
}

/**
 * An `each` stops once its replies exceed `maxReplyBytes`, which is the size of the reply to a guard that holds. A
 * guard that fails reads a key, which makes its reply longer, so the batch is not executed.
 *
 * The store authorises each part alone. So the guard's part needs the rights of the batch, or a conflict would hide a denial.
 */
function guardWholeBatch(plan: BatchPlan, guard: readonly Condition[]): RequestPlan {
  const read = guard.slice(0, 1).map(({ key }) => ({ type: 'length', key }) as const);
  const checks = [transactionOf(guard, [], read), rightsCheck(plan.request)];
  const requests = [
    encodeRequest({ type: 'batch', watched: [], requests: checks }),
    encodeRequest(plan.request),
  ];
  const held = { type: 'committed', holds: true, replies: [] } as const;
  const maxReplyBytes = sizeOfReply({ type: 'batched', holds: true, replies: [held, held] });
  return {
    request: { type: 'each', readOnly: false, maxReplyBytes, requests },
    answer(reply) {
      const [first, second] = reply.type === 'replies' ? reply.replies.map(decodeReply) : [];
      if (second !== undefined) return toRedisReply(plan, second);
      if (first?.type === 'batched' && hasFailed(first.replies[0])) return null;
      throw unexpectedReply(reply);
    },
  };
}

/**
 * A transaction without effect that needs the rights of a batch: the store also authorises the branch that it does not
 * take. It has as many keys as fit into a list. The batch itself is still authorised for all.
 */
function rightsCheck({ watched, requests }: BatchPlan['request']): Transaction {
  const byKey = new Map<string, StoreOperation>();
  const accesses = requests
    .filter(({ type }) => type !== 'status')
    .map(asTransaction)
    .flatMap(({ conditions, operations, otherwise }) => [
      ...conditions,
      ...operations,
      ...otherwise,
    ]);
  for (const { type, key } of [...accesses, ...watched]) {
    const name = Buffer.from(key).toString('latin1');
    if (WRITES.has(type)) byKey.set(name, { type: 'delete', key });
    else if (!byKey.has(name)) byKey.set(name, { type: 'length', key });
  }
  return transactionOf([], [], [...byKey.values()].slice(0, MAX_LIST_LENGTH));
}

const hasFailed = (guard: StoreReply | undefined): boolean =>
  guard?.type === 'committed' && !guard.holds;
