import { expect, test } from 'vitest';
import {
  type Content,
  KEY_INF,
  KEY_ZERO,
  type Message,
  marshal,
  parse,
  REASONS,
} from './messages.ts';

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const read = (digits: string, compatible = false): Message | undefined =>
  parse(Buffer.from(digits, 'hex'), compatible);
const words = (...numbers: readonly (number | bigint)[]): string =>
  numbers.map((number) => number.toString(16).padStart(16, '0')).join('');

const HOST = 'ab'.repeat(32);
const HEADER = words(0, 1, 32) + HOST;
const single = (content: Content): Message => ({ type: 'single', seqno: 1, dst: HOST, content });

const ALL = { low: KEY_ZERO, high: KEY_INF };
const ALL_HEX = words(1, 0, 1, 42);
const RANGE = { low: 125n, high: 175n };
const RANGE_HEX = words(0, 125, 0, 175);
const MAX_KEY = 2n ** 64n - 1n;

/** The original IronFleet's encoding of each message type. */
const VECTORS: readonly (readonly [string, Message])[] = [
  [words(1, 1), { type: 'ack', seqno: 1 }],
  [HEADER + words(0, 5), single({ type: 'get', key: 5n })],
  [HEADER + words(0, MAX_KEY), single({ type: 'get', key: MAX_KEY })],
  [HEADER + words(1, 5, 1), single({ type: 'set', key: 5n, value: undefined })],
  [`${HEADER}${words(1, 5, 0, 1)}ff`, single({ type: 'set', key: 5n, value: '\xff' })],
  [HEADER + words(1, 5, 0, 0), single({ type: 'set', key: 5n, value: '' })],
  [HEADER + words(2, 5, 1), single({ type: 'reply', key: 5n, value: undefined })],
  [`${HEADER}${words(2, 5, 0, 2)}6162`, single({ type: 'reply', key: 5n, value: 'ab' })],
  [HEADER + words(3, 5, 32) + HOST, single({ type: 'redirect', key: 5n, owner: HOST })],
  [
    HEADER + words(4) + RANGE_HEX + words(32) + HOST,
    single({ type: 'shard', range: RANGE, recipient: HOST }),
  ],
  [HEADER + words(5) + ALL_HEX + words(0), single({ type: 'delegate', range: ALL, entries: [] })],
  [
    `${HEADER}${words(5)}${RANGE_HEX}${words(2, 130, 2)}6162${words(140, 0)}`,
    single({
      type: 'delegate',
      range: RANGE,
      entries: [
        [130n, 'ab'],
        [140n, ''],
      ],
    }),
  ],
];

test.each(VECTORS)('%s matches the original’s encoding', (expected, msg) => {
  expect(hex(marshal(msg))).toBe(expected);
  for (const compatible of [true, false]) expect(read(expected, compatible)).toEqual(msg);
});

test('a get is 72 bytes; a reply is 80 bytes plus its length-prefixed value', () => {
  const sizes = VECTORS.map(([digits]) => digits.length / 2);
  expect(sizes.slice(1, 2)).toEqual([72]);
  expect(sizes.slice(6, 8)).toEqual([80, 90]);
});

/** Message types that the original does not have. */
const EXTENSION_VECTORS: readonly (readonly [string, Message])[] = [
  [words(2), { type: 'numbersRequest' }],
  [words(3, 7, 5), { type: 'numbers', accepted: 7, acked: 5 }],
  [words(4, 7, 5), { type: 'beginAfter', seqno: 7, last: 5 }],
  [HEADER + words(6, 1, 0, 3), single({ type: 'statusRequest', from: KEY_ZERO, samples: 3 })],
  [
    `${HEADER}${words(7, 9, 1, 1, 0, 1)}aa${words(0, 8, 1)}${RANGE_HEX}${words(1)}bb${words(
      2,
      1,
      MAX_KEY,
    )}`,
    single({
      type: 'status',
      keys: 9,
      ranges: [{ low: KEY_ZERO, owner: 'aa' }],
      until: 8n,
      orders: [{ range: RANGE, recipient: 'bb' }],
      samples: [1n, MAX_KEY],
    }),
  ],
  ...REASONS.map(
    (reason, index) => [HEADER + words(8, index), single({ type: 'refusal', reason })] as const,
  ),
  [HEADER + words(9), single({ type: 'done' })],
  [
    `${words(5, 7, 4, 3, 0, 5, 1, 5, 0, 1)}ff${words(1, 6, 1)}`,
    {
      type: 'ask',
      seqno: 7,
      arrived: 4,
      requests: [
        { type: 'get', key: 5n },
        { type: 'set', key: 5n, value: '\xff' },
        { type: 'set', key: 6n, value: undefined },
      ],
    },
  ],
  [
    words(6, 5, 2, 2, 5, 1, 9),
    {
      type: 'answer',
      seqno: 5,
      contents: [{ type: 'reply', key: 5n, value: undefined }, { type: 'done' }],
    },
  ],
];

