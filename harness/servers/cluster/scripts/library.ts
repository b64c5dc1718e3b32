/** # Executes requests through the client libraries */

import type { SubmitOptions } from '../../../../impl/client/caller.ts';
import type { ServiceIdentity } from '../../../../impl/identity/identity.ts';
import type { ConnectOptions } from '../../../../impl/rsl/client/client.ts';
import { KvClient } from '../../../../impl/rsl/client/keyValueClient.ts';
import { ShtClient } from '../../../../impl/sht/client/client.ts';
import { StoreClient } from '../../../../impl/store/client/storeClient.ts';
import { PREFIX, type ServiceDeployment } from '../deployments.ts';
import type { ScriptReply, ScriptRequest } from './script.ts';

export type KeyRequest = Omit<ScriptRequest, 'service'>;

export interface ScriptConnection {
  /** A library's `get`, `set` and `delete` take the options. */
  execute(request: KeyRequest, options?: SubmitOptions): Promise<ScriptReply>;
  /** True if the server has closed the connection. A library client reconnects by itself. */
  readonly isLost?: boolean;
  readonly store?: StoreClient;
  close(): void;
}

const textOf = (value: Uint8Array | string | undefined): string | undefined =>
  value === undefined ? value : Buffer.from(value).toString();

export async function connectLibrary(
  { type }: ServiceDeployment,
  file: ServiceIdentity | string,
  options: ConnectOptions,
): Promise<ScriptConnection> {
  if (type === 'IronSHT') {
    const table = await ShtClient.connect(file, options);
    return { execute: (...args) => executeOnTable(table, ...args), close: () => table.close() };
  }
  const store = await (type === 'IronRSLKV' ? KvClient : StoreClient).connect(file, options);
  return {
    execute: (...args) => executeOnStore(store, ...args),
    close: () => store.close(),
    ...(store instanceof StoreClient && { store }),
  };
}

async function executeOnTable(
  table: ShtClient,
  { op, key, value }: KeyRequest,
  options?: SubmitOptions,
): Promise<ScriptReply> {
  if (op === 'get') return textOf(await table.get(BigInt(key), options));
  await table.set(BigInt(key), op === 'set' ? Buffer.from(value) : undefined, options);
  return undefined;
}

async function executeOnStore(
  store: KvClient | StoreClient,
  { op, key, value, ttl }: KeyRequest,
  options?: SubmitOptions,
): Promise<ScriptReply> {
  if (op === 'get') return textOf(await store.get(key, options));
  if (op === 'delete') return store.delete(key, options);
  if (store instanceof KvClient) return void (await store.set(key, value, options));
  if (op === 'set') return store.set(key, value, { ...options, ttl });
  if (op === 'expire') return store.expire(key, ttl ?? 0);
  if (op === 'persist') return store.persist(key);
  if (op === 'ttl')
    return store.ttl(key).then((remaining) => (remaining === Infinity ? -1 : remaining));
  if (op === 'create') return store.compareAndSet(key, undefined, value);
  if (op === 'increment') return Number(await store.execute({ type: 'add', key, amount: 1n }));
  const keys: string[] = [];
  for await (const [listedKey] of store.list({ prefix: PREFIX, keysOnly: true }))
    keys.push(`${listedKey}`);
  return keys;
}
