/** # A client of a replicated store */
import { MAX_TTL } from '../../../spec/apps/storeMessages.ts';
import type { Text } from '../../apps/messages.ts';
import { ServersOutdatedError } from '../../client/errors.ts';
import { readServiceIdentity, requireServiceType } from '../../identity/identity.ts';
import { type ConnectOptions, RslClient, type SubmitOptions } from '../../rsl/client/client.ts';
import {
  type Condition,
  OPERATIONS,
  type OperationReply,
  type ResultOf,
  type StoreEntry,
  type StoreOperation,
  type StoreReply,
  type Transaction,
} from '../machine/storeMessages.ts';
import { holderValue, type LockOptions, MIN_LOCK_TTL, StoreLock } from './lock.ts';
import { errorOf, StoreRequests } from './storeRequests.ts';
import { type StoreChange, Watches, type WatchOptions } from './storeWatch.ts';

/** The options of a request that sets a key. See the example of {@link StoreClient}. */
export interface SetOptions extends SubmitOptions {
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
      // Only a request shows whether the servers accept the key.
      if (identity.clients) await store.ready({ signal: options?.signal });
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
   * Sets a key. Throws an {@link OperationFailedError} if the store is full and the value does not fit. Replacing a
   * value with one of at most the same length still succeeds.
   */
  set(key: Text, value: Text, options?: SetOptions): Promise<undefined> {
    if (options?.ttl === undefined) return this.execute({ type: 'set', key, value }, options);
    return this.#setIf([], key, value, options).then(() => undefined);
  }

  /** Sets a key's time to live, in milliseconds from this request on. Returns true if the key exists. */
  async expire(key: Text, ttl: number, options?: SubmitOptions): Promise<boolean> {
    return this.execute({ type: 'expire', key, ttl: checkedTtl(ttl) }, options);
  }

  /** Removes a key's time to live. Returns true if it had one. */
  persist(key: Text, options?: SubmitOptions): Promise<boolean> {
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
  delete(key: Text, options?: SubmitOptions): Promise<boolean> {
    return this.execute({ type: 'delete', key }, options);
  }

  /**
   * Sets a key only if its current value is `expected`; `undefined` means that it must not exist. Returns true if the
   * key was set.
   */
  async compareAndSet(
    key: Text,
    expected: Text | undefined,
    value: Text,
    options?: SetOptions,
  ): Promise<boolean> {
    const condition: Condition =
      expected === undefined ? { type: 'missing', key } : { type: 'is', key, value: expected };
    return this.#setIf([condition], key, value, options);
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
    options?: SubmitOptions,
  ): Promise<OperationResults[Type]> {
    const reply = await this.#requests.ask(operation, options);
    return resultOf(operation, reply, this.client) as OperationResults[Type];
  }

  /**
   * Atomically executes `operations` if all conditions hold, and `otherwise` if not. If an operation fails, none takes
   * effect, and an {@link OperationFailedError} is thrown. `conditions` is a list of {@link Condition}.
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
    options?: SubmitOptions,
  ): Promise<TransactionOutcome<Operations, Otherwise>> {
    const branches = { operations, otherwise: otherwise ?? [] };
    const request = { type: 'transaction', conditions, ...branches } as const;
    const reply = await this.#requests.expect('committed', request, options);
    const executed = reply.holds ? operations : branches.otherwise;
    if (executed.length !== reply.replies.length) throw errorOf(request, reply);
    const results = executed.map((each, index) =>
      resultOf(each, reply.replies[index] as OperationReply, this.client),
    );
    return { holds: reply.holds, results } as unknown as TransactionOutcome<Operations, Otherwise>;
  }

  /**
   * Yields entries in byte order of their keys. They are read in pages of about a megabyte. Each page is consistent,
   * but the store may change between pages.
   */
  async *list(range: ListOptions = {}, options?: SubmitOptions): AsyncGenerator<StoreEntry, void> {
    const { prefix = '', from = '', to, keysOnly = false } = range;
    let { limit = MAX_LIST_LIMIT } = range;
    const [end = ''] = [to ?? '', prefixEnd(prefix)]
      .filter(({ length }) => length > 0)
      .sort(compareBytes);
    let next: Text = compareBytes(prefix, from) < 0 ? from : prefix;
    while (limit > 0) {
      const request = { type: 'range', from: next, to: end, limit, keysOnly } as const;
      const reply = await this.#requests.expect('entries', request, options);
      yield* reply.entries;
      const last = reply.entries.at(-1);
      if (!reply.more || last === undefined) return;
      limit -= reply.entries.length;
      next = Buffer.concat([last[0], Buffer.of(0)]);
    }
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
