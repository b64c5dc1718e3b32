/**
 * # Long polls
 *
 * A poll is a read of changes that a server answers from its local state, as soon as there is a change. It shares the
 * connection with the replica's messages. A poll and its reply are one frame each:
 *
 *     magic (8 bytes), the client's poll id (4), a request or a reply of the store
 */

/** How long a server holds a poll while there is no change. */
export const POLL_MS = 2_000;

const MAGIC = Buffer.from('Watching');
const HEADER_BYTES = MAGIC.length + 4;

export function pollFrame(id: number, message: Uint8Array): Uint8Array {
  const frame = Buffer.allocUnsafe(HEADER_BYTES + message.length);
  frame.set(MAGIC);
  frame.writeUInt32BE(id, MAGIC.length);
  frame.set(message, HEADER_BYTES);
  return frame;
}

/** Parses a poll frame. Returns `undefined` for a replica message, which never starts with the magic bytes. */
export function readPoll(
  frame: Uint8Array,
): { readonly id: number; readonly message: Buffer } | undefined {
  if (frame[0] !== MAGIC[0] || frame.length < HEADER_BYTES) return undefined;
  const bytes = Buffer.from(frame.buffer, frame.byteOffset, frame.length);
  if (MAGIC.compare(bytes, 0, MAGIC.length) !== 0) return undefined;
  return { id: bytes.readUInt32BE(MAGIC.length), message: bytes.subarray(HEADER_BYTES) };
}
