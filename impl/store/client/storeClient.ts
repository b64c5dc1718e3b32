/** # A client of a replicated store */
import { MAX_TTL } from '../../../spec/apps/storeMessages.ts';
import type { Text } from '../../apps/messages.ts';
import { ServersOutdatedError } from '../../client/errors.ts';
import { readServiceIdentity, requireServiceType } from '../../identity/identity.ts';
import { type ConnectOptions, RslClient, type SubmitOptions } from '../../rsl/client/client.ts';
import {
  type Condition,
  isReadOnly,
  OPERATIONS,
  type OperationReply,
  type ResultOf,
  type StoreEntry,
  type StoreOperation,
  type StoreReply,
  type StoreValue,
  type Transaction,
  type UserRequest,
} from '../machine/storeMessages.ts';
import { holderValue, type LockOptions, MIN_LOCK_TTL, StoreLock } from './lock.ts';
import { type CacheOptions, StoreCache } from './storeCache.ts';
import { errorOf, StoreRequests } from './storeRequests.ts';
import { type StoreChange, type StoreCommit, Watches, type WatchOptions } from './storeWatch.ts';

/** The options of a request that writes. See the example of {@link StoreLock}. */
export interface WriteOptions extends SubmitOptions {
  /** Writes only while this lock is held, which the store checks in the same step. Otherwise throws a LockLostError. */
  readonly lock?: StoreLock | undefined;
}

/** The options of a request that sets a key. See the example of {@link StoreClient}. */
export interface SetOptions extends WriteOptions {
  /**
   * The key expires after this many milliseconds, from 1 ms to a hundred years. If omitted, any existing time to live
   * is removed.
   */
  readonly ttl?: number | undefined;
}

/** The result of each operation. */
export type OperationResults = { readonly [Type in StoreOperation['type']]: ResultOf<Type> };

type ResultsOf<Operations extends readonly StoreOperation[]> = {
  readonly [Index in keyof Operations]: OperationResults[Operations[Index]['type']];
};

/**
 * Whether all conditions held, and the results of the operations that were executed.
 * See the example of {@link StoreClient.transaction}.
 */
export type TransactionOutcome<
  Operations extends readonly StoreOperation[],
  Otherwise extends readonly StoreOperation[],
> =
  | { readonly holds: true; readonly results: ResultsOf<Operations> }
  | { readonly holds: false; readonly results: ResultsOf<Otherwise> };

/** Selects the keys that start with `prefix` and satisfy `from ≤ key < to`. See the example of {@link StoreClient}. */
export interface ListOptions {
  /** The prefix of the keys. Default: all keys. */
  readonly prefix?: Text | undefined;
  /** The lower bound, which is included. */
  readonly from?: Text | undefined;
  /** The upper bound, which is excluded. */
  readonly to?: Text | undefined;
  /** Leaves the values empty. */
  readonly keysOnly?: boolean | undefined;
  /** Adds the revision of each key, as the third element of its entry. */
  readonly revisions?: boolean | undefined;
  /** Maximum number of entries. */
  readonly limit?: number | undefined;
}

/**
 * A client of the replicated key-value store, the service type `IronRSLStore`. Reads and writes are linearizable.
 *
 * Keys and values are bytes; strings are encoded as UTF-8. They are returned as Buffers that are views of the reply.
 * Any request may throw a {@link RequestError}.
 *
 * @example
 * const store = await StoreClient.connect('My.IronRSLStore.service.txt');
 * await store.set('colour', 'blue');
 * await store.set('session/7', 'open', { ttl: 30_000 });
 * await store.compareAndSet('colour', await store.get('colour'), 'red');
 * for await (const [key, value] of store.list({ prefix: 'col' })) {
 *   console.log(`${key}: ${value}`);
 * }
 * store.close();
 */
export class StoreClient {
  /** The underlying connection, which has the counters and knows the leader. */
  readonly client: RslClient;
  readonly #requests: StoreRequests;
  readonly #watches: Watches;

  /** Wraps a connected client. `user` is for servers only: requests then have the rights of the user with that key. */
  constructor(client: RslClient, user?: Text) {
    this.client = client;
    this.#requests = new StoreRequests(client, user);
    this.#watches = new Watches(this.#requests);
  }

