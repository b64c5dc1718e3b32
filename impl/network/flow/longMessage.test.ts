import { setImmediate as turn } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { allocateAround, allocatePadded, LONG_BYTES } from '../../framework/allocate.ts';
import { type ChunkFrame, decodeChunk, encodeChunk } from '../../framework/chunkedTransfer.ts';
import { DEFAULT_LIMITS, newCounters } from '../transportLimits.ts';
import { Inboxes } from './inboxes.ts';
import { LongReceiver, LongSender } from './longMessage.ts';

const decode = (frame: Uint8Array): ChunkFrame => decodeChunk(frame) as ChunkFrame;

/** Two servers, with a connection that can break. */
class Pair {
  readonly inboxes = new Inboxes(DEFAULT_LIMITS, newCounters());
  readonly receiver = new LongReceiver('a', this.inboxes, 4 * LONG_BYTES.value, (frame) =>
    this.#answers.push(frame),
  );
  #connection = this.#connect();
  readonly sender = new LongSender(() => this.#connection);
  #frames: Uint8Array[] = [];
  #answers: Uint8Array[] = [];
  bytesWritten = 0;

  break(): void {
    this.#frames = [];
    this.#answers = [];
    this.#connection = this.#connect();
    this.sender.resume();
  }

  /** Delivers the frames in flight, for this many event loop turns. */
  async deliver(turns: number): Promise<void> {
    for (; turns > 0; turns--) {
      await turn();
      for (const frame of this.#frames.splice(0)) {
        if (this.receiver.accepts(decode(frame))) this.receiver.receive(decode(frame));
      }
      for (const frame of this.#answers.splice(0)) this.sender.onReply(decode(frame));
    }
  }

  #connect() {
    return {
      writeFrames: (frames: readonly (readonly Uint8Array[])[]): void => {
        for (const parts of frames) {
          this.#frames.push(Buffer.concat(parts));
          this.bytesWritten += this.#frames.at(-1)?.length ?? 0;
        }
      },
    };
  }
}

const bytesOf = (length: number, seed: number): Uint8Array => {
  const bytes = allocatePadded(length);
  for (let offset = 0; offset < length; offset++) bytes[offset] = offset * seed;
  return bytes;
};

test('long messages arrive in order, and resume after a broken connection', async () => {
  const pair = new Pair();
  const messages = [bytesOf(2 * LONG_BYTES.value, 3), bytesOf(LONG_BYTES.value, 5)];
  for (const message of messages) pair.sender.send(message);
  expect(pair.sender.queuedBytes).toBe(LONG_BYTES.value);
  await pair.deliver(2);
  pair.break();
  for (const message of messages) {
    await pair.deliver(30);
    expect(pair.inboxes.waiting).toBe(1);
    expect(Buffer.compare(pair.inboxes.receive()?.bytes ?? bytesOf(0, 0), message)).toBe(0);
  }
  await pair.deliver(3);
  expect(pair.sender.isBusy).toBe(false);
  expect(pair.bytesWritten).toBeLessThan(4.5 * LONG_BYTES.value);
});

test('after a body is sent ahead, the message needs only its prefix and suffix', async () => {
  const pair = new Pair();
  const request = bytesOf(LONG_BYTES.value, 3);
  let isDelivered = false;
  pair.sender.sendAhead(request, () => {
    isDelivered = true;
  });
  await pair.deliver(20);
  expect([isDelivered, pair.inboxes.waiting]).toEqual([true, 0]);
  const message = allocateAround(request, 100, 50).fill(9, 0, 124).fill(8, -50);
  const before = pair.bytesWritten;
  pair.sender.send(message);
  await pair.deliver(3);
  expect(pair.bytesWritten - before).toBeLessThan(400);
  expect(Buffer.compare(pair.inboxes.receive()?.bytes ?? request, message)).toBe(0);
});

test('discarding an unused body unblocks the next message', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const pair = new Pair();
  const discard = pair.sender.sendAhead(bytesOf(LONG_BYTES.value, 3), () => {});
  const message = bytesOf(LONG_BYTES.value, 5);
  pair.sender.send(message);
  await pair.deliver(20);
  expect(pair.inboxes.waiting).toBe(0);
  discard();
  await pair.deliver(20);
  expect(Buffer.compare(pair.inboxes.receive()?.bytes ?? bytesOf(0, 0), message)).toBe(0);
});

