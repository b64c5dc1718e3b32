import { expect, test, vi } from 'vitest';
import { MAX_REQUEST_BYTES } from '../../spec/apps/application.ts';
import { LONG_BYTES } from '../framework/allocate.ts';
import { MAX_LOG_BYTES } from '../rsl/proposer.ts';
import { Inboxes } from './flow/inboxes.ts';
import { Loopback } from './flow/loopback.ts';
import { shareAhead } from './peers/shareAhead.ts';
import { DEFAULT_LIMITS, FRAME_OVERHEAD, newCounters } from './transportLimits.ts';

/** Capacity for ten ten-byte messages from peers, and three from the host to itself. */
const LIMITS = {
  ...DEFAULT_LIMITS,
  heldBytes: 10 * (10 + FRAME_OVERHEAD),
  loopbackBytes: 3 * (10 + FRAME_OVERHEAD),
};

function setUp() {
  const counters = newCounters();
  const inboxes = new Inboxes(LIMITS, counters);
  return { counters, inboxes, loopback: new Loopback('me', LIMITS, counters, inboxes) };
}

const messages = (count: number): Uint8Array[] =>
  Array.from({ length: count }, () => new Uint8Array(10));

test("a leader's vote is not dropped behind its proposal of the longest request", () => {
  const counters = newCounters();
  const loopback = new Loopback(
    'me',
    DEFAULT_LIMITS,
    counters,
    new Inboxes(DEFAULT_LIMITS, counters),
  );
  for (const length of [MAX_LOG_BYTES.value, MAX_REQUEST_BYTES, 100]) loopback.send({ length });
  expect(counters.droppedQueueFull).toBe(0);
});

test('copies of a long request do not hold back the one that was sent ahead', () => {
  const [inboxes, callbacks] = [new Inboxes(DEFAULT_LIMITS, newCounters()), []];
  inboxes.share = (_, onShared) => callbacks.push(onShared) > 0;
  const putCopy = () =>
    inboxes.put(inboxes.open('client', 'client', {}), [new Uint8Array(LONG_BYTES.value)], 0);
  putCopy();
  putCopy();
  expect(inboxes.waiting).toBe(0);
  callbacks[0]();
  expect(inboxes.waiting).toBe(2);
  putCopy();
  expect(callbacks).toHaveLength(2);
});

test('a flood from clients drops no loopback messages', () => {
  const { counters, inboxes, loopback } = setUp();
  let closed = 0;
  for (let round = 0; round < 5; round++) {
    for (const bytes of messages(3)) loopback.send(bytes);
    loopback.flush();
    for (let client = 0; client < 8; client++) {
      const owner = { drained() {}, overdrawn: () => closed++ };
      inboxes.put(inboxes.open(`client ${round}.${client}`, 'client', owner), messages(2), 0);
    }
    const sources = [];
    for (let packet = inboxes.receive(); packet; packet = inboxes.receive()) {
      sources.push(packet.src);
    }
    expect(sources.filter((src) => src === 'me')).toHaveLength(3);
  }
  expect(closed).toBeGreaterThan(0);
  expect(counters.droppedQueueFull).toBe(2 * closed);
});

test('a long message is accepted behind a short one, but nothing once the limit is reached', () => {
  const { counters, inboxes, loopback } = setUp();
  for (const length of [10, LIMITS.loopbackBytes, 0]) loopback.send(new Uint8Array(length));
  loopback.flush();
  loopback.send(new Uint8Array(0));
  expect([inboxes.waiting, counters.droppedQueueFull]).toEqual([2, 2]);
  expect([inboxes.receive()?.bytes.length, inboxes.receive()?.bytes.length]).toEqual([
    10,
    LIMITS.loopbackBytes,
  ]);
  loopback.send(new Uint8Array(LIMITS.loopbackBytes));
  expect(counters.droppedQueueFull).toBe(2);
});

test('shareAhead completes when all peers have the bytes, or half do and the rest are slow', () => {
  vi.useFakeTimers();
  const callbacks: (() => void)[] = [];
  const discard = vi.fn();
  const peer = {
    sendAhead(_: Uint8Array, onDelivered: () => void) {
      callbacks.push(onDelivered);
      return discard;
    },
  };
  const absent = { sendAhead: () => undefined };
  const bytes = new Uint8Array(1);
  const onShared = vi.fn();
  expect(shareAhead(bytes, [absent], onShared)).toBe(false);
  expect(shareAhead(bytes, [peer, absent, peer], onShared)).toBe(true);
  for (const callback of callbacks.splice(0)) callback();
  expect(onShared).toHaveBeenCalledTimes(1);
  shareAhead(bytes, [peer, peer, peer, peer], onShared);
  vi.advanceTimersByTime(100);
  callbacks[0]?.();
  vi.advanceTimersByTime(900);
  expect(onShared).toHaveBeenCalledTimes(1);
  callbacks[1]?.();
  vi.advanceTimersByTime(19);
  expect(onShared).toHaveBeenCalledTimes(1);
  vi.advanceTimersByTime(1);
  expect(onShared).toHaveBeenCalledTimes(2);
  expect(discard).toHaveBeenCalledTimes(2);
  vi.runAllTimers();
  expect(discard).toHaveBeenCalledTimes(6);
  vi.useRealTimers();
});
