import { setImmediate as turn } from 'node:timers/promises';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { ChunkedMessage } from './io.ts';
import {
  decodePiece,
  encodePiece,
  isPieceFrame,
  joinPieces,
  type PieceFrame,
  PieceReceiver,
  PieceSender,
} from './pieces.ts';

const read = (frame: Uint8Array): PieceFrame => {
  expect(isPieceFrame(frame)).toBe(true);
  return decodePiece(frame) as PieceFrame;
};

/** A message of pieces that are so long, whose header tells how many were asked for. */
class Written implements ChunkedMessage {
  readonly pieces: Iterator<Uint8Array>;
  asked = 0;
  hasReturned = false;
  isPossible = true;

  constructor(lengths: readonly number[]) {
    this.pieces = {
      next: () => {
        const length = lengths[this.asked];
        if (length === undefined) return { done: true, value: undefined };
        return { done: false, value: new Uint8Array(length).fill(++this.asked) };
      },
      return: () => {
        this.hasReturned = true;
        return { done: true, value: undefined };
      },
    };
  }

  header(): Uint8Array | undefined {
    return this.isPossible ? Uint8Array.of(0, this.asked) : undefined;
  }
}

/** A connection that delivers when the test says so, and loses the rest when it breaks. */
class Link {
  readonly frames: Uint8Array[] = [];
  writeFrames(frames: readonly (readonly Uint8Array[])[]): void {
    this.frames.push(...frames.map((parts) => Buffer.concat(parts)));
  }
}

const LENGTHS = fc.array(fc.constantFrom(0, 1, 1000, 65_535, 65_536, 65_537, 300_000), {
  maxLength: 20,
});

