/** # Each kind of call, through the `StoreClient` of any release */
import type { LockOptions, StoreClient, StoreLock } from '../../../../impl/client.ts';
import { type Call, furtherKeys, TTL_MS } from '../calls.ts';
import type { Load, Operation } from '../scenario.ts';

export interface LibraryContext {
  readonly store: StoreClient;
  readonly lockOptions: LockOptions;
  /** Keeps the lock until the program ends. */
  keep(call: Call, lock: StoreLock): void;
}

type Execute = (context: LibraryContext, call: Call, value: string) => Promise<unknown>;

const timeoutOf = ({ timeoutMs }: Load) => (timeoutMs === undefined ? {} : { timeout: timeoutMs });

export const LIBRARY_CALLS: Readonly<Record<Operation<'library'>, Execute>> = {
  get: ({ store }, { storedKey, load }) => store.get(storedKey, timeoutOf(load)),
  set: ({ store }, { key, load }, value) => store.set(key, value, timeoutOf(load)),
  delete: ({ store }, { key }) => store.delete(key),
  setWithTtl: ({ store }, { key }, value) => store.set(key, value, { ttl: TTL_MS }),
  expire: ({ store }, { key }) => store.expire(key, TTL_MS),
  persist: ({ store }, { storedKey }) => store.persist(storedKey),
  ttl: ({ store }, { storedKey }) => store.ttl(storedKey),
  increment: ({ store }, { key }) => store.execute({ type: 'add', key, amount: 1n }),
  append: ({ store }, { key }, value) => store.execute({ type: 'append', key, value }),
  compareAndSet: ({ store }, { key }, value) => store.compareAndSet(key, undefined, value),
  transaction: ({ store }, { key, storedKey }, value) =>
    store.transaction({
      conditions: [{ type: 'exists', key: storedKey }],
      operations: [
        { type: 'get', key: storedKey },
        { type: 'set', key, value },
      ],
    }),
  getMany: ({ store }, call) =>
    store.transaction({
      operations: [call.storedKey, ...furtherKeys(call)].map((key) => ({ type: 'get', key })),
    }),
  setMany: ({ store }, call, value) =>
    store.transaction({
      operations: [
        { type: 'set', key: call.key, value },
        ...furtherKeys(call).map((key) => ({ type: 'set', key, value: key }) as const),
      ],
    }),
  async list({ store }, { storedPrefix }) {
    for await (const _ of store.list({ prefix: storedPrefix }));
  },
  async watch({ store }, { key }, value) {
    const changes = store.watch({ prefix: key, since: await store.revision() });
    const ended = (): Promise<unknown> => changes.return();
    await Promise.all([changes.next().then(ended), store.set(key, value)]);
  },
  revision: ({ store }) => store.revision(),
  holder: ({ store }, { key }) => store.holder(key),
  lock: async ({ store, lockOptions }, { key }) => release(await store.lock(key, lockOptions)),
  tryLock: async ({ store, lockOptions }, { key }) =>
    release(await store.tryLock(key, lockOptions)),
  hold: async ({ store, lockOptions, keep }, call) =>
    keep(call, await store.lock(call.key, lockOptions)),
};

async function release(lock: StoreLock | undefined): Promise<void> {
  if (lock === undefined) throw new Error('a free lock was not granted');
  lock.signal.throwIfAborted();
  await lock.release();
}
