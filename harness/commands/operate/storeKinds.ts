/**
 * # A common client interface for the `kv` and `sht` commands
 *
 * Keys are command-line arguments, and values are bytes. The service file determines which of the two types of
 * key-value store is used. Only its client is loaded.
 */
import { isUtf8 } from 'node:buffer';
import type { ClientOptions, ConnectionOptions } from '../../../impl/client/caller.ts';
import {
  readServiceIdentity,
  requireServiceType,
  type ServiceIdentity,
} from '../../../impl/identity/identity.ts';
import { KEY_INF } from '../../../impl/sht/messages.ts';
import { UsageError } from '../../../impl/support/usageError.ts';

export interface StoreAdapter {
  get(key: string): Promise<Uint8Array | undefined>;
  set(key: string, value: Uint8Array): Promise<void>;
  delete(key: string): Promise<void>;
  close(): void;
}

export interface StoreKind {
  /** Throws a {@link UsageError} if the store cannot accept this key or value. */
  check(key: string, value?: Uint8Array): void;
  /** The signal in `options` also aborts later requests. */
  connect(options: ClientOptions & ConnectionOptions): Promise<StoreAdapter>;
}

const textStore = (service: ServiceIdentity): StoreKind => ({
  check(_, value) {
    if (value === undefined || isUtf8(value)) return;
    throw new UsageError(
      `The value is not UTF-8, and services of type ${KV_TYPE} accept only text; those of type ${STORE_TYPE} `
        + 'accept any bytes',
    );
  },
  async connect(options) {
    const { KvClient } = await import('../../../impl/rsl/client/keyValueClient.ts');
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
});

const byteStore = (service: ServiceIdentity): StoreKind => ({
  check: () => {},
  async connect(options) {
    const { StoreClient } = await import('../../../impl/store/client/storeClient.ts');
    const client = await StoreClient.connect(service, { ...options, isBrief: true });
    return {
      get: (key) => client.get(key, options),
      set: (key, value) => client.set(key, value, options),
      delete: async (key) => void (await client.delete(key, options)),
      close: () => client.close(),
    };
  },
});

const sht = (service: string): StoreKind => ({
  check: (key) => void requireKeyNumber(key),
  async connect(options) {
    const { ShtClient } = await import('../../../impl/sht/client/client.ts');
    const client = await ShtClient.connect(service, options);
    return {
      get: (key) => client.get(requireKeyNumber(key), options),
      set: (key, value) => client.set(requireKeyNumber(key), value, options),
      delete: (key) => client.set(requireKeyNumber(key), undefined, options),
      close: () => client.close(),
    };
  },
});

const STORE_TYPE = 'IronRSLStore';
const KV_TYPE = 'IronRSLKV';

/** For each command, selects the kind of store from the service file. */
export const STORES = {
  kv(file: string) {
    const service = serviceOfType(file, STORE_TYPE, KV_TYPE);
    return (service.serviceType === STORE_TYPE ? byteStore : textStore)(service);
  },
  sht,
} as const satisfies Readonly<Record<string, (file: string) => StoreKind>>;

/** Reads a service file. Throws a {@link UsageError} unless the service supports ranges and conditions. */
export function requireOrderedStore(file: string): ServiceIdentity {
  const service = serviceOfType(file, STORE_TYPE, KV_TYPE);
  if (service.serviceType === STORE_TYPE) return service;
  throw new UsageError(
    `Service ${service.friendlyName} is of type ${KV_TYPE}, which can only get, set and delete; `
      + `services of type ${STORE_TYPE} have lists, conditions, times to live, locks, watches and users`,
  );
}

/** Reads a service file. Throws a {@link UsageError} for any other service type, which would not answer. */
export function serviceOfType(file: string, ...types: readonly string[]): ServiceIdentity {
  const service = readServiceIdentity(file);
  requireServiceType(service, ...types);
  return service;
}

/** Parses a hash table key in decimal, or in hexadecimal after 0x. Returns `undefined` if it is invalid. */
export function parseKey(text: string): bigint | undefined {
  const key = /^(?:\d{1,20}|0x[\da-f]{1,16})$/i.test(text) ? BigInt(text) : undefined;
  return key !== undefined && key < KEY_INF ? key : undefined;
}

function requireKeyNumber(text: string): bigint {
  const key = parseKey(text);
  if (key !== undefined) return key;
  throw new UsageError(
    `${text} is not a key: keys are whole numbers from 0 to ${KEY_INF - 1n}, in decimal or after 0x in `
      + 'hexadecimal',
  );
}
