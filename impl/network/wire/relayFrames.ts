/**
 * # Frames of relayed messages
 *
 * Like hellos, they start with magic bytes that no message starts with:
 *
 *     magic (8 bytes), then for each message: 0, or 1 for a reply (8), the client's end point, the message
 */
import type { EndPoint } from '../../../spec/framework/environment.ts';
import { endPoint } from '../../framework/endPoints.ts';
import { byteArray, u64 } from '../../framework/marshal.ts';
import { MAGIC_TEXTS } from './magic.ts';

/** A message of a client, or a reply to it. */
export interface RelayedMessage {
  readonly client: EndPoint;
  readonly bytes: Uint8Array;
  readonly isReply: boolean;
}

const MAGIC = new TextEncoder().encode(MAGIC_TEXTS.relay);
const BYTES = byteArray(Number.POSITIVE_INFINITY);

/** True if a frame carries relayed messages. */
export function isRelayFrame(frame: Uint8Array): boolean {
  if (frame[0] !== MAGIC[0]) return false; // Fast path for ordinary messages.
  return MAGIC.every((byte, index) => frame[index] === byte);
}

export function encodeRelayed(messages: readonly RelayedMessage[]): Uint8Array {
  let size = MAGIC.length;
  for (const { client, bytes } of messages) size += 8 + endPoint.size(client) + BYTES.size(bytes);
  const frame = Buffer.allocUnsafe(size);
  frame.set(MAGIC);
  let offset = MAGIC.length;
  for (const { client, bytes, isReply } of messages) {
    offset = u64.write(isReply ? 1 : 0, frame, offset);
    offset = BYTES.write(bytes, frame, endPoint.write(client, frame, offset));
  }
  return frame;
}

/** Decodes a frame that satisfies {@link isRelayFrame}. Stops at the first malformed message. */
export function decodeRelayed(frame: Uint8Array): readonly RelayedMessage[] {
  const messages: RelayedMessage[] = [];
  const input = { bytes: frame, at: MAGIC.length };
  while (input.at < frame.length) {
    const kind = u64.read(input);
    const client = kind === undefined ? undefined : endPoint.read(input);
    const bytes = client === undefined ? undefined : BYTES.read(input);
    if (client === undefined || bytes === undefined) break;
    messages.push({ client, bytes, isReply: kind === 1 });
  }
  return messages;
}
