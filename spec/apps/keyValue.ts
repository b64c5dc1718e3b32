/**
 * # The key-value store
 *
 * A map from string keys to string values. It handles three requests:
 *
 *     get(k):       the value of k, if it has one                     getFound, getUnfound
 *     set(k, v):    store′ = store with k ↦ v                         setSuccess
 *                   or, if that does not fit into the store, nothing  setFailure
 *     delete(k):    store′ = store without k                          deleteFound, deleteUnfound
 *
 * Any other request, and one with a key or a value that is too long, changes nothing. The reply is `invalidRequest`.
 *
 * A store has a maximum number of keys, and may have a budget in bytes. An entry costs the UTF-8 length of its key and
 * value, plus `ENTRY_BYTES`. A full store still serves every get and delete, and accepts any value that is no longer
 * than the key's current one.
 *
 * A serialized store is the list of its entries, sorted by the UTF-16 code units of the keys. Each entry is a key and
 * a value, written like the fields of a `set`. Entries are read in any order.
 *
 * ## Departures from IronFleet
 *
 * Follows `src/IronRSLKVServer/Service.cs`, which has no budget and writes entries in no particular order. From
 * malformed bytes it restores the entries before the first malformed one. Here such bytes are rejected, because a
 * partial restore loses data. A value that is too long for a reply is answered with `invalidRequest`; there, the reply
 * exceeds the limit.
 */

import { type Bytes, ofUtf8 } from '../framework/bytes.ts';
import { withEntry } from '../framework/insertionOrderMap.ts';
import { type Application, application, MAX_REPLY_BYTES } from './application.ts';
import {
  decodeReply,
  decodeRequest,
  encodeField,
  encodeReply,
  type KeyValueReply,
  type KeyValueRequest,
  readField,
} from './keyValueMessages.ts';

export type KeyValueState = ReadonlyMap<string, string>;

/** Size limits of a store. String lengths are in UTF-16 code units. */
export interface KeyValueLimits {
  readonly keys: number;
  readonly keyLength: number;
  readonly valueLength: number;
  /** The maximum reply size, in bytes. */
  readonly reply: number;
  /** The budget, in bytes; absent if there is none. */
  readonly stateBytes?: number;
}

/** The overhead of an entry besides its key and value: roughly the memory that a server needs for it. */
export const ENTRY_BYTES = 100;

export const LIMITS: KeyValueLimits = {
  keys: 100_000_000,
  keyLength: 0x10_0000,
  valueLength: 0x800_0000,
  reply: MAX_REPLY_BYTES,
};

export const keyValueWithLimits = (limits: KeyValueLimits): Application =>
  application<KeyValueState>({
    name: 'KV',
    initial: new Map(),

    handle: (store, bytes) => {
      const request = decodeRequest(bytes);
      const [state, reply] =
        request !== undefined && entryFits(limits, request)
          ? execute(store, request, limits)
          : [store, INVALID];
      return { state, reply: replyOrInvalid(encodeReply(reply), limits) };
    },

    reads: (bytes) => decodeRequest(bytes)?.type === 'get',

    serialize: (store) =>
      [...store.keys()]
        .sort()
        .map((key) => encodeEntry(key, store.get(key) as string))
        .join(''),

    deserialize: (bytes) => restore(bytes, limits),

    limitedTo: (stateBytes) => keyValueWithLimits({ ...limits, stateBytes }),

    decodeRequest,
    decodeReply,
  });

/** The key-value store with IronFleet's limits. */
export const keyValue: Application = keyValueWithLimits(LIMITS);

const INVALID: KeyValueReply = { type: 'invalidRequest' };

function execute(
  store: KeyValueState,
  request: KeyValueRequest,
  limits: KeyValueLimits,
): readonly [KeyValueState, KeyValueReply] {
  const { key } = request;
  switch (request.type) {
    case 'get': {
      const value = store.get(key);
      return [store, value === undefined ? { type: 'getUnfound' } : { type: 'getFound', value }];
    }
    case 'set': {
      const after = withValue(store, key, request.value);
      return storeFits(after, limits)
        ? [after, { type: 'setSuccess' }]
        : [store, { type: 'setFailure' }];
    }
    case 'delete':
      return store.has(key)
        ? [withValue(store, key, undefined), { type: 'deleteFound' }]
        : [store, { type: 'deleteUnfound' }];
  }
}

const storeFits = (store: KeyValueState, { keys, stateBytes }: KeyValueLimits): boolean =>
  store.size <= keys && (stateBytes === undefined || storeBytes(store) <= stateBytes);

/** The size of an entry; 0 for a key without a value. */
const entryBytes = (key: string, value: string | undefined): number =>
  value === undefined ? 0 : ENTRY_BYTES + ofUtf8(key).length + ofUtf8(value).length;

/** The size of all entries of a store. */
function storeBytes(store: KeyValueState): number {
  let bytes = SIZE_CACHE.get(store);
  if (bytes === undefined) {
    bytes = 0;
    for (const [key, value] of store) bytes += entryBytes(key, value);
    SIZE_CACHE.set(store, bytes);
  }
  return bytes;
}

/** Caches the sizes of stores, so that a set need not scan all entries. */
const SIZE_CACHE = new WeakMap<KeyValueState, number>();

/** Returns the store with `key` set to `value`, or deleted if `value` is `undefined`. */
function withValue(store: KeyValueState, key: string, value: string | undefined): KeyValueState {
  const after = withEntry(store, key, value);
  const otherBytes = storeBytes(store) - entryBytes(key, store.get(key));
  SIZE_CACHE.set(after, otherBytes + entryBytes(key, value));
  return after;
}

const encodeEntry = (key: string, value: string): Bytes => encodeField(key) + encodeField(value);

const entryFits = (
  limits: KeyValueLimits,
  { key, value = '' }: { key: string; value?: string },
): boolean => key.length <= limits.keyLength && value.length <= limits.valueLength;

/**
 * Replaces an oversized reply with `invalidRequest`. Invalid UTF-8 grows up to threefold when it is decoded, so a
 * stored value may be too long for a reply.
 */
const replyOrInvalid = (reply: Bytes, limits: KeyValueLimits): Bytes =>
  reply.length <= limits.reply ? reply : encodeReply(INVALID);

/** Parses entries in any order. Returns `undefined` if the bytes are malformed. */
function restore(bytes: Bytes, limits: KeyValueLimits): KeyValueState | undefined {
  const store = new Map<string, string>();
  for (let offset = 0; offset < bytes.length;) {
    const key = readField(bytes, offset);
    const value = key && readField(bytes, key.end);
    if (key === undefined || value === undefined) return undefined;
    if (store.has(key.text)) return undefined;
    const entry = { key: key.text, value: value.text };
    const encoded = bytes.slice(offset, value.end);
    if (!entryFits(limits, entry) || encodeEntry(entry.key, entry.value) !== encoded)
      return undefined;
    store.set(entry.key, entry.value);
    offset = value.end;
  }
  return storeFits(store, limits) ? store : undefined;
}
