/**
 * # Client codecs for the key-value store
 *
 * Encodes the requests and decodes the replies that `spec/apps/keyValueMessages.ts` defines. Keys and values are UTF-8
 * text.
 *
 * Follows src/IronRSLKVServer/KVMessages.cs of IronFleet.
 */
import { isUtf8 } from 'node:buffer';
import { LIMITS } from '../../../spec/apps/keyValue.ts';
import {
  decode,
  encode,
  type FieldCodec,
  type IncomingMessage,
  type MessageTable,
  oneOf,
  type Text,
  text,
} from '../../apps/messages.ts';

/** The limits behind the reply `invalidRequest`. */
export const LIMITS_TEXT = `the limits are ${LIMITS.keyLength} characters per key and ${LIMITS.valueLength} per value`;

/** As in the original, a byte order mark is a character like any other. */
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

const { size, write, read } = text((input) => decoder.decode(input.field()));

/** Rejects invalid UTF-8, because the store holds text and would not return such bytes unchanged. */
const TEXT: FieldCodec<Text, string> = {
  size(value) {
    const length = size(value);
    if (typeof value !== 'string' && !isUtf8(value)) {
      throw new TypeError('the bytes are not UTF-8, and keys and values must be text');
    }
    return length;
  },
  write,
  read,
};

const REQUEST = oneOf({
  get: { number: 1, fields: { key: TEXT } },
  set: { number: 2, fields: { key: TEXT, value: TEXT } },
  delete: { number: 3, fields: { key: TEXT } },
});

/** The types have the original's names. */
const REPLIES = {
  getFound: { number: 1, fields: { value: TEXT } },
  getUnfound: { number: 2, fields: {} },
  setSuccess: { number: 3, fields: {} },
  setFailure: { number: 4, fields: {} },
  deleteFound: { number: 5, fields: {} },
  deleteUnfound: { number: 6, fields: {} },
  invalidRequest: { number: 7, fields: {} },
} as const satisfies MessageTable;

const REPLY = oneOf(REPLIES);

export type KeyValueReply = IncomingMessage<typeof REPLIES>;

export const getRequest = (key: Text): Uint8Array => encode(REQUEST, { type: 'get', key });

export const setRequest = (key: Text, value: Text): Uint8Array =>
  encode(REQUEST, { type: 'set', key, value });

export const deleteRequest = (key: Text): Uint8Array => encode(REQUEST, { type: 'delete', key });

/** Returns `undefined` if the reply is malformed. */
export const readKeyValueReply = (bytes: Uint8Array): KeyValueReply | undefined =>
  decode(REPLY, bytes);
