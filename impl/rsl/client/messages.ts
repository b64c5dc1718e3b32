/** # What a client and a replica say to each other */
import { u64 } from '../../framework/marshal.ts';
import { CASE_OFFSET, type CachedReply, marshal, parse, READ_CASE } from '../messages.ts';

/** What a message has besides the request or the reply, in bytes. */
export const HEADER = 24;

/** A request as it is sent, but for its number, which {@link setNumber} gives it. */
export const requestMessage = (request: Uint8Array): Uint8Array =>
  marshal({ type: 'request', seqno: 0, request });

export function setNumber(message: Uint8Array, number: number): void {
  u64.write(number, message, 8);
}

/** The message of a request that needs no place in the log; the given one stays as it is. */
export function readMessage(message: Uint8Array): Uint8Array {
  const read = message.slice();
  read[CASE_OFFSET] = READ_CASE;
  return read;
}

/** The reply in a message, which is a view of it; nothing if that is anything else. */
export function readReply(message: Uint8Array): CachedReply | undefined {
  const msg = parse(message, false);
  return msg?.type === 'reply' ? msg : undefined;
}
