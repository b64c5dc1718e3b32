/**
 * # Chunked messages over connections that break
 *
 * Connects the transport's chunk sender to its chunk receiver. The connection may break at any time and lose everything
 * in flight, including replies. The message must still arrive intact (B0).
 */

import {
  ChunkReceiver,
  ChunkSender,
  decodeChunk,
  joinChunks,
} from '../../../impl/framework/chunkedTransfer.ts';
import type { ChunkedMessage } from '../../../impl/framework/io.ts';
import { WireViolation } from '../../../refinement/framework/violation.ts';
import { Random } from '../random.ts';

const MESSAGE_COUNT = 10;
const MAX_CHUNKS = 12;
const CHUNK_LENGTHS = [0, 1, 1000, 65_535, 65_536, 65_537, 300_000] as const;
const DISCONNECT_RATE = 0.05;
/** More steps than any transfer needs. */
const MAX_STEPS = 2000;
const MAX_MESSAGE_BYTES = 10_000_000;

/**
 * Transfers several random messages and returns the number of steps. Throws a violation if one does not arrive intact.
 */
export function checkChunkedTransfer(seed: number): number {
  const random = new Random(seed);
  let steps = 0;
  for (let count = 0; count < MESSAGE_COUNT; count++) steps += send(random);
  return steps;
}

function send(random: Random): number {
  const lengths = Array.from({ length: random.below(MAX_CHUNKS) }, () =>
    random.pick(CHUNK_LENGTHS),
  );
  const tasks: (() => void)[] = [];
  let frames: Uint8Array[] = [];
  const connect = () => ({
    writeFrames: (written: readonly (readonly Uint8Array[])[]) =>
      frames.push(...written.map((parts) => Buffer.concat(parts))),
  });
  let connection = connect();
  const sender = new ChunkSender(
    () => connection,
    (task) => tasks.push(task),
  );
  const receiver = new ChunkReceiver(MAX_MESSAGE_BYTES, (task) => tasks.push(task));
  const arrived: Uint8Array[] = [];
  receiver.deliver = ({ bytes }) => arrived.push(bytes);
  /** Delivers the next frame and returns the receiver's reply. */
  const deliver = (): Uint8Array | undefined => {
    const frame = frames.shift();
    const chunk = frame && decodeChunk(frame);
    return chunk && receiver.receive('a', chunk);
  };
  sender.send(messageOf(lengths));
  let steps = 0;
  for (; sender.isBusy && steps < MAX_STEPS; steps++) {
    if (random.happens(DISCONNECT_RATE)) {
      if (random.happens(0.5)) deliver();
      frames = [];
      connection = connect();
      sender.resume();
    } else if (random.happens(0.5)) {
      tasks.shift()?.();
    } else {
      const reply = deliver();
      const decoded = reply && decodeChunk(reply);
      if (decoded) sender.onReply(decoded);
    }
  }
  sender.end();
  while (tasks.length > 0) tasks.shift()?.();
  receiver.discard();
  const sent = joinChunks(messageOf(lengths)) ?? new Uint8Array(0);
  const isIntact = arrived.length > 0 && arrived.every((each) => Buffer.compare(each, sent) === 0);
  if (isIntact) return steps;
  const location = { host: 'a', step: steps, action: 'receives a chunk' };
  throw new WireViolation(location, { failed: 'a message in pieces arrives as it was sent' });
}

const messageOf = (lengths: readonly number[]): ChunkedMessage => ({
  chunks: lengths.map((length, index) => new Uint8Array(length).fill(index + 1)).values(),
  header: () => Uint8Array.of(0, lengths.length),
});
