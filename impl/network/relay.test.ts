import { expect, test } from 'vitest';
import { marshal } from '../rsl/messages.ts';
import { encodeHello } from './hello.ts';
import { decodeRelayed, encodeRelayed, isRelayFrame } from './relay.ts';

const MESSAGES = [
  { client: 'ab01', bytes: Uint8Array.of(1, 2, 3), isReply: false },
  { client: 'ff', bytes: new Uint8Array(0), isReply: true },
];

test('relayed messages are read as they were written', () => {
  const frame = encodeRelayed(MESSAGES);
  expect(isRelayFrame(frame)).toBe(true);
  expect(decodeRelayed(frame)).toEqual(MESSAGES);
  const others = [marshal({ type: 'request', seqno: 1, request: frame }), ...encodeHello({})];
  expect(others.map(isRelayFrame)).toEqual([false, false]);
});

test('of a frame that was cut, the whole messages are read', () => {
  const frame = encodeRelayed(MESSAGES);
  for (let length = 0; length < frame.length; length++) {
    const cut = frame.subarray(0, length);
    expect(isRelayFrame(cut)).toBe(length >= 8);
    if (length < 8) continue;
    const read = decodeRelayed(cut);
    expect(read).toEqual(MESSAGES.slice(0, read.length));
    expect(read.length).toBeLessThan(2);
  }
});
