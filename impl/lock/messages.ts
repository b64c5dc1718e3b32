/**
 * # The lock's messages
 *
 * Follows Impl/Lock/PacketParsing.i.dfy of IronFleet.
 */
import {
  type Codec,
  marshal as marshalWith,
  parse as parseWith,
  taggedUnion,
  u64,
} from '../framework/marshal.ts';

export type Message =
  /** Offers the lock for an epoch. */
  | { readonly type: 'transfer'; readonly epoch: number }
  /** Announces that the sender holds the lock in an epoch. */
  | { readonly type: 'locked'; readonly epoch: number };

const message: Codec<Message> = taggedUnion({
  transfer: { epoch: u64 },
  locked: { epoch: u64 },
});

/** Returns `undefined` unless the bytes are exactly one message. */
export const parse = (bytes: Uint8Array): Message | undefined => parseWith(message, bytes);

/** Throws a RangeError unless the epoch is an integer from 0 to `Number.MAX_SAFE_INTEGER`. */
export const marshal = (msg: Message): Uint8Array => marshalWith(message, msg);

/** Every message consists of a case number and an epoch. */
export const MAX_MESSAGE_BYTES = 16;