describe('a message in pieces', () => {
  test('arrives as it was written, wherever connections break', async () => {
    const moves = fc.array(fc.record({ deliver: fc.nat(8), breaks: fc.boolean() }));
    await fc.assert(
      fc.asyncProperty(LENGTHS, moves, async (lengths, then) => {
        let link = new Link();
        const sender = new PieceSender(() => link);
        const receiver = new PieceReceiver(10_000_000);
        const came: Uint8Array[] = [];
        receiver.deliver = ({ bytes }) => came.push(bytes);
        sender.send(new Written(lengths));
        const deliver = () => {
          const frame = link.frames.shift();
          const answer = frame && receiver.take('a', read(frame));
          if (answer) sender.hear(read(answer));
        };
        for (const { deliver: count, breaks } of then) {
          await turn();
          for (let index = 0; index < count; index++) deliver();
          if (!breaks) continue;
          link = new Link();
          sender.resume();
        }
        while (sender.isBusy) {
          deliver();
          await turn();
        }
        while (receiver.isReceiving) await turn();
        // A message of one frame may be repeated, as any other.
        const sent = joinPieces(new Written(lengths)) as Uint8Array;
        for (const message of came) expect(Buffer.compare(message, sent)).toBe(0);
        expect(came.length).toBeGreaterThan(0);
      }),
      { numRuns: 60 },
    );
  });

  test('is written no further than a bounded part of it is under way', async () => {
    const link = new Link();
    const sender = new PieceSender(() => link);
    const message = new Written(Array.from({ length: 1000 }, () => 60_000));
    sender.send(message);
    for (let index = 0; index < 100; index++) await turn();
    expect(message.asked).toBeLessThan(20);
    sender.end();
    expect(message.hasReturned).toBe(true);
  });

  test('is given up where the receiver does not know its beginning, or has another', () => {
    const receiver = new PieceReceiver(100);
    const answer = (src: string, frame: Uint8Array) => {
      const taken = receiver.take(src, read(frame));
      return taken && [read(taken).kind, read(taken).place];
    };
    const piece = (transfer: bigint, place: number, length = 10) =>
      encodePiece('piece', transfer, place, [new Uint8Array(length)]);
    expect(answer('a', piece(1n, 3))).toEqual(['cancel', 0]);
    expect(answer('a', piece(1n, 0))).toEqual(['confirm', 1]);
    expect(answer('b', piece(1n, 1))).toEqual(['cancel', 0]);
    expect(answer('a', piece(1n, 2))).toEqual(['confirm', 1]);
    expect(answer('a', piece(1n, 0))).toEqual(['confirm', 1]);
    expect(receiver.isReceiving).toBe(true);
    expect(answer('b', piece(2n, 0))).toEqual(['confirm', 1]);
    expect(answer('a', piece(1n, 1))).toEqual(['cancel', 0]);
    expect(answer('b', piece(2n, 1, 91))).toEqual(['cancel', 0]);
    expect(receiver.isReceiving).toBe(false);
    expect(answer('b', piece(3n, 0))).toEqual(['confirm', 1]);
    expect(answer('b', encodePiece('cancel', 3n, 0))).toBeUndefined();
    expect(receiver.isReceiving).toBe(false);
  });

  test('is prepared in steps before it is delivered, unless it is needed no longer', async () => {
    const receiver = new PieceReceiver(100);
    const told: string[] = [];
    receiver.deliver = ({ src, bytes }) => told.push(`${bytes.length} bytes from ${src}`);
    let steps = 0;
    receiver.prepare = function* ({ bytes }) {
      told.push(`prepares ${bytes.length} bytes`);
      while (steps-- > 0) yield;
      told.push('is prepared');
    };
    const send = (transfer: bigint) => {
      receiver.take('a', read(encodePiece('piece', transfer, 0, [new Uint8Array(10)])));
      receiver.take('a', read(encodePiece('header', transfer, 1, [new Uint8Array(2)])));
    };
    steps = 1000;
    send(1n);
    while (receiver.isReceiving) await turn();
    expect(told.splice(0)).toEqual(['prepares 12 bytes', 'is prepared', '12 bytes from a']);
    steps = Number.POSITIVE_INFINITY;
    send(2n);
    while (told.length === 0) await turn();
    expect(receiver.isReceiving).toBe(true);
    receiver.forget();
    steps = 0;
    await turn();
    expect(told).toEqual(['prepares 12 bytes']);
  });

  test('has more on its way as long as it gets faster by that', () => {
    /** How many frames are on their way at most, if each takes so long besides the round trip. */
    const framesOnTheirWay = (frameMs: number): number => {
      let now = 0;
      const turns: (() => void)[] = [];
      const link = new Link();
      const sender = new PieceSender(
        () => link,
        (turn) => turns.push(turn),
        () => now,
      );
      const receiver = new PieceReceiver(1e9);
      sender.send(new Written(Array.from({ length: 2000 }, () => 65_536)));
      let most = 0;
      for (let trips = 0; trips < 10; trips++) {
        while (turns.length > 0) turns.shift()?.();
        const frames = link.frames.splice(0);
        most = Math.max(most, frames.length);
        now += 20 + frameMs * frames.length;
        for (const frame of frames) sender.hear(read(receiver.take('a', read(frame)) ?? frame));
      }
      sender.end();
      receiver.forget();
      return most;
    };
    expect(framesOnTheirWay(0)).toBe(256);
    expect(framesOnTheirWay(60)).toBe(16);
  });

  test('is given up by the sender if it cannot be sent after all', async () => {
    const link = new Link();
    const sender = new PieceSender(() => link);
    const message = new Written([5]);
    message.isPossible = false;
    sender.send(message);
    while (sender.isBusy) await turn();
    expect(link.frames.map((frame) => read(frame).kind)).toEqual(['piece', 'cancel']);
  });

  test('begins like no other message, and is of no kind that is unknown', () => {
    const frame = encodePiece('piece', 1n, 0);
    frame[7] = 9;
    expect([isPieceFrame(frame), decodePiece(frame)]).toEqual([true, undefined]);
    expect(isPieceFrame(frame.subarray(0, 20))).toBe(false);
    expect(isPieceFrame(new Uint8Array(40))).toBe(false);
  });
});
