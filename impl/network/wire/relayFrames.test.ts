import { expect, test } from 'vitest';
import { marshal } from '../../rsl/messages.ts';
import { encodeHello } from './hello.ts';
import { decodeRelayed, encodeRelayed, isRelayFrame } from './relayFrames.ts';

const MESSAGES = [
  { client: 'ab01', bytes: Uint8Array.of(1, 2, 3), isReply: false },
  { client: 'ff', bytes: new Uint8Array(0), isReply: true },
];

test('relayed messages round-trip', () => {
  const frame = encodeRelayed(MESSAGES);
  expect(isRelayFrame(frame)).toBe(true);
  expect(decodeRelayed(frame)).toEqual(MESSAGES);
  const others = [marshal({ type: 'request', seqno: 1, request: frame }), ...encodeHello({})];
  expect(others.map(isRelayFrame)).toEqual([false, false]);
});

test('only the complete messages of a truncated frame are decoded', () => {
  const frame = encodeRelayed(MESSAGES);
  for (let length = 0; length < frame.length; length++) {
    const truncated = frame.subarray(0, length);
    expect(isRelayFrame(truncated)).toBe(length >= 8);
    if (length < 8) continue;
    const decoded = decodeRelayed(truncated);
    expect(decoded).toEqual(MESSAGES.slice(0, decoded.length));
    expect(decoded.length).toBeLessThan(2);
  }
});
