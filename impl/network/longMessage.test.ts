import { setImmediate as turn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { allocateAround, allocatePadded, LONG_BYTES } from '../framework/allocate.ts';
import { type ChunkFrame, decodeChunk, encodeChunk } from '../framework/chunkedTransfer.ts';
import { Inboxes } from './inboxes.ts';
import { LongReceiver, LongSender } from './longMessage.ts';
import { DEFAULT_LIMITS, newCounters } from './transportLimits.ts';

const read = (frame: Uint8Array): ChunkFrame => decodeChunk(frame) as ChunkFrame;

/** Two servers, with a connection that can break. */
class Pair {
  readonly inboxes = new Inboxes(DEFAULT_LIMITS, newCounters());
  readonly receiver = new LongReceiver('a', this.inboxes, 4 * LONG_BYTES, (frame) =>
    this.#answers.push(frame),
  );
  #connection = this.#connect();
  readonly sender = new LongSender(() => this.#connection);
  #frames: Uint8Array[] = [];
  #answers: Uint8Array[] = [];
  /** How many bytes were written. */
  carried = 0;

  break(): void {
    this.#frames = [];
    this.#answers = [];
    this.#connection = this.#connect();
    this.sender.resume();
  }

  /** Delivers for so many turns what is on its way. */
  async carry(turns: number): Promise<void> {
    for (; turns > 0; turns--) {
      await turn();
      for (const frame of this.#frames.splice(0)) {
        if (this.receiver.takes(read(frame))) this.receiver.take(read(frame));
      }
      for (const frame of this.#answers.splice(0)) this.sender.hear(read(frame));
    }
  }

  #connect() {
    return {
      writeFrames: (frames: readonly (readonly Uint8Array[])[]): void => {
        for (const parts of frames) {
          this.#frames.push(Buffer.concat(parts));
          this.carried += this.#frames.at(-1)?.length ?? 0;
        }
      },
    };
  }
}

const bytesOf = (length: number, seed: number): Uint8Array => {
  const bytes = allocatePadded(length);
  for (let at = 0; at < length; at++) bytes[at] = at * seed;
  return bytes;
};

test('long messages arrive in their order, and go on where a connection broke', async () => {
  const pair = new Pair();
  const messages = [bytesOf(2 * LONG_BYTES, 3), bytesOf(LONG_BYTES, 5)];
  for (const message of messages) pair.sender.send(message);
  expect(pair.sender.waiting).toBe(LONG_BYTES);
  await pair.carry(2);
  pair.break();
  for (const message of messages) {
    await pair.carry(30);
    expect(pair.inboxes.waiting).toBe(1);
    expect(Buffer.compare(pair.inboxes.receive()?.bytes ?? bytesOf(0, 0), message)).toBe(0);
  }
  await pair.carry(3);
  expect(pair.sender.isBusy).toBe(false);
  expect(pair.carried).toBeLessThan(4.5 * LONG_BYTES);
});

test('bytes go ahead, and the message is what a host makes of them', async () => {
  const pair = new Pair();
  const asked = bytesOf(LONG_BYTES, 3);
  let isKnown = false;
  pair.sender.sendAhead(asked, () => {
    isKnown = true;
  });
  await pair.carry(20);
  expect([isKnown, pair.inboxes.waiting]).toEqual([true, 0]);
  const message = allocateAround(asked, 100, 50).fill(9, 0, 124).fill(8, -50);
  const before = pair.carried;
  pair.sender.send(message);
  await pair.carry(3);
  expect(pair.carried - before).toBeLessThan(400);
  expect(Buffer.compare(pair.inboxes.receive()?.bytes ?? asked, message)).toBe(0);
});

test('bytes that no message needs are forgotten, and others have their turn', async () => {
  const pair = new Pair();
  const forget = pair.sender.sendAhead(bytesOf(LONG_BYTES, 3), () => {});
  const message = bytesOf(LONG_BYTES, 5);
  pair.sender.send(message);
  await pair.carry(20);
  expect(pair.inboxes.waiting).toBe(0);
  forget();
  await pair.carry(20);
  expect(Buffer.compare(pair.inboxes.receive()?.bytes ?? bytesOf(0, 0), message)).toBe(0);
});

test('a receiver takes nothing that does not fit', () => {
  const answers: ChunkFrame[] = [];
  const inboxes = new Inboxes(DEFAULT_LIMITS, newCounters());
  const receiver = new LongReceiver('a', inboxes, 1000, (frame) => answers.push(read(frame)));
  const length = (value: number): Buffer => {
    const bytes = Buffer.alloc(8);
    bytes.writeBigUInt64BE(BigInt(value));
    return bytes;
  };
  const take = (kind: ChunkFrame['kind'], place: number, bytes: Uint8Array, transfer = 1n) => {
    answers.length = 0;
    receiver.take(read(encodeChunk(kind, transfer, place, [bytes])));
    return answers.at(-1)?.kind;
  };
  expect(take('begin', 0, length(1001))).toBe('cancel');
  expect(take('begin', 0, length(63))).toBe('cancel');
  expect(take('begin', 0, length(100).subarray(1))).toBe('cancel');
  expect(take('begin', 0, length(100))).toBeUndefined();
  expect(take('piece', 1, new Uint8Array(37))).toBe('cancel');
  expect(take('begin', 0, length(100), 2n)).toBeUndefined();
  expect(take('end', 1, length(0), 2n)).toBe('cancel');
  for (const before of [9, 1 + 2 ** 16 + 64]) {
    expect(take('begin', 0, length(100), 3n)).toBeUndefined();
    expect(take('piece', 1, new Uint8Array(36), 3n)).toBe('confirm');
    expect(take('end', 2, length(before), 3n)).toBe('cancel');
  }
  expect(inboxes.waiting).toBe(0);
});
