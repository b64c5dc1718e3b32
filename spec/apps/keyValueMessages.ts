/**
 * # Messages of the key-value store
 *
 * A message is a four-byte type followed by the *fields* of that type. A field is a four-byte length followed by that
 * many bytes of UTF-8. Trailing bytes are not allowed. Numbers are signed and big-endian.
 *
 * | request | fields | replies |
 * | --- | --- | --- |
 * | 1: get | key | 1: found, with the value · 2: not found |
 * | 2: set | key, value | 3: success · 4: failure |
 * | 3: delete | key | 5: found · 6: not found |
 * | any other | | 7: invalid request |
 *
 * Decoding a string never fails: invalid UTF-8 is read as U+FFFD. So different bytes may be the same key.
 *
 * ## Departures from IronFleet
 *
 * Follows `src/IronRSLKVServer/KVMessages.cs`. There, a request that is too short to have a key crashes the server.
 * Here it is invalid like any other.
 */
import { type Bytes, i32, ofUtf8, readI32, toUtf8 } from '../framework/bytes.ts';

export type KeyValueRequest =
  | { readonly type: 'get'; readonly key: string }
  | { readonly type: 'set'; readonly key: string; readonly value: string }
  | { readonly type: 'delete'; readonly key: string };

export type KeyValueReply =
  | { readonly type: 'getFound'; readonly value: string }
  | { readonly type: Exclude<keyof typeof REPLY_TYPES, 'getFound'> };

const REQUEST_TYPES = { get: 1, set: 2, delete: 3 } as const;

const REPLY_TYPES = {
  getFound: 1,
  getUnfound: 2,
  setSuccess: 3,
  setFailure: 4,
  deleteFound: 5,
  deleteUnfound: 6,
  invalidRequest: 7,
} as const;

export const encodeRequest = (request: KeyValueRequest): Bytes =>
  i32(REQUEST_TYPES[request.type])
  + encodeField(request.key)
  + (request.type === 'set' ? encodeField(request.value) : '');

/** Returns `undefined` if the bytes are not a valid request. */
export function decodeRequest(bytes: Bytes): KeyValueRequest | undefined {
  const type = readI32(bytes);
  const key = readField(bytes, 4);
  if (key === undefined) return undefined;
  switch (type) {
    case REQUEST_TYPES.get:
      return key.end === bytes.length ? { type: 'get', key: key.text } : undefined;
    case REQUEST_TYPES.delete:
      return key.end === bytes.length ? { type: 'delete', key: key.text } : undefined;
    case REQUEST_TYPES.set: {
      const value = readField(bytes, key.end);
      return value?.end === bytes.length
        ? { type: 'set', key: key.text, value: value.text }
        : undefined;
    }
    default:
      return undefined;
  }
}

export const encodeReply = (reply: KeyValueReply): Bytes =>
  i32(REPLY_TYPES[reply.type]) + (reply.type === 'getFound' ? encodeField(reply.value) : '');

/** Returns `undefined` if the bytes are not a valid reply. */
export function decodeReply(bytes: Bytes): KeyValueReply | undefined {
  const code = readI32(bytes);
  if (code === REPLY_TYPES.getFound) {
    const value = readField(bytes, 4);
    return value?.end === bytes.length ? { type: 'getFound', value: value.text } : undefined;
  }
  if (bytes.length !== 4) return undefined;
  return EMPTY_REPLIES.find(({ type }) => REPLY_TYPES[type] === code);
}

const EMPTY_REPLIES: readonly KeyValueReply[] = [
  { type: 'getUnfound' },
  { type: 'setSuccess' },
  { type: 'setFailure' },
  { type: 'deleteFound' },
  { type: 'deleteUnfound' },
  { type: 'invalidRequest' },
];

/** Encodes a string as length-prefixed UTF-8. */
export function encodeField(text: string): Bytes {
  const bytes = ofUtf8(text);
  return i32(bytes.length) + bytes;
}

/** The text of a field, and the offset of the byte after it. */
interface Field {
  readonly text: string;
  readonly end: number;
}

/** Reads the field at `offset`. Returns `undefined` if its length is missing or out of range. */
export function readField(bytes: Bytes, offset: number): Field | undefined {
  const length = readI32(bytes, offset);
  if (length === undefined || length < 0) return undefined;
  const start = offset + 4;
  const end = start + length;
  return end <= bytes.length ? { text: toUtf8(bytes.slice(start, end)), end } : undefined;
}
