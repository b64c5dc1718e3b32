/**
 * # Stores as a shell sees them
 *
 * Keys are words, and values are bytes. A key-value store is of one of two types, which the service file tells.
 */
import { isUtf8 } from 'node:buffer';
import type { ClientOptions, ConnectionOptions } from '../../../impl/client/caller.ts';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import {
  readServiceIdentity,
  requireServiceType,
  type ServiceIdentity,
} from '../../../impl/identity/identity.ts';
import { KvClient } from '../../../impl/rsl/client/keyValueClient.ts';
import { StoreClient } from '../../../impl/rsl/client/storeClient.ts';
import { ShtClient } from '../../../impl/sht/client/client.ts';
import { KEY_INF } from '../../../impl/sht/client/messages.ts';

export interface Store {
  get(key: string): Promise<Uint8Array | undefined>;
  set(key: string, value: Uint8Array): Promise<void>;
  delete(key: string): Promise<void>;
  close(): void;
}

export interface StoreKind {
  /** Throws a {@link UsageError} for what the store cannot take. */
  check(key: string, value?: Uint8Array): void;
  /** The signal ends requests, too. */
  connect(service: string, options: ClientOptions & ConnectionOptions): Promise<Store>;
}

const texts: StoreKind = {
  check(_, value) {
    if (value === undefined || isUtf8(value)) return;
    throw new UsageError(
      `The value is not UTF-8, and services of type ${TEXTS} take only texts; those of type ${STORE} `
        + 'take any bytes',
    );
  },
  async connect(service, options) {
    const client = await KvClient.connect(service, options);
    return {
      async get(key) {
        const value = await client.get(key, options);
        return value === undefined ? undefined : Buffer.from(value);
      },
      set: (key, value) => client.set(key, value, options),
      delete: async (key) => void (await client.delete(key, options)),
      close: () => client.close(),
    };
  },
};

const store: StoreKind = {
  check: () => {},
  async connect(service, options) {
    const client = await StoreClient.connect(service, options);
    return {
      get: (key) => client.get(key, options),
      set: (key, value) => client.set(key, value, options),
      delete: async (key) => void (await client.delete(key, options)),
      close: () => client.close(),
    };
  },
};

const sht: StoreKind = {
  check: (key) => void keyOf(key),
  async connect(service, options) {
    const client = await ShtClient.connect(service, options);
    return {
      get: (key) => client.get(keyOf(key), options),
      set: (key, value) => client.set(keyOf(key), value, options),
      delete: (key) => client.set(keyOf(key), undefined, options),
      close: () => client.close(),
    };
  },
};

/** The types of key-value stores. */
const STORE = 'IronRSLStore';
const TEXTS = 'IronRSLKV';

/** What each command asks, by the service file. */
export const STORES = {
  kv: (file: string) => (serviceOfType(file, STORE, TEXTS).serviceType === STORE ? store : texts),
  sht: () => sht,
} as const satisfies Readonly<Record<string, (file: string) => StoreKind>>;

/** The service, if it has ranges and conditions. Throws a {@link UsageError} if not. */
export function orderedStore(file: string): ServiceIdentity {
  const service = serviceOfType(file, STORE, TEXTS);
  if (service.serviceType === STORE) return service;
  throw new UsageError(
    `Service ${service.friendlyName} is of type ${TEXTS}, which can only get, set and delete; `
      + `services of type ${STORE} have lists, conditions, times to live, watches and users`,
  );
}

/** Throws a {@link UsageError} for a file of another service, which would not answer. */
export function serviceOfType(file: string, ...types: readonly string[]): ServiceIdentity {
  const service = readServiceIdentity(file);
  requireServiceType(service, ...types);
  return service;
}

/** A key of a hash table, in decimal or after 0x in hexadecimal; nothing for what is none. */
export function readKey(word: string): bigint | undefined {
  const key = /^(?:\d{1,20}|0x[\da-f]{1,16})$/i.test(word) ? BigInt(word) : undefined;
  return key !== undefined && key < KEY_INF ? key : undefined;
}

function keyOf(word: string): bigint {
  const key = readKey(word);
  if (key !== undefined) return key;
  throw new UsageError(
    `${word} is no key: keys are whole numbers from 0 to ${KEY_INF - 1n}, in decimal or after 0x in `
      + 'hexadecimal',
  );
}