test.each(EXTENSION_VECTORS)(
  '%s round-trips, but is malformed in compatible mode',
  (expected, msg) => {
    expect(hex(marshal(msg))).toBe(expected);
    expect(read(expected)).toEqual(msg);
    expect(read(expected, true)).toBeUndefined();
  },
);

test('a bound with tag 1 and any non-zero number is KEY_INF', () => {
  for (const number of [1, 42, 2n ** 53n, MAX_KEY]) {
    const msg = read(HEADER + words(4, 1, 0, 1, number, 1) + HOST.slice(2, 4), true);
    expect(msg).toMatchObject({ content: { range: ALL } });
  }
  expect(read(`${HEADER}${words(4, 2, 0, 1, 42, 1)}aa`)).toBeUndefined();
});

test('rejects unsafe integers, except as keys', () => {
  for (const number of [2n ** 53n, 2n ** 63n, MAX_KEY]) {
    expect(read(words(1, number))).toBeUndefined();
    expect(read(words(3, number, 1))).toBeUndefined();
    expect(read(words(3, 1, number))).toBeUndefined();
    expect(read(words(number))).toBeUndefined();
    expect(read(words(0, number, 0, 0, 5))).toBeUndefined();
    expect(read(HEADER + words(0, number))).toEqual(single({ type: 'get', key: number }));
  }
  expect(read(words(1, 2n ** 53n - 1n))).toEqual({ type: 'ack', seqno: Number.MAX_SAFE_INTEGER });
});

test('rejects unknown tags and reasons', () => {
  expect(read(words(7))).toBeUndefined();
  expect(read(HEADER + words(10))).toBeUndefined();
  expect(read(words(5, 1, 0, 1, 2, 5, 1))).toBeUndefined();
  expect(read(HEADER + words(8, REASONS.length))).toBeUndefined();
  expect(read(HEADER + words(1, 5, 2))).toBeUndefined();
  expect(read('')).toBeUndefined();
});

test('rejects a destination of 1 MiB or more', () => {
  const withDestination = (length: number): string =>
    words(0, 1, length) + '00'.repeat(length) + words(0, 5);
  expect(read(withDestination(0x10_0000 - 1))).toMatchObject({ content: { type: 'get' } });
  expect(read(withDestination(0x10_0000))).toBeUndefined();
});

test('rejects counts and lengths that exceed the input', () => {
  const largest = Number.MAX_SAFE_INTEGER;
  expect(read(words(0, 1, largest, 0, 5))).toBeUndefined();
  expect(read(HEADER + words(1, 5, 0, largest))).toBeUndefined();
  expect(read(HEADER + words(5) + ALL_HEX + words(largest))).toBeUndefined();
  expect(read(HEADER + words(5) + ALL_HEX + words(2, 1, 0))).toBeUndefined();
  expect(read(HEADER + words(7, 0, largest))).toBeUndefined();
  expect(read(HEADER + words(7, 0, 0, 1, 42, largest))).toBeUndefined();
  expect(read(HEADER + words(7, 0, 0, 1, 42, 0, largest))).toBeUndefined();
});

test('a batch has at most 4096 requests or answers', () => {
  const requestBatch = (count: number): string => words(5, 1, 0, count) + words(0, 5).repeat(count);
  const answerBatch = (count: number): string => words(6, 1, count) + words(9).repeat(count);
  expect(read(requestBatch(4_096))).toMatchObject({ type: 'ask' });
  expect(read(requestBatch(4_097))).toBeUndefined();
  expect(read(answerBatch(4_096))).toMatchObject({ type: 'answer' });
  expect(read(answerBatch(4_097))).toBeUndefined();
});

test('a status has at most 256 ranges and 1024 samples', () => {
  const status = (ranges: number, samples: number): string =>
    HEADER
    + words(7, 0, ranges)
    + words(0, 1, 0).repeat(ranges)
    + words(1, 42, 0, samples)
    + words(1).repeat(samples);
  expect(read(status(256, 1_024))).toMatchObject({ content: { type: 'status' } });
  expect(read(status(257, 0))).toBeUndefined();
  expect(read(status(0, 1_025))).toBeUndefined();
});
