import { describe, expect, test } from 'vitest';
import { KEY_INF, KEY_ZERO } from '../../protocol/sht/keys.ts';
import { type Content, type Message, REASONS } from '../../protocol/sht/messages.ts';
import { OrderedMap } from '../../spec/framework/orderedMap.ts';
import { readMessageAsImpl } from './messages.ts';
import { INVALID, readMessage, writeContent, writeMessage } from './wire.ts';

const hex = (text: string): Uint8Array =>
  new Uint8Array(Buffer.from(text.replaceAll(' ', ''), 'hex'));
const n = (value: number | bigint): string => value.toString(16).padStart(16, '0');

const BOTH_MODES = [true, false];
const MAX_U64 = 2n ** 64n - 1n;

/** A 32-byte end point, and the header of a single message to it with sequence number 1. */
const NAME = 'ab'.repeat(32);
const HEAD = `${n(0)} ${n(1)} ${n(32)} ${NAME}`;
const single = (content: Content): Message => ({ type: 'single', seqno: 1, dst: NAME, content });

const ALL = { low: KEY_ZERO, high: KEY_INF };
const RANGE = { low: 125n, high: 175n };
const ALL_BYTES = `${n(1)} ${n(0)} ${n(1)} ${n(42)}`;
const RANGE_BYTES = `${n(0)} ${n(125)} ${n(0)} ${n(175)}`;

/** Encodings of the original IronFleet, including its test vectors, and the messages that they decode to. */
const VECTORS: readonly (readonly [what: string, bytes: string, Message])[] = [
  ['an acknowledgement', `${n(1)} ${n(1)}`, { type: 'ack', seqno: 1 }],
  ['a get', `${HEAD} ${n(0)} ${n(5)}`, single({ type: 'get', key: 5n })],
  ['a get of the last key', `${HEAD} ${n(0)} ${n(MAX_U64)}`, single({ type: 'get', key: MAX_U64 })],
  [
    'a set',
    `${HEAD} ${n(1)} ${n(5)} ${n(0)} ${n(2)} 6162`,
    single({ type: 'set', key: 5n, value: 'ab' }),
  ],
  [
    'a set to the empty value',
    `${HEAD} ${n(1)} ${n(5)} ${n(0)} ${n(0)}`,
    single({ type: 'set', key: 5n, value: '' }),
  ],
  [
    'a deletion',
    `${HEAD} ${n(1)} ${n(5)} ${n(1)}`,
    single({ type: 'set', key: 5n, value: undefined }),
  ],
  [
    'a reply without a value',
    `${HEAD} ${n(2)} ${n(5)} ${n(1)}`,
    single({ type: 'reply', key: 5n, value: undefined }),
  ],
  [
    'a reply with a value',
    `${HEAD} ${n(2)} ${n(5)} ${n(0)} ${n(2)} 6162`,
    single({ type: 'reply', key: 5n, value: 'ab' }),
  ],
  [
    'a redirect',
    `${HEAD} ${n(3)} ${n(5)} ${n(1)} 0b`,
    single({ type: 'redirect', key: 5n, owner: '0b' }),
  ],
  [
    'a shard command for all keys',
    `${HEAD} ${n(4)} ${ALL_BYTES} ${n(1)} 0b`,
    single({ type: 'shard', range: ALL, recipient: '0b' }),
  ],
  [
    'a shard command with a long recipient name',
    `${HEAD} ${n(4)} ${RANGE_BYTES} ${n(526)} ${'cd'.repeat(526)}`,
    single({ type: 'shard', range: RANGE, recipient: 'cd'.repeat(526) }),
  ],
  [
    'an empty delegation',
    `${HEAD} ${n(5)} ${RANGE_BYTES} ${n(0)}`,
    single({ type: 'delegate', range: RANGE, table: OrderedMap.empty() }),
  ],
  [
    'a delegation',
    `${HEAD} ${n(5)} ${RANGE_BYTES} ${n(2)} ${n(130)} ${n(1)} ff ${n(140)} ${n(0)}`,
    single({
      type: 'delegate',
      range: RANGE,
      table: OrderedMap.of([130n, '\xff'], [140n, '']),
    }),
  ],
];

