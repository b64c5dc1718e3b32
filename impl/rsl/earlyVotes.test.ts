import { expect, test } from 'vitest';
import { EarlyVotes } from './earlyVotes.ts';

/** Creates a buffer. Each test packet is one byte: its operation number. */
function setUp(quorum = 2, maxBytes?: number) {
  const delivered: string[] = [];
  const flow = {
    hold() {},
    release() {},
    deliverAgain: ({ src, bytes }: { src: string; bytes: Uint8Array }) =>
      delivered.push(`${src}${bytes[0]}`),
  };
  const votes = new EarlyVotes(flow, quorum, maxBytes);
  const add = (src: string, operation: number, ballot = 1) =>
    votes.add(operation, { seqno: ballot, proposer: 0 }, { src, bytes: Uint8Array.of(operation) });
  const deliver = (from: number, end: number) => {
    votes.deliver(from, end);
    return delivered.splice(0).join(' ');
  };
  return { votes, keep: add, deliver };
}

test('redelivers a quorum of votes per operation, in order, once they are in range', () => {
  const { keep: add, deliver } = setUp();
  for (const operation of [9, 8, 7]) for (const src of 'aabc') add(src, operation);
  expect(deliver(0, 7)).toBe('');
  expect(deliver(7, 9)).toBe('a7 b7 a8 b8');
  expect(deliver(8, 9)).toBe('');
  expect(deliver(9, 20)).toBe('a9 b9');
});

test('votes of a higher ballot replace lower ones, and wait until earlier operations are executed', () => {
  const { keep: add, deliver } = setUp(1);
  for (const operation of [5, 6, 7, 8]) add('a', operation);
  add('b', 7, 2);
  add('c', 7, 1);
  add('b', 8, 2);
  expect(deliver(5, 9)).toBe('a5 a6');
  expect(deliver(6, 9)).toBe('');
  expect(deliver(7, 9)).toBe('b7 b8');
});

test('discards votes covered by a snapshot, and evicts the earliest when full', () => {
  const { votes, keep: add, deliver } = setUp(1, 3 * 201);
  for (const operation of [1, 2, 3, 4, 5]) add('a', operation);
  votes.forgetBefore(4);
  add('a', 6);
  expect(deliver(1, 9)).toBe('');
  expect(deliver(4, 9)).toBe('a4 a5 a6');
});

test('does not buffer votes if the network cannot redeliver', () => {
  const votes = new EarlyVotes({ hold() {}, release() {} }, 2);
  votes.add(1, { seqno: 1, proposer: 0 }, { src: 'a', bytes: Uint8Array.of(1) });
  expect(() => votes.deliver(1, 2)).not.toThrow();
});

test('the earliest votes are dropped when the buffer is full', () => {
  const { keep: add, deliver } = setUp(1, 5_000);
  for (let operation = 0; operation < 200; operation++) add('a', operation);
  expect(deliver(0, 100)).toBe('');
  expect(deliver(199, 200)).toBe('a199');
});
