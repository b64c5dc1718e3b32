import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { encodeManagement, LATEST_VERSION } from '../../spec/apps/storeMessages.ts';
import { systemTimers } from '../framework/timers.ts';
import { Polls } from '../rsl/client/polls.ts';
import { POLL_MS, readPoll, STREAM_LENGTH } from '../rsl/pollFrames.ts';
import { StoreService } from './machine/store.ts';
import { decodeReply, encodeRequest } from './machine/storeMessages.ts';
import { Watchers } from './watchers.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Polls once, then sets a key to each value. Returns the revisions in each reply that the client accepts. */
async function repliesTo(values, shouldFollow, lostReply = 0) {
  const store = StoreService.initialize();
  const upgrade = encodeManagement({ type: 'upgrade', version: LATEST_VERSION });
  store.handleRequest(Buffer.from(upgrade, 'latin1'));
  let sent = 0;
  const toClient = (_, frame) => ++sent === lostReply || polls.handleFrame(frame);
  const watchers = new Watchers(
    { send: toClient, flush() {}, hasCapacityFor: () => true },
    () => store,
  );
  const toServer = (_, frame) => {
    const { id, message, isStream } = readPoll(frame);
    watchers.add('client', id, message, undefined, isStream);
  };
  const polls = new Polls({ send: toServer }, systemTimers);
  const request = encodeRequest({ type: 'changes', prefix: 'k', since: 0 });
  const stream = polls.stream(0, request, undefined, shouldFollow);
  for (const value of values) {
    vi.advanceTimersByTime(POLL_MS.value / 2);
    store.handleRequest(encodeRequest({ type: 'set', key: 'k', value }));
    watchers.check();
  }
  vi.advanceTimersByTime(3 * POLL_MS.value);
  expect(vi.getTimerCount()).toBe(0);
  const replies = [];
  for (let reply = await stream; reply; reply = await reply.next)
    replies.push(decodeReply(reply.message).changes.map(({ revision }) => revision));
  return { replies, sent };
}

const always = () => true;

test('a plain poll gets one reply', async () => {
  expect(await repliesTo('abc')).toEqual({ replies: [[1]], sent: 1 });
});

test('a stream delivers each change, and ends when there are no more', async () => {
  expect(await repliesTo('abc', always)).toEqual({ replies: [[1], [2], [3], []], sent: 4 });
});

test('a stream is bounded in replies and in bytes', async () => {
  const { replies, sent } = await repliesTo('x'.repeat(2 * STREAM_LENGTH.value), always);
  expect([replies.length, sent]).toEqual([STREAM_LENGTH.value, STREAM_LENGTH.value]);
  expect(await repliesTo(['a', 'b'.repeat(2_000), 'c'], always)).toEqual({
    replies: [[1], [2]],
    sent: 2,
  });
});

test('a client accepts nothing after a lost reply', async () => {
  expect((await repliesTo('abcd', always, 3)).replies).toEqual([[1], [2]]);
});

test('a client leaves the stream of a server that it no longer prefers', async () => {
  expect((await repliesTo('abc', () => false)).replies).toEqual([[1]]);
});

test.each([
  ['1024 bytes each', 1, 1, 'k'.repeat(1024)],
  ['10000 per client', 10_001, 1, 'k'],
  ['100000 per server', 100_001, 20, 'k'],
])('the limit of %s is reported', (limit, polls, clients, prefix) => {
  const reportLimit = vi.fn();
  const network = { send: () => true, flush() {}, hasCapacityFor: () => true, reportLimit };
  const watchers = new Watchers(network, () => undefined);
  const request = encodeRequest({ type: 'changes', prefix, since: 0 });
  for (let id = 0; id < polls; id++) watchers.add(`${id % clients}`, id, request, undefined);
  watchers.close();
  expect(reportLimit.mock.calls).toEqual([[expect.stringContaining(limit)]]);
});
