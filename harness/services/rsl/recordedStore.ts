/**
 * # A store client that records its history
 *
 * Requests are recorded as they are sent. Watch and lock events are recorded when the program observes them, each as an
 * equivalent store request:
 *
 * | the program sees | the history has |
 * | --- | --- |
 * | a change | a read of the changes since the one before |
 * | that it has taken a lock | a read of the revision, which returns the token, on behalf of a user named after the lock |
 * | that `isHeld` is true | a batch that finds the lock's key unchanged since the token |
 */
import type { Text } from '../../../impl/apps/messages.ts';
import type { RslClient } from '../../../impl/rsl/client/client.ts';
import type { LockOptions, StoreLock } from '../../../impl/store/client/lock.ts';
import { StoreClient } from '../../../impl/store/client/storeClient.ts';
import type { StoreChange, WatchOptions } from '../../../impl/store/client/storeWatch.ts';
import { encodeReply, encodeRequest } from '../../../impl/store/machine/storeMessages.ts';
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
    return this.#recordChanges(super.watch(options), options);
  }

  /** Like {@link StoreClient.lock}, and records when the lock is held. */
  override async lock(name: Text, options?: LockOptions): Promise<StoreLock> {
    return (await this.#recordLock(name, () => super.lock(name, options))) as StoreLock;
  }

  /** Like {@link StoreClient.tryLock}, and records when the lock is held. */
  override tryLock(name: Text, options?: LockOptions): Promise<StoreLock | undefined> {
    return this.#recordLock(name, () => super.tryLock(name, options));
  }

  async *#recordChanges(changes: AsyncIterable<StoreChange>, options: WatchOptions) {
    let { prefix = '', since } = options;
    for await (const change of changes) {
      const { type, revision, key, value } = change;
      const request = encodeRequest({ type: 'changes', prefix, since: since ?? revision - 1 });
      const observedChange =
        value === undefined
          ? ({ type: type === 'set' ? 'setLong' : type, revision, key } as const)
          : ({ type: 'set', revision, key, value } as const);
      await this.#record(request, async () =>
        encodeReply({ type: 'changed', revision, changes: [observedChange] }),
      );
      since = revision;
      yield change;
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
    return lock && this.#recordIsHeld(key, lock);
  }

  #recordIsHeld(key: Text, lock: StoreLock): StoreLock {
    const watched = [{ type: 'unchanged', key, since: lock.token }] as const;
    const request = encodeRequest({ type: 'batch', watched, requests: [] });
    const get = (): boolean => {
      let holds = false;
      // The recorded call must start before the lock reads its clock.
      void this.#record(request, async () => {
        holds = Reflect.get(Object.getPrototypeOf(lock), 'isHeld', lock);
        return encodeReply({ type: 'batched', holds, replies: [] });
      });
      return holds;
    };
    return Object.defineProperty(lock, 'isHeld', { get });
  }
}