/** Message types that the original does not have. */
const EXTENSION_VECTORS: readonly (readonly [what: string, bytes: string, Message])[] = [
  ['a request for numbers', n(2), { type: 'numbersRequest' }],
  ['numbers', `${n(3)} ${n(7)} ${n(8)}`, { type: 'numbers', accepted: 7, acked: 8 }],
  ['a sequence number reset', `${n(4)} ${n(7)} ${n(8)}`, { type: 'beginAfter', seqno: 7, last: 8 }],
  [
    'a request for a status',
    `${HEAD} ${n(6)} ${n(1)} ${n(0)} ${n(9)}`,
    single({ type: 'statusRequest', from: KEY_ZERO, samples: 9 }),
  ],
  [
    'a status',
    [
      `${HEAD} ${n(7)} ${n(3)} ${n(2)} ${n(0)} ${n(0)} ${n(1)} 0a ${n(0)} ${n(MAX_U64)} ${n(1)} 0b`,
      `${n(1)} ${n(42)} ${n(1)} ${RANGE_BYTES} ${n(1)} 0c ${n(2)} ${n(1)} ${n(MAX_U64)}`,
    ].join(' '),
    single({
      type: 'status',
      keys: 3,
      ranges: [
        { low: 0n, owner: '0a' },
        { low: MAX_U64, owner: '0b' },
      ],
      until: KEY_INF,
      orders: [{ range: RANGE, recipient: '0c' }],
      samples: [1n, MAX_U64],
    }),
  ],
  ...REASONS.map(
    (reason, index) =>
      [
        `a rejection because ${reason}`,
        `${HEAD} ${n(8)} ${n(index)}`,
        single({ type: 'refusal', reason }),
      ] as const,
  ),
  ['the confirmation of a set', `${HEAD} ${n(9)}`, single({ type: 'done' })],
  [
    'a batch of requests',
    `${n(5)} ${n(7)} ${n(4)} ${n(2)} ${n(0)} ${n(5)} ${n(1)} ${n(6)} ${n(0)} ${n(1)} ff`,
    {
      type: 'ask',
      seqno: 7,
      arrived: 4,
      requests: [
        { type: 'get', key: 5n },
        { type: 'set', key: 6n, value: '\xff' },
      ],
    },
  ],
  [
    'a batch of answers',
    `${n(6)} ${n(5)} ${n(2)} ${n(2)} ${n(5)} ${n(1)} ${n(9)}`,
    {
      type: 'answer',
      seqno: 5,
      contents: [{ type: 'reply', key: 5n, value: undefined }, { type: 'done' }],
    },
  ],
];

