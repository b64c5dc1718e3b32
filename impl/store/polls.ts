/**
 * # Polls
 *
 * A poll is a read of changes that a server answers from its own state, once there is something to tell. It travels beside
 * the messages of the replica, over the same connection. The poll and its answer are each one frame:
 *
 *     mark (8 bytes), the client's number for the poll (4), a request or a reply of the store
 */
import type { Text } from '../apps/messages.ts';
import type { UserRequest } from '../apps/storeMessages.ts';

/** How long a server keeps a poll for which there is no change, in milliseconds. */
export const POLL_MS = 2_000;

/**
 * The request of a poll that waits for a change of one key, and needs only the right to read that key. Its reply `holds`,
 * and has the store's revision, if there was none. Servers of earlier releases do not keep such polls.
 */
export const keyPoll = (key: Text, since: number): UserRequest => ({
  type: 'batch',
  watched: [{ type: 'unchanged', key, since }],
  requests: [{ type: 'status' }],
});

const MARK = Buffer.from('Watching');
const HEAD = MARK.length + 4;

export function pollFrame(id: number, message: Uint8Array): Uint8Array {
  const frame = Buffer.allocUnsafe(HEAD + message.length);
  frame.set(MARK);
  frame.writeUInt32BE(id, MARK.length);
  frame.set(message, HEAD);
  return frame;
}

/** What a frame has; nothing if it is a message of the replica, which never begins with the mark. */
export function readPoll(
  frame: Uint8Array,
): { readonly id: number; readonly message: Buffer } | undefined {
  if (frame[0] !== MARK[0] || frame.length < HEAD) return undefined;
  const bytes = Buffer.from(frame.buffer, frame.byteOffset, frame.length);
  if (MARK.compare(bytes, 0, MARK.length) !== 0) return undefined;
  return { id: bytes.readUInt32BE(MARK.length), message: bytes.subarray(HEAD) };
}
