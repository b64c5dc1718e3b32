/**
 * # The key-value store
 *
 * A map from keys to values, both of them texts. It answers three requests:
 *
 *     get(k):       the value of k, if it has one                     getFound, getUnfound
 *     set(k, v):    store′ = store with k ↦ v                         setSuccess
 *                   or, if that does not fit into the store, nothing  setFailure
 *     delete(k):    store′ = store without k                          deleteFound, deleteUnfound
 *
 * Any other request, and one with a key or a value that is too long, changes nothing. The reply is `invalidRequest`.
 *
 * A store has a greatest number of keys, and may have a budget in bytes. An entry takes as many bytes as its key and
 * its value have in UTF-8, and `ENTRY_BYTES` more. A full store still answers every get and every delete, and accepts
 * every value that is no longer than the key's present one.
 *
 * A serialized store is the list of its entries, sorted by the UTF-16 code units of the keys. Each entry is a key and
 * a value, written like the fields of a `set`. Entries are read in any order.
 *
 * ## Departures from IronFleet
 *
 * Follows `src/IronRSLKVServer/Service.cs`, which has no budget and writes entries in no particular order. From
 * malformed bytes it restores the entries before the first malformed one. Here such bytes are refused, because half a
 * store is not the store. A value that is too long for a reply is answered with `invalidRequest`; there, the reply
 * exceeds the limit.
 */
import { withEntry } from '../framework/arrivalMap.ts';
import { type Bytes, ofUtf8 } from '../framework/bytes.ts';
import { type Application, application, MAX_REPLY_BYTES } from './application.ts';
import {
  decodeReply,
  decodeRequest,
  encodeReply,
  field,
  type KeyValueReply,
  type KeyValueRequest,
  readField,
} from './keyValueMessages.ts';

export type Store = ReadonlyMap<string, string>;

/** How large a store may become. Texts are measured in UTF-16 code units. */
export interface Limits {
  readonly keys: number;
  readonly keyLength: number;
  readonly valueLength: number;
  /** In bytes. */
  readonly reply: number;
  /** The budget, in bytes; absent if there is none. */
  readonly stateBytes?: number;
}

/** What an entry takes besides its texts: about as much memory as a server needs for it. */
export const ENTRY_BYTES = 100;

const LIMITS: Limits = {
  keys: 100_000_000,
  keyLength: 0x10_0000,
  valueLength: 0x800_0000,
  reply: MAX_REPLY_BYTES,
};

/** A key-value store with these limits. */
export const keyValueWithin = (limits: Limits): Application =>
  application<Store>({
    name: 'KV',
    initial: new Map(),

    handle: (store, bytes) => {
      const request = decodeRequest(bytes);
      const [state, reply] =
        request !== undefined && isWithin(limits, request)
          ? answer(store, request, limits)
          : [store, INVALID];
      return { state, reply: fitting(encodeReply(reply), limits) };
    },

    reads: (bytes) => decodeRequest(bytes)?.type === 'get',

    serialize: (store) =>
      [...store.keys()]
        .sort()
        .map((key) => entryOf(key, store.get(key) as string))
        .join(''),

    deserialize: (bytes) => restore(bytes, limits),

    limitedTo: (stateBytes) => keyValueWithin({ ...limits, stateBytes }),

    decodeRequest,
    decodeReply,
  });

/** The key-value store with the limits of IronFleet's. */
export const keyValue: Application = keyValueWithin(LIMITS);

const INVALID: KeyValueReply = { type: 'invalidRequest' };

function answer(
  store: Store,
  request: KeyValueRequest,
  limits: Limits,
): readonly [Store, KeyValueReply] {
  const { key } = request;
  switch (request.type) {
    case 'get': {
      const value = store.get(key);
      return [store, value === undefined ? { type: 'getUnfound' } : { type: 'getFound', value }];
    }
    case 'set': {
      const after = withValue(store, key, request.value);
      return isAllowed(after, limits)
        ? [after, { type: 'setSuccess' }]
        : [store, { type: 'setFailure' }];
    }
    case 'delete':
      return store.has(key)
        ? [withValue(store, key, undefined), { type: 'deleteFound' }]
        : [store, { type: 'deleteUnfound' }];
  }
}

/** Whether a store of this size is allowed. */
const isAllowed = (store: Store, { keys, stateBytes }: Limits): boolean =>
  store.size <= keys && (stateBytes === undefined || bytesOf(store) <= stateBytes);

/** The size of an entry; 0 for a key without a value. */
const entryBytes = (key: string, value: string | undefined): number =>
  value === undefined ? 0 : ENTRY_BYTES + ofUtf8(key).length + ofUtf8(value).length;

/** The size of all entries of a store. */
function bytesOf(store: Store): number {
  let bytes = KNOWN_BYTES.get(store);
  if (bytes === undefined) {
    bytes = 0;
    for (const [key, value] of store) bytes += entryBytes(key, value);
    KNOWN_BYTES.set(store, bytes);
  }
  return bytes;
}

/** Known sizes of stores. Without them, each set would go through the whole store. */
const KNOWN_BYTES = new WeakMap<Store, number>();

/** The store in which a key has this value, or none. */
function withValue(store: Store, key: string, value: string | undefined): Store {
  const after = withEntry(store, key, value);
  const others = bytesOf(store) - entryBytes(key, store.get(key));
  KNOWN_BYTES.set(after, others + entryBytes(key, value));
  return after;
}

const entryOf = (key: string, value: string): Bytes => field(key) + field(value);

const isWithin = (limits: Limits, { key, value = '' }: { key: string; value?: string }): boolean =>
  key.length <= limits.keyLength && value.length <= limits.valueLength;

/**
 * The reply, if it is short enough. Bytes that are not UTF-8 grow up to three times when they are read as text, so a
 * stored value may be too long for a reply.
 */
const fitting = (reply: Bytes, limits: Limits): Bytes =>
  reply.length <= limits.reply ? reply : encodeReply(INVALID);

/** The store with these entries, in any order; nothing if the bytes are malformed. */
function restore(bytes: Bytes, limits: Limits): Store | undefined {
  const store = new Map<string, string>();
  for (let offset = 0; offset < bytes.length; ) {
    const key = readField(bytes, offset);
    const value = key && readField(bytes, key.end);
    if (key === undefined || value === undefined) return undefined;
    if (store.has(key.text)) return undefined;
    const entry = { key: key.text, value: value.text };
    const written = bytes.slice(offset, value.end);
    if (!isWithin(limits, entry) || entryOf(entry.key, entry.value) !== written) return undefined;
    store.set(entry.key, entry.value);
    offset = value.end;
  }
  return isAllowed(store, limits) ? store : undefined;
}