describe('messages as bytes', () => {
  test.each(VECTORS)('%s matches the original’s encoding', (_, bytes, msg) => {
    for (const compatible of BOTH_MODES) {
      expect(readMessage(hex(bytes), compatible)).toEqual(msg);
      expect(writeMessage(msg, compatible)).toEqual(hex(bytes));
      expect(readMessageAsImpl(hex(bytes), compatible)).toEqual(msg);
    }
  });

  test.each(EXTENSION_VECTORS)(
    '%s round-trips, but is invalid in compatible mode',
    (_, bytes, msg) => {
      expect(readMessage(hex(bytes), false)).toEqual(msg);
      expect(writeMessage(msg, false)).toEqual(hex(bytes));
      expect(readMessageAsImpl(hex(bytes), false)).toEqual(msg);
      expect(readMessage(hex(bytes), true)).toEqual(INVALID);
      expect(() => writeMessage(msg, true)).toThrow(RangeError);
      expect(readMessageAsImpl(hex(bytes), true)).toEqual(INVALID);
    },
  );

  const longName = (length: number): string =>
    `${n(0)} ${n(1)} ${n(length)} ${'ab'.repeat(length)} ${n(0)} ${n(5)}`;
  const ranges = (count: number): string =>
    `${HEAD} ${n(7)} ${n(0)} ${n(count)} ${`${n(0)}${n(1)}${n(0)}`.repeat(count)}
     ${n(1)} ${n(1)} ${n(0)} ${n(0)}`.replaceAll('\n', '');
  const samples = (count: number): string =>
    `${HEAD} ${n(7)} ${n(0)} ${n(0)} ${n(1)} ${n(1)} ${n(0)} ${n(count)} ${n(1).repeat(count)}`;

  test.each([
    ['empty input', ''],
    ['an unknown message tag', n(7)],
    ['a huge message tag', n(MAX_U64)],
    ['an unknown payload tag', `${HEAD} ${n(10)}`],
    ['a batched status request', `${n(5)} ${n(1)} ${n(0)} ${n(1)} ${n(6)} ${n(1)} ${n(0)} ${n(9)}`],
    ['a byte too many', `${n(1)} ${n(1)} 00`],
    ['a byte too few', `${HEAD} ${n(0)} 00000000000005`],
    ['a request for numbers with a field', `${n(2)} ${n(1)}`],
    ['an acknowledgement above the safe integers', `${n(1)} ${n(2 ** 53)}`],
    ['a sequence number above the safe integers', `${n(0)} ${n(2 ** 53)} ${n(0)} ${n(0)} ${n(5)}`],
    ['a sample count above the safe integers', `${HEAD} ${n(6)} ${n(1)} ${n(0)} ${n(2 ** 53)}`],
    ['a destination of a mebibyte', longName(0x10_0000)],
    ['an unknown value tag', `${HEAD} ${n(1)} ${n(5)} ${n(2)}`],
    ['an unknown bound tag', `${HEAD} ${n(4)} ${n(2)} ${n(0)} ${n(1)} ${n(42)} ${n(0)}`],
    [
      'an entry count that exceeds the input',
      `${HEAD} ${n(5)} ${RANGE_BYTES} ${n(2)} ${n(5)} ${n(0)}`,
    ],
    ['an unknown reason', `${HEAD} ${n(8)} ${n(REASONS.length)}`],
    ['a status with too many ranges', ranges(257)],
    ['a status with too many samples', samples(1_025)],
  ])('%s is invalid', (_, bytes) => {
    for (const compatible of BOTH_MODES) {
      expect(readMessage(hex(bytes), compatible)).toEqual(INVALID);
      expect(readMessageAsImpl(hex(bytes), compatible)).toEqual(INVALID);
    }
  });

  test.each([
    ['a destination of just less than a mebibyte', longName(0x10_0000 - 1)],
    ['the maximum number of ranges', ranges(256)],
    ['the maximum number of samples', samples(1_024)],
  ])('%s is valid', (_, bytes) => {
    expect(readMessage(hex(bytes), false).type).toBe('single');
    expect(readMessageAsImpl(hex(bytes), false)).toEqual(readMessage(hex(bytes), false));
  });

  test('a bound with tag 1 and any non-zero number is KEY_INF', () => {
    const command = hex(`${HEAD} ${n(4)} ${n(1)} ${n(1)} ${n(1)} ${n(MAX_U64)} ${n(0)}`);
    const range = { low: KEY_INF, high: KEY_INF };
    expect(readMessage(command, true)).toEqual(single({ type: 'shard', range, recipient: '' }));
    expect(readMessageAsImpl(command, true)).toEqual(readMessage(command, true));
  });

  test('the first entry wins for a duplicate key', () => {
    const entries = `${n(3)} ${n(7)} ${n(1)} 61 ${n(7)} ${n(1)} 62 ${n(6)} ${n(0)}`;
    const delegation = hex(`${HEAD} ${n(5)} ${RANGE_BYTES} ${entries}`);
    const table = OrderedMap.of([6n, ''], [7n, 'a']);
    const msg = single({ type: 'delegate', range: RANGE, table });
    expect(readMessage(delegation, true)).toEqual(msg);
    expect(readMessageAsImpl(delegation, true)).toEqual(msg);
  });

  test('encoding throws for invalid messages and fields', () => {
    expect(() => writeMessage(INVALID, false)).toThrow(RangeError);
    expect(() => writeMessage({ type: 'ack', seqno: -1 }, false)).toThrow(RangeError);
    expect(() => writeContent({ type: 'get', key: 2n ** 64n }, false)).toThrow(RangeError);
    const badDestination: Message = {
      type: 'single',
      seqno: 1,
      dst: 'host',
      content: { type: 'get', key: 0n },
    };
    expect(() => writeMessage(badDestination, false)).toThrow(SyntaxError);
  });
});