test('a message does not wait for unused bodies, such as those of retried requests', async () => {
  const pair = new Pair();
  const delivered: number[] = [];
  for (const seed of [1, 2, 3])
    pair.sender.sendAhead(bytesOf(LONG_BYTES.value, seed), () => delivered.push(seed));
  await pair.deliver(30);
  const messages = [bytesOf(LONG_BYTES.value, 5), bytesOf(LONG_BYTES.value, 7)];
  for (const message of messages) pair.sender.send(message);
  for (const message of messages) {
    await pair.deliver(30);
    expect(Buffer.compare(pair.inboxes.receive()?.bytes ?? bytesOf(0, 0), message)).toBe(0);
  }
  await pair.deliver(30);
  expect(delivered).toEqual([1, 2]);
});

test.for([
  ['unused', 1],
  ['used soon', 2],
] as const)(
  'a message waits only briefly behind a body that was in flight and is %s',
  async ([use, count]) => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    const pair = new Pair();
    const request = bytesOf(LONG_BYTES.value, 3);
    pair.sender.sendAhead(request, () => {});
    pair.sender.send(bytesOf(LONG_BYTES.value, 5));
    await pair.deliver(20);
    vi.advanceTimersByTime(30);
    if (use === 'used soon') pair.sender.send(allocateAround(request, 100, 50));
    vi.advanceTimersByTime(20);
    let received = 0;
    for (let round = 0; round < 3; round++) {
      await pair.deliver(20);
      if (pair.inboxes.receive() !== undefined) received++;
    }
    expect(received).toBe(count);
    expect(pair.bytesWritten).toBeLessThan(2.1 * LONG_BYTES.value);
  },
);

test('a queued body counts against the limit only once it has a message', () => {
  const { sender } = new Pair();
  const requests = [1, 2, 3].map((seed) => bytesOf(LONG_BYTES.value, seed));
  for (const request of requests) sender.sendAhead(request, () => {});
  expect(sender.queuedBytes).toBe(0);
  sender.send(allocateAround(requests[1] as Uint8Array, 100, 50));
  expect(sender.queuedBytes).toBe(LONG_BYTES.value);
});

test('unused bodies do not time out one after another', async () => {
  const pair = new Pair();
  const released: number[] = [];
  const [discard] = [1, 2, 3].map((seed) =>
    pair.sender.sendAhead(bytesOf(LONG_BYTES.value, seed), () => released.push(seed)),
  );
  await pair.deliver(30);
  discard();
  expect([released, pair.sender.isBusy]).toEqual([[1, 2, 3], false]);
});

test('the receiver cancels a transfer on an invalid frame', () => {
  const answers: ChunkFrame[] = [];
  const inboxes = new Inboxes(DEFAULT_LIMITS, newCounters());
  const receiver = new LongReceiver('a', inboxes, 1000, (frame) => answers.push(decode(frame)));
  const length = (value: number): Buffer => {
    const bytes = Buffer.alloc(8);
    bytes.writeBigUInt64BE(BigInt(value));
    return bytes;
  };
  const receive = (kind: ChunkFrame['kind'], index: number, bytes: Uint8Array, transfer = 1n) => {
    answers.length = 0;
    receiver.receive(decode(encodeChunk(kind, transfer, index, [bytes])));
    return answers.at(-1)?.kind;
  };
  expect(receive('begin', 0, length(1001))).toBe('cancel');
  expect(receive('begin', 0, length(63))).toBe('cancel');
  expect(receive('begin', 0, length(100).subarray(1))).toBe('cancel');
  expect(receive('begin', 0, length(100))).toBeUndefined();
  expect(receive('chunk', 1, new Uint8Array(37))).toBe('cancel');
  expect(receive('begin', 0, length(100), 2n)).toBeUndefined();
  expect(receive('end', 1, length(0), 2n)).toBe('cancel');
  for (const before of [9, 1 + 2 ** 16 + 64]) {
    expect(receive('begin', 0, length(100), 3n)).toBeUndefined();
    expect(receive('chunk', 1, new Uint8Array(36), 3n)).toBe('confirm');
    expect(receive('end', 2, length(before), 3n)).toBe('cancel');
  }
  expect(inboxes.waiting).toBe(0);
});
