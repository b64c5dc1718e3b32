import { expect, test } from 'vitest';
import { counter } from '../../spec/apps/counter.ts';
import { keyValue } from '../../spec/apps/keyValue.ts';
import * as keyValueMessages from '../../spec/apps/keyValueMessages.ts';
import { store } from '../../spec/apps/store.ts';
import { encodeManagementReply, encodeReply } from '../../spec/apps/storeMessages.ts';
import { ofUtf8, u64 } from '../../spec/framework/bytes.ts';
import { decoded, decodedDifference, furtherDifferences, withDecodedFields } from './decoded.ts';

const numberOf = (number: bigint) => ({ type: 'number', number }) as const;
const getReply = { type: 'getFound', value: 'v' } as const;
const withThrowingDecoder = { ...counter, decodeReply: (bytes: string) => JSON.parse(bytes) };

test.each([
  [counter, u64(7), 7n],
  [keyValue, keyValueMessages.encodeReply(getReply), getReply],
  [store, encodeReply(numberOf(3n)), numberOf(3n)],
  [store, encodeManagementReply({ type: 'stale' }), { type: 'stale' }],
  [store, '\0\x01', Uint8Array.of(0, 1)],
  [store, '\xff', Uint8Array.of(255)],
  [withThrowingDecoder, ofUtf8('née'), 'née'],
])('a reply is shown as a value, or else as text or bytes: %#', (application, bytes, value) => {
  expect(decoded(application, 'reply', bytes)).toEqual(value);
});

test('long values are shown where they first differ', () => {
  const replyWith = (last: bigint): string =>
    encodeReply({ type: 'committed', holds: true, replies: [1n, 2n, 3n, last].map(numberOf) });
  const bytes = { path: 'the reply', expected: replyWith(4n), actual: replyWith(5n) };
  expect(decodedDifference(store, 'reply', bytes)).toEqual({
    path: 'the reply.replies[3].number',
    expected: 4n,
    actual: 5n,
  });
});

test('two encodings of the same value are shown as bytes', () => {
  const bytes = { path: 'the reply', expected: '1', actual: '1.0' };
  expect(decodedDifference(withThrowingDecoder, 'reply', bytes)).toEqual({
    ...bytes,
    path: 'the reply, as bytes',
  });
});

test('replies and states within differences of replicas are decoded', () => {
  for (const path of ['packets[0].msg.reply', '.executor.app']) {
    const bytes = { path, expected: u64(1), actual: u64(2) };
    expect(withDecodedFields(counter, bytes)).toEqual({ path, expected: 1n, actual: 2n });
  }
  const missing = { path: 'packets[0]', expected: { msg: { reply: u64(1) } }, actual: undefined };
  expect(withDecodedFields(counter, missing).expected).toEqual({ msg: { reply: 1n } });
});

test('the differences of a long state after the first are listed', () => {
  const application = { ...counter, deserialize: JSON.parse };
  const [expected, actual] = [{ size: 2, timer: 5 }, { size: 1 }].map((fields) =>
    JSON.stringify({ ...fields, same: 'x'.repeat(100) }),
  );
  expect(furtherDifferences(application, expected, actual)).toEqual([
    '    also      the state.timer: 5 → nothing (expected → actual)',
  ]);
  expect(furtherDifferences(application, expected, expected)).toEqual([]);
});
