import { expect, test } from 'vitest';
import { INTEGER, list, MessageReader } from './messages.ts';

const readerOf = (hex: string) => new MessageReader(Buffer.from(hex.replaceAll(' ', ''), 'hex'));

test('a reader that has consumed all bytes has not failed', () => {
  const reader = readerOf('00000001 6b');
  expect([reader.string(), reader.isConsumed, reader.hasFailed]).toEqual(['k', true, false]);
});

test.for([
  ['a cut length', '0000'],
  ['a missing body', '00000001'],
  ['a cut body', '00000005 00000007'],
  ['a negative length', 'ffffffff 00000007'],
])('a field with %s fails, and so do all later reads', ([, hex]) => {
  const reader = readerOf(hex);
  expect([reader.string(), reader.i32()]).toEqual(['', 0]);
  expect([reader.isConsumed, reader.hasFailed]).toEqual([false, true]);
});

test('a list may end with the message, but not after it', () => {
  const integers = list(INTEGER);
  expect(integers.read(readerOf('00000001 0000000000000007'))).toEqual([7n]);
  expect(integers.read(readerOf('00000002 0000000000000007'))).toBeUndefined();
});