  /** Connects as {@link RslClient.connect} does. Also throws a UsageError if the service is not a store. */
  static async connect(
    service: Parameters<typeof RslClient.connect>[0],
    options?: ConnectOptions,
  ): Promise<StoreClient> {
    const identity = typeof service === 'string' ? readServiceIdentity(service) : service;
    requireServiceType(identity, 'IronRSLStore');
    const store = new StoreClient(await RslClient.connect(identity, options));
    try {
      // Only a request shows whether the servers accept the key. A brief client's own request follows at once.
      if (identity.clients && !options?.isBrief) await store.ready({ signal: options?.signal });
    } catch (error) {
      // That is how a store with `compatible=true` answers.
      if (error instanceof ServersOutdatedError) return store;
      store.close();
      throw error;
    }
    return store;
  }

  /** Waits until the store answers this client. That needs a majority of its servers, unlike `connect`. */
  async ready(options?: SubmitOptions): Promise<void> {
    await this.#requests.expect('status', { type: 'status' }, options);
  }

  /** Returns the key's value, or `undefined` if the key does not exist. */
  get(key: Text, options?: SubmitOptions): Promise<Buffer | undefined> {
    return this.execute({ type: 'get', key }, options);
  }

  /**
   * Like {@link get}, with the revision of the key's last change.
   *
   * @example
   * const store = await StoreClient.connect('My.IronRSLStore.service.txt');
   * for (;;) {
   *   const seen = await store.read('visits');
   *   if (await store.compareAndSet('visits', seen, `${Number(seen?.value ?? 0) + 1}`)) break;
   * }
   * store.close();
   */
  read(key: Text, options?: SubmitOptions): Promise<StoreValue | undefined> {
    return this.execute({ type: 'read', key }, options);
  }

  /**
   * Sets a key. Throws an {@link OperationFailedError} if the store is full and the value does not fit. Replacing a
   * value with one of at most the same length still succeeds.
   */
  set(key: Text, value: Text, options?: SetOptions): Promise<undefined> {
    if (options?.ttl === undefined) return this.execute({ type: 'set', key, value }, options);
    return this.#setIf([], key, value, options).then(() => undefined);
  }

  /** Sets a key's time to live, in milliseconds from this request on. Returns true if the key exists. */
  async expire(key: Text, ttl: number, options?: WriteOptions): Promise<boolean> {
    return this.execute({ type: 'expire', key, ttl: checkedTtl(ttl) }, options);
  }

  /** Removes a key's time to live. Returns true if it had one. */
  persist(key: Text, options?: WriteOptions): Promise<boolean> {
    return this.execute({ type: 'persist', key }, options);
  }

  /**
   * Returns the remaining time to live in milliseconds: `Infinity` if the key has none, `undefined` if it does not
   * exist.
   */
  ttl(key: Text, options?: SubmitOptions): Promise<number | undefined> {
    return this.execute({ type: 'ttl', key }, options);
  }

  /** Deletes a key. Returns true if it existed. */
  delete(key: Text, options?: WriteOptions): Promise<boolean> {
    return this.execute({ type: 'delete', key }, options);
  }

  /**
   * Atomically deletes all keys with a prefix, and returns their number. The user needs the right to write all of them.
   * An empty prefix is refused; to delete everything, pass the operation to {@link execute}.
   */
  async deletePrefix(prefix: Text, options?: WriteOptions): Promise<number> {
    if (prefix?.length === 0) {
      throw new RangeError(
        "An empty prefix would delete all keys. If you mean that, call execute({ type: 'deletePrefix', prefix: '' })",
      );
    }
    return this.execute({ type: 'deletePrefix', prefix }, options);
  }

  /**
   * Sets a key only if it has the `expected` value or `{ revision }`; `undefined` means that it must not exist. Returns
   * true if the key was set.
   */
  async compareAndSet(
    key: Text,
    expected: Text | Pick<StoreValue, 'revision'> | undefined,
    value: Text,
    options?: SetOptions,
  ): Promise<boolean> {
    return this.#setIf([conditionOf(key, expected)], key, value, options);
  }

