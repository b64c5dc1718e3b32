import { expect, test } from 'vitest';
import { SteppedShtHost } from '../../harness/dev/testing/sht/steppedShtHost.ts';
import {
  type Content,
  MAX_BATCH_REQUESTS,
  type Message,
  marshal,
  type Request,
} from './messages.ts';
import { REPORT_MISSING } from './parameters.ts';

const get = (key: bigint): Request => ({ type: 'get', key });
const set = (key: bigint, value: string | undefined): Request => ({ type: 'set', key, value });
const reply = (key: bigint, value: string | undefined): Content => ({ type: 'reply', key, value });
const DONE: Content = { type: 'done' };

const batch = (seqno: number, arrived: number, ...requests: readonly Request[]): Message => ({
  type: 'ask',
  seqno,
  arrived,
  requests,
});
const answer = (seqno: number, ...contents: readonly Content[]) => ({
  dst: '01',
  msg: { type: 'answer', seqno, contents },
});

test('ignores a batch that follows a gap in the sequence numbers', () => {
  const held = new SteppedShtHost();
  expect(held.deliver('01', batch(2, 0, set(1n, 'a')))).toBe('ignore');
  expect(held.host.counters.tooEarly).toBe(1);
  expect([held.host.table.size, held.host.peers.size, held.sent()]).toEqual([0, 0, []]);
});

test('answers until the client’s window is full, and serves the rest when it is resent', () => {
  const held = new SteppedShtHost();
  const requests = [1n, 2n, 3n, 4n, 5n, 6n].map((key) => set(key, 'x'));
  held.deliver('01', batch(1, 0, ...requests));
  expect(held.sent()).toEqual([answer(1, DONE, DONE, DONE, DONE)]);
  expect([held.host.table.size, held.host.counters.notListening]).toEqual([4, 1]);
  held.deliver('01', batch(5, 4, ...requests.slice(4)));
  expect(held.sent()).toEqual([answer(5, DONE, DONE)]);
  held.host.table.set(7n, '12345678');
  held.deliver('01', batch(7, 6, get(7n), get(7n), get(7n)));
  expect(held.sent()).toEqual([answer(7, reply(7n, '12345678'), reply(7n, '12345678'))]);
});

test('reports the deletion of a missing key only if the batch requests that', () => {
  const held = new SteppedShtHost();
  held.deliver('01', batch(1, REPORT_MISSING, set(1n, ''), set(1n, undefined), set(1n, undefined)));
  held.deliver('01', batch(4, 3, set(1n, undefined)));
  expect(held.sent()).toEqual([answer(1, DONE, DONE, reply(1n, undefined)), answer(4, DONE)]);
});

test('does not execute a request if no sequence number is left for its answer', () => {
  const held = new SteppedShtHost({ maxSeqno: 1 });
  held.deliver('01', batch(1, 0, set(1n, 'a'), set(1n, 'b')));
  expect(held.sent()).toEqual([answer(1, DONE)]);
  expect([...held.host.table]).toEqual([[1n, 'a']]);
});

test('splits long values over several messages and reports their total size to the observer', () => {
  const held = new SteppedShtHost({ maxValueBytes: 1e6, maxUnacked: 9, maxUnackedBytes: 1e7 });
  const reportedBytes: number[] = [];
  held.host.observer = { answeredAtLength: (_, bytes) => reportedBytes.push(bytes) };
  const [short, long, longest] = [100_000, 200_000, 400_000].map((length) => 'x'.repeat(length));
  for (const [index, value] of [short, long, longest].entries()) {
    held.host.table.set(BigInt(index), value as string);
  }
  held.deliver('01', batch(1, 0, get(0n), get(0n), get(1n), get(2n), get(9n)));
  expect(held.sent()).toEqual([
    answer(1, reply(0n, short), reply(0n, short)),
    answer(3, reply(1n, long)),
    answer(4, reply(2n, longest)),
    answer(5, reply(9n, undefined)),
  ]);
  expect(reportedBytes).toEqual([800_000]);
});

test('ignores a batch that is truncated or has too many requests', () => {
  const held = new SteppedShtHost({ maxUnacked: 1e6 });
  const bytes = marshal(batch(1, 0, set(1n, 'a'), set(2n, 'b')));
  for (let end = 0; end < bytes.length; end++) held.deliver('01', bytes.subarray(0, end));
  expect(held.host.counters.malformed).toBe(bytes.length);
  // A get of key 0 is encoded as 16 zero bytes.
  const oversized = new Uint8Array(32 + 16 * (MAX_BATCH_REQUESTS + 1));
  oversized.set(marshal(batch(1, 0)));
  new DataView(oversized.buffer).setBigUint64(24, BigInt(MAX_BATCH_REQUESTS + 1));
  expect(held.deliver('01', oversized)).toBe('ignore');
  expect(held.host.counters.malformed).toBe(bytes.length + 1);
  expect([held.host.table.size, held.host.peers.size, held.sent()]).toEqual([0, 0, []]);
  new DataView(oversized.buffer).setBigUint64(24, BigInt(MAX_BATCH_REQUESTS));
  expect(held.deliver('01', oversized.subarray(0, -16))).toBe('serve');
});

test.for([
  ['seqno', 8],
  ['arrived', 16],
])('treats a batch as malformed if its `%s` is not a safe integer', ([, offset]) => {
  const held = new SteppedShtHost();
  const bytes = Buffer.from(marshal(batch(1, 0, set(1n, 'a'))));
  bytes.writeBigUInt64BE(2n ** 63n, offset);
  expect(held.deliver('01', bytes)).toBe('ignore');
  expect([held.host.counters.malformed, held.host.table.size]).toEqual([1, 0]);
});

test('treats a batch as malformed in compatible mode', () => {
  const held = new SteppedShtHost({ compatible: true });
  expect(held.deliver('01', batch(1, 0, get(1n)))).toBe('ignore');
  expect(held.host.counters.malformed).toBe(1);
});
