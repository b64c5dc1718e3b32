/** # Requests by the client libraries */
import { KvClient } from '../../../../impl/rsl/client/keyValueClient.ts';
import { StoreClient } from '../../../../impl/rsl/client/storeClient.ts';
import { ShtClient } from '../../../../impl/sht/client/client.ts';
import { PREFIX, type Served } from '../served.ts';
import type { Reply, Request } from './script.ts';

export interface Connection {
  execute(request: Request): Promise<Reply>;
  /** Whether the server has closed it. A library connects again by itself. */
  readonly isLost?: boolean;
  readonly store?: StoreClient;
  close(): void;
}

const textOf = (value: Uint8Array | string | undefined): string | undefined =>
  value === undefined ? value : Buffer.from(value).toString();

/** Its requests have no time limit, so a reply that never comes is noticed. */
export async function connectLibrary(
  { type }: Served,
  file: string,
  relay: boolean,
): Promise<Connection> {
  const options = { timeout: Number.POSITIVE_INFINITY, relay };
  if (type === 'IronSHT') {
    const table = await ShtClient.connect(file, options);
    return { execute: (request) => ofTable(table, request), close: () => table.close() };
  }
  const store = await (type === 'IronRSLKV' ? KvClient : StoreClient).connect(file, options);
  return {
    ...{ execute: (request) => ofStore(store, request), close: () => store.close() },
    ...(store instanceof StoreClient && { store }),
  };
}

async function ofTable(table: ShtClient, { op, key, value }: Request): Promise<Reply> {
  if (op === 'get') return textOf(await table.get(BigInt(key)));
  await table.set(BigInt(key), op === 'set' ? Buffer.from(value) : undefined);
  return undefined;
}

async function ofStore(
  store: KvClient | StoreClient,
  { op, key, value, ttl }: Request,
): Promise<Reply> {
  if (op === 'get') return textOf(await store.get(key));
  if (op === 'delete') return store.delete(key);
  if (store instanceof KvClient) return void (await store.set(key, value));
  if (op === 'set') return store.set(key, value, { ttl });
  if (op === 'expire') return store.expire(key, ttl ?? 0);
  if (op === 'persist') return store.persist(key);
  if (op === 'ttl') return store.ttl(key).then((left) => (left === Infinity ? -1 : left));
  if (op === 'create') return store.compareAndSet(key, undefined, value);
  if (op === 'increment') return Number(await store.execute({ type: 'add', key, amount: 1n }));
  const keys: string[] = [];
  for await (const [found] of store.list({ prefix: PREFIX, keysOnly: true })) keys.push(`${found}`);
  return keys;
}
