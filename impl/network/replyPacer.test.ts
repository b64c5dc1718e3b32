import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { Inboxes } from './inboxes.ts';
import { ReplyPacer } from './replyPacer.ts';
import { DEFAULT_LIMITS, newCounters } from './transportLimits.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const MIB = 2 ** 20;

/** A request is one byte: the mebibytes of its reply. */
function server() {
  const inboxes = new Inboxes(DEFAULT_LIMITS, newCounters());
  const unread = {};
  const peers = {
    get: (client) => ({ queued: unread[client] ?? 0 }),
    get queuedForClients() {
      return Object.values(unread).reduce((sum, bytes) => sum + bytes, 0);
    },
    delayed() {},
  };
  const wake = vi.fn();
  const pacer = new ReplyPacer(peers, wake);
  const host = { owedReplyBytes: 0, estimateReply: ([size]) => size * MIB };
  pacer.host = host;
  inboxes.pacer = pacer;
  const put = (name, sizes, role = 'client') =>
    inboxes.put(
      inboxes.open(name, role, { drained() {} }),
      sizes.map((size) => Uint8Array.of(size)),
      0,
    );
  /** Answers all requests, and returns the senders of the next. */
  const round = () => {
    host.owedReplyBytes = 0;
    pacer.admit();
    let sources = '';
    for (let packet = inboxes.receive(); packet; packet = inboxes.receive()) {
      host.owedReplyBytes += host.estimateReply(packet.bytes);
      sources += packet.src;
    }
    return sources;
  };
  const setUnread = (client, size) => {
    unread[client] = size * MIB;
    pacer.onReplyQueued(size * MIB);
  };
  return { pacer, wake, put, round, setUnread };
}

test('clients with long replies take turns, and neither short ones nor servers wait', () => {
  const { pacer, put, round } = server();
  for (const name of 'abc') put(name, [20, 20]);
  put('d', [0, 0]);
  put('S', [20], 'server');
  expect([round(), [...pacer.clients].join('')]).toEqual(['addS', 'abc']);
  expect(Array.from({ length: 6 }, round).join()).toBe('a,b,c,b,c,');
});

test('a client that does not read its replies delays only itself', () => {
  const { wake, put, round, setUnread } = server();
  setUnread('a', 16);
  for (const name of 'ab') put(name, [20, 20]);
  expect([round(), round(), round()]).toEqual(['b', 'b', '']);
  setUnread('a', 15);
  vi.advanceTimersToNextTimer();
  expect([wake.mock.calls.length, round()]).toEqual([1, 'a']);
});

test('many such clients limit the rate of the others', () => {
  const { put, round, setUnread } = server();
  for (const name of 'wxyz') setUnread(name, 16);
  put('a', Array(100).fill(1));
  let sources = '';
  for (let time = 0; time < 1000; time += 10) {
    sources += round();
    vi.advanceTimersByTime(10);
  }
  expect(sources).toMatch(/^a{30,33}$/);
});
