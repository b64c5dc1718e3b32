/**
 * # A store client that records its history
 *
 * Requests are recorded as they are sent. Watch and lock events are recorded when the program observes them, each as an
 * equivalent store request:
 *
 * | the program sees | the history has |
 * | --- | --- |
 * | a change or a transaction | a read of the changes or commits since the one before |
 * | that it has taken a lock | a read of the revision, which returns the token, on behalf of a user named after the lock |
 * | that `isHeld` is true, or that a write with the lock is executed | a batch that finds the lock's key unchanged since the token |
 *
 * The states of a cache are not recorded.
 */
import type { Text } from '../../../impl/apps/messages.ts';
import type { RslClient } from '../../../impl/rsl/client/client.ts';
import type { LockOptions, StoreLock } from '../../../impl/store/client/lock.ts';
import {
  StoreClient,
  type TransactionOutcome,
  type WriteOptions,
} from '../../../impl/store/client/storeClient.ts';
import type {
  StoreChange,
  StoreCommit,
  WatchOptions,
} from '../../../impl/store/client/storeWatch.ts';
import {
  encodeReply,
  encodeRequest,
  type StoreOperation,
  type Transaction,
} from '../../../impl/store/machine/storeMessages.ts';
import { UNKNOWN_REVISION } from '../../../refinement/rsl/histories/storeCommits.ts';
import { LOCK_USER_PREFIX } from '../../../refinement/rsl/histories/storeLocks.ts';
import type { HistoryWriter } from '../../histories/writer.ts';

type Submit = Parameters<HistoryWriter['record']>[2];

/**
 * A {@link StoreClient} that records its requests, watches and locks in a history.
 *
 * @example
 * const history = HistoryWriter.create('alice.history', 'store', false);
 * const client = await StoreClient.connect('My.IronRSLStore.service.txt');
 * const store = new RecordedStore(client, history, 'alice');
 * await store.set('drink', 'tea');
 * client.close();
 * history.close();
 */
export class RecordedStore extends StoreClient {
  readonly #record: (request: Uint8Array, submit: Submit) => Promise<Uint8Array>;

  /** Uses the connections of `store`, and records under the name `client`. */
  constructor(store: StoreClient, history: Pick<HistoryWriter, 'record'>, client: string) {
    const record = history.record.bind(history, client);
    const submit: RslClient['submit'] = (request, options) =>
      record(request, () => store.client.submit(request, options));
    super(
      new Proxy(store.client, {
        get(target, name) {
          const member = name === 'submit' ? submit : Reflect.get(target, name);
          return typeof member === 'function' ? member.bind(target) : member;
        },
      }),
    );
    this.#record = record;
  }

  /** Like {@link StoreClient.watch}, and records each change. */
  override watch(options: WatchOptions = {}): AsyncGenerator<StoreChange, void> {
    return this.#recordWatch(super.watch(options), options);
  }

  /** Like {@link StoreClient.watchTransactions}, and records each transaction. */
  override watchTransactions(options: WatchOptions = {}): AsyncGenerator<StoreCommit, void> {
    return this.#recordWatch(super.watchTransactions(options), options);
  }

  /** Like {@link StoreClient.transaction}. With the option `lock`, also records that the lock was held. */
  override transaction<
    const Operations extends readonly StoreOperation[],
    const Otherwise extends readonly StoreOperation[] = readonly [],
  >(
    transaction: {
      readonly conditions?: Transaction['conditions'];
      readonly operations: Operations;
      readonly otherwise?: Otherwise;
    },
    options?: WriteOptions,
  ): Promise<TransactionOutcome<Operations, Otherwise>> {
    if (options?.lock === undefined) return super.transaction(transaction, options);
    const { promise, resolve } = Promise.withResolvers<TransactionOutcome<Operations, Otherwise>>();
    const recorded = this.#record(heldRequest(options.lock), () => {
      resolve(super.transaction(transaction, options));
      return promise.then(
        () => heldReply(true),
        () => heldReply(false),
      );
    });
    return recorded.then(() => promise);
  }

  /** Like {@link StoreClient.lock}, and records when the lock is held. */
  override async lock(name: Text, options?: LockOptions): Promise<StoreLock> {
    return (await this.#recordLock(name, () => super.lock(name, options))) as StoreLock;
  }

  /** Like {@link StoreClient.tryLock}, and records when the lock is held. */
  override tryLock(name: Text, options?: LockOptions): Promise<StoreLock | undefined> {
    return this.#recordLock(name, () => super.tryLock(name, options));
  }

  async *#recordWatch<Item extends StoreChange | StoreCommit>(
    items: AsyncIterable<Item>,
    options: WatchOptions,
  ) {
    const prefix = options.key ?? options.prefix ?? '';
    const isKey = options.key !== undefined;
    let previous: number | undefined;
    for await (const item of items) {
      const { revision } = item;
      const isCommit = 'changes' in item;
      const changes = changesIn(item).map(messageOf);
      const start = (changes[0]?.revision ?? revision) - 1;
      const given = options.since ?? start;
      // A watch that starts within a transaction yields all of it.
      const since = previous ?? (isCommit && given < revision ? Math.min(given, start) : given);
      const last = isCommit ? revision : UNKNOWN_REVISION;
      const commits = [{ type: 'commit', first: UNKNOWN_REVISION, last, changes }] as const;
      const [request, reply] =
        isCommit || isKey
          ? ([
              { type: 'commits', prefix, isKey, since },
              { type: 'commits', revision, commits },
            ] as const)
          : ([
              { type: 'changes', prefix, since },
              { type: 'changed', revision, changes },
            ] as const);
      await this.#record(encodeRequest(request), async () => encodeReply(reply));
      previous = revision;
      yield item;
    }
  }

  async #recordLock(key: Text, acquire: () => Promise<StoreLock | undefined>) {
    let lock: StoreLock | undefined;
    const user = Buffer.concat([Buffer.from(LOCK_USER_PREFIX), Buffer.from(key)]);
    await this.#record(
      encodeRequest({ type: 'as', user, request: { type: 'status' } }),
      async () => {
        lock = await acquire();
        // Without a lock the call proves nothing.
        if (lock === undefined) return encodeReply({ type: 'denied' });
        return encodeReply({ type: 'status', revision: lock.token, keys: 0, expiring: 0 });
      },
    );
    return lock && this.#recordIsHeld(lock);
  }

  #recordIsHeld(lock: StoreLock): StoreLock {
    const request = heldRequest(lock);
    const get = (): boolean => {
      let holds = false;
      // The recorded call must start before the lock reads its clock.
      void this.#record(request, async () => {
        holds = Reflect.get(Object.getPrototypeOf(lock), 'isHeld', lock);
        return heldReply(holds);
      });
      return holds;
    };
    return Object.defineProperty(lock, 'isHeld', { get });
  }
}

const heldRequest = ({ condition: { key }, token }: StoreLock): Uint8Array =>
  encodeRequest({
    type: 'batch',
    watched: [{ type: 'unchanged', key, since: token }],
    requests: [],
  });

const heldReply = (holds: boolean): Uint8Array =>
  encodeReply({ type: 'batched', holds, replies: [] });

const changesIn = (item: StoreChange | StoreCommit): readonly StoreChange[] =>
  'changes' in item ? item.changes : [item];

const messageOf = ({ type, revision, key, value }: StoreChange) =>
  value === undefined
    ? ({ type: type === 'set' ? 'setLong' : type, revision, key } as const)
    : ({ type: 'set', revision, key, value } as const);
