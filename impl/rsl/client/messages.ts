/** # The client's side of the request and reply messages */
import { u64 } from '../../framework/marshal.ts';
import { CASE_OFFSET, type CachedReply, marshal, parse, READ_CASE } from '../messages.ts';

/** The bytes that precede the payload of a request or a reply. */
export const HEADER_BYTES = 24;

/** Encodes a request. {@link setSeqno} fills in its sequence number later. */
export const requestMessage = (request: Uint8Array): Uint8Array =>
  marshal({ type: 'request', seqno: 0, request });

export function setSeqno(message: Uint8Array, seqno: number): void {
  u64.write(seqno, message, 8);
}

/** Returns a copy of a request message, marked as a read that can bypass the log. */
export function toReadMessage(message: Uint8Array): Uint8Array {
  const read = message.slice();
  read[CASE_OFFSET] = READ_CASE;
  return read;
}

/** Returns the sequence number up to which a `forgotten` message refuses requests, or `undefined` for any other. */
export function readForgotten(message: Uint8Array): number | undefined {
  const msg = parse(message, false);
  return msg?.type === 'forgotten' ? msg.seqno : undefined;
}

/** Parses a reply without copying its bytes. Returns `undefined` for any other message. */
export function readReply(message: Uint8Array): CachedReply | undefined {
  const msg = parse(message, false);
  return msg?.type === 'reply' ? msg : undefined;
}
