/**
 * # Long polls and streams
 *
 * A poll is a read of changes that a server answers from its local state, as soon as there is a change. It shares the
 * connection with the replica's messages. A poll and its reply are one frame each:
 *
 *     magic (8 bytes), the client's poll id (4), a request or a reply of the store
 *
 * A *stream* saves the client's next polls. Its frames have other magic bytes. In a poll they allow a stream, and in a
 * reply they mean that the server holds the next poll already: from the reply's revision, with the next id. So a client
 * that misses a reply accepts no later one.
 */
import { Limit, Probe } from '../framework/probes.ts';

export const POLL_FRAME = new Probe('storeServer', 'a poll or its reply is sent');

/** How long a server holds a poll while there is no change. */
export const POLL_MS = new Limit(2_000, {
  name: 'pollMs',
  scope: 'rejections',
  small: [200, 400],
  goal: 'a poll times out',
});

/** The maximum number of replies in a stream. The client reserves as many ids. */
export const STREAM_LENGTH = new Limit(16, {
  name: 'streamLength',
  scope: 'storeServer',
  small: [2, 4],
  goal: 'a stream of changes has all the replies that it may have',
});

const POLL_MAGIC = Buffer.from('Watching');
const STREAM_MAGIC = Buffer.from('WatchOn.');
const HEADER_BYTES = POLL_MAGIC.length + 4;

export interface PollFrame {
  readonly id: number;
  readonly message: Buffer;
  readonly isStream: boolean;
}

export function pollFrame(id: number, message: Uint8Array, isStream = false): Uint8Array {
  const frame = Buffer.allocUnsafe(HEADER_BYTES + message.length);
  frame.set(isStream ? STREAM_MAGIC : POLL_MAGIC);
  frame.writeUInt32BE(id >>> 0, POLL_MAGIC.length);
  frame.set(message, HEADER_BYTES);
  POLL_FRAME.hit();
  return frame;
}

/** Parses a poll frame. Returns `undefined` for a replica message, which never starts with the magic bytes. */
export function readPoll(frame: Uint8Array): PollFrame | undefined {
  const isStream = startsWith(frame, STREAM_MAGIC);
  if (frame.length < HEADER_BYTES || !(isStream || startsWith(frame, POLL_MAGIC))) return undefined;
  const bytes = Buffer.from(frame.buffer, frame.byteOffset, frame.length);
  return {
    id: bytes.readUInt32BE(POLL_MAGIC.length),
    message: bytes.subarray(HEADER_BYTES),
    isStream,
  };
}

function startsWith(frame: Uint8Array, magic: Uint8Array): boolean {
  for (let index = 0; index < magic.length; index++)
    if (frame[index] !== magic[index]) return false;
  return true;
}