  async #setIf(
    conditions: readonly Condition[],
    key: Text,
    value: Text,
    options?: SetOptions,
  ): Promise<boolean> {
    const operations: StoreOperation[] = [{ type: 'set', key, value }];
    if (options?.ttl !== undefined)
      operations.push({ type: 'expire', key, ttl: checkedTtl(options.ttl) });
    return (await this.transaction({ conditions, operations }, options)).holds;
  }

  /** Executes one operation. */
  async execute<Type extends StoreOperation['type']>(
    operation: StoreOperation & { readonly type: Type },
    options?: WriteOptions,
  ): Promise<OperationResults[Type]> {
    if (options?.lock !== undefined) {
      const { results } = await this.transaction({ operations: [operation] }, options);
      return results[0] as OperationResults[Type];
    }
    const reply = await this.#requests.ask(operation, options);
    return resultOf(operation, reply, this.client) as OperationResults[Type];
  }

  /**
   * Atomically executes `operations` if all conditions hold, and `otherwise` if not. If an operation fails, none takes
   * effect, and an {@link OperationFailedError} is thrown. `conditions` is a list of {@link Condition}. With the option `lock`,
   * `otherwise` may only read.
   *
   * @example
   * const store = await StoreClient.connect('My.IronRSLStore.service.txt');
   * const outcome = await store.transaction({
   *   conditions: [{ type: 'missing', key: 'order/7' }],
   *   operations: [
   *     { type: 'add', key: 'orders', amount: 1n },
   *     { type: 'set', key: 'order/7', value: 'tea' },
   *   ],
   * });
   * if (outcome.holds) console.log(`${outcome.results[0]} orders`);
   * store.close();
   */
  async transaction<
    const Operations extends readonly StoreOperation[],
    const Otherwise extends readonly StoreOperation[] = readonly [],
  >(
    {
      conditions = [],
      operations,
      otherwise,
    }: {
      readonly conditions?: Transaction['conditions'];
      readonly operations: Operations;
      readonly otherwise?: Otherwise;
    },
    options?: WriteOptions,
  ): Promise<TransactionOutcome<Operations, Otherwise>> {
    const lock = options?.lock;
    const unfenced = {
      type: 'transaction',
      conditions,
      operations,
      otherwise: otherwise ?? [],
    } as const;
    const request = lock === undefined ? unfenced : fenced(unfenced, lock);
    const reply = await this.#requests.expect('committed', request, options);
    const executed = reply.holds ? operations : request.otherwise;
    if (executed.length !== reply.replies.length) throw errorOf(request, reply);
    const results = executed.map((each, index) =>
      resultOf(each, reply.replies[index] as OperationReply, this.client),
    );
    if (!reply.holds) lock?.requireHolder(results.pop() as Buffer | undefined);
    return { holds: reply.holds, results } as unknown as TransactionOutcome<Operations, Otherwise>;
  }

  /**
   * Yields entries in byte order of their keys. They are read in pages of about a megabyte. Each page is consistent,
   * but the store may change between pages. For all keys in one state, use {@link cache}.
   */
  async *list(range: ListOptions = {}, options?: SubmitOptions): AsyncGenerator<StoreEntry, void> {
    const { prefix = '', from = '', to, keysOnly = false } = range;
    let { limit = MAX_LIST_LIMIT } = range;
    const [end = ''] = [to ?? '', prefixEnd(prefix)]
      .filter(({ length }) => length > 0)
      .sort(compareBytes);
    let next: Text = compareBytes(prefix, from) < 0 ? from : prefix;
    while (limit > 0) {
      const reply = await this.#page(
        { from: next, to: end, limit, keysOnly },
        range.revisions,
        options,
      );
      yield* reply.entries;
      const last = reply.entries.at(-1);
      if (!reply.more || last === undefined) return;
      limit -= reply.entries.length;
      next = Buffer.concat([last[0], Buffer.of(0)]);
    }
  }

  async #page(
    range: Omit<UserRequest & { readonly type: 'range' }, 'type'>,
    hasRevisions: boolean | undefined,
    options: SubmitOptions | undefined,
  ): Promise<{ readonly more: boolean; readonly entries: readonly StoreEntry[] }> {
    if (!hasRevisions)
      return this.#requests.expect('entries', { type: 'range', ...range }, options);
    const { more, entries } = await this.#requests.expect(
      'readEntries',
      { type: 'readRange', ...range },
      options,
    );
    return { more, entries: entries.map(({ key, value, revision }) => [key, value, revision]) };
  }

  /** The revision of the latest change. */
  revision(options?: SubmitOptions): Promise<number> {
    return this.#watches.revision(options);
  }

  /**
   * Yields each change once and in order, despite server and connection failures. Throws a ChangesForgottenError if the
   * reader has fallen so far behind that the store has discarded the next change, or if the store was restored. The
   * watch ends with `break`, with its `signal`, or when the client is closed.
   */
  watch(options: WatchOptions = {}): AsyncGenerator<StoreChange, void> {
    return this.#watches.watch(options);
  }

  /**
   * Like {@link watch}, but yields all changes of a request, such as a transaction, at once. If `since` lies within a
   * transaction that changes watched keys after it, the watch begins with all of that transaction.
   *
   * @example
   * const store = await StoreClient.connect('My.IronRSLStore.service.txt');
   * const transactions = store.watchTransactions({ prefix: 'config/' });
   * await store.transaction({
   *   operations: [
   *     { type: 'set', key: 'config/host', value: 'db2' },
   *     { type: 'set', key: 'config/port', value: '5433' },
   *   ],
   * });
   * for await (const { revision, changes } of transactions) {
   *   console.log(`${changes.length} changes up to revision ${revision}`);
   *   break;
   * }
   * store.close();
   */
  watchTransactions(options: WatchOptions = {}): AsyncGenerator<StoreCommit, void> {
    return this.#watches.watchCommits(options);
  }

  /** Loads the keys with a prefix into memory, and keeps them current. Resolves when they are loaded. */
  cache({ prefix = '', signal }: CacheOptions = {}): Promise<StoreCache> {
    return StoreCache.open(
      { store: this, requests: this.#requests, watches: this.#watches, prefix },
      signal,
    );
  }

  /**
   * Waits for the lock whose key is `name`, and acquires it. The lock is renewed until it is released or lost. Waiting
   * clients get it in order of arrival. The user needs the right to write that one key, and nothing else should
   * write to it.
   */
  async lock(name: Text, options: LockOptions = {}): Promise<StoreLock> {
    return (await StoreLock.take(
      this.#requests,
      name,
      withTtl(options),
      this.#watches,
    )) as StoreLock;
  }

  /** Like {@link lock}, but returns `undefined` if the lock is held. */
  async tryLock(name: Text, options: LockOptions = {}): Promise<StoreLock | undefined> {
    return StoreLock.take(this.#requests, name, withTtl(options));
  }

  /** Returns the `value` that the lock's holder supplied, or `undefined` if the lock is free. */
  async holder(name: Text, options?: SubmitOptions): Promise<Buffer | undefined> {
    const value = await this.get(name, options);
    return value && holderValue(value);
  }

  /**
   * Closes all connections, which lets the program exit, and ends all watches. Unreleased locks expire after their time
   * to live.
   */
  close(): void {
    this.client.close();
  }

  /** Closes the client at the end of a `using` block. */
  [Symbol.dispose](): void {
    this.close();
  }
}

function conditionOf(
  key: Text,
  expected: Text | Pick<StoreValue, 'revision'> | undefined,
): Condition {
  if (expected === undefined) return { type: 'missing', key };
  const { revision } = Object(expected) as Partial<StoreValue>;
  return revision === undefined
    ? { type: 'is', key, value: expected as Text }
    : { type: 'revision', key, revision };
}

/** Adds the lock's condition. If a condition fails, the last result is the lock's value, which shows whether it was this one. */
function fenced(transaction: Transaction, lock: StoreLock): Transaction {
  if (!transaction.otherwise.every(isReadOnly))
    throw new TypeError(
      'A transaction with the option lock must not write in otherwise, which would not be fenced',
    );
  lock.signal.throwIfAborted();
  const { condition } = lock;
  return {
    ...transaction,
    conditions: [...transaction.conditions, condition],
    otherwise: [...transaction.otherwise, { type: 'get', key: condition.key }],
  };
}

/** Rounds a time to live up to milliseconds. Throws a RangeError if it is out of range. */
function checkedTtl(ttl: number, min = 1): number {
  if (typeof ttl === 'number' && ttl >= min && ttl <= MAX_TTL) return Math.ceil(ttl);
  throw new RangeError(
    `A time to live is a number of milliseconds from ${min} to ${MAX_TTL} (a hundred years), not ${ttl}`,
  );
}

const withTtl = (options: LockOptions) => ({
  ...options,
  ttl: checkedTtl(options.ttl ?? 10_000, MIN_LOCK_TTL),
});

/** The largest limit that a message can encode. */
const MAX_LIST_LIMIT = 0x7fff_ffff;

const compareBytes = (a: Text, b: Text): number => Buffer.compare(Buffer.from(a), Buffer.from(b));

/** Returns the first key after all keys with this prefix, or an empty array if there is none. */
export function prefixEnd(prefix: Text): Uint8Array {
  const bytes = Buffer.from(prefix);
  const length = bytes.findLastIndex((byte) => byte < 0xff) + 1;
  if (length > 0) bytes.writeUInt8(bytes.readUInt8(length - 1) + 1, length - 1);
  return bytes.subarray(0, length);
}

function resultOf(operation: StoreOperation, reply: StoreReply, client: RslClient): unknown {
  const results: Readonly<Record<string, (reply: never) => unknown>> =
    OPERATIONS[operation.type].results;
  const result = results[reply.type];
  if (result === undefined) throw errorOf(operation, reply, client);
  return result(reply as never);
}
