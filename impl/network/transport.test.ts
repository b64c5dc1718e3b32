import { expect, test, vi } from 'vitest';
import { Inboxes } from './inboxes.ts';
import { Loopback, shareAhead } from './transport.ts';
import { DEFAULT_LIMITS, FRAME_OVERHEAD, newCounters } from './transportLimits.ts';

/** Room for ten messages of ten bytes that peers send, and for three that a host sends itself. */
const LIMITS = {
  ...DEFAULT_LIMITS,
  heldBytes: 10 * (10 + FRAME_OVERHEAD),
  outboxBytes: 3 * (10 + FRAME_OVERHEAD),
};

function setUp() {
  const counters = newCounters();
  const inboxes = new Inboxes(LIMITS, counters);
  return { counters, inboxes, loopback: new Loopback('me', LIMITS, counters, inboxes) };
}

const messages = (count: number): Uint8Array[] =>
  Array.from({ length: count }, () => new Uint8Array(10));

test('a flood by others costs a host none of its messages to itself', () => {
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

test('a long message finds room behind a short one, and none once the limit is reached', () => {
  const { counters, inboxes, loopback } = setUp();
  for (const length of [10, LIMITS.outboxBytes, 0]) loopback.send(new Uint8Array(length));
  loopback.flush();
  loopback.send(new Uint8Array(0));
  expect([inboxes.waiting, counters.droppedQueueFull]).toEqual([2, 2]);
  expect([inboxes.receive()?.bytes.length, inboxes.receive()?.bytes.length]).toEqual([
    10,
    LIMITS.outboxBytes,
  ]);
  loopback.send(new Uint8Array(LIMITS.outboxBytes));
  expect(counters.droppedQueueFull).toBe(2);
});

test('a host gets what a client has sent when all others have it, or most and the rest is slow', () => {
  vi.useFakeTimers();
  const told: (() => void)[] = [];
  const forget = vi.fn();
  const peer = {
    sendAhead(_: Uint8Array, onKnown: () => void) {
      told.push(onKnown);
      return forget;
    },
  };
  const absent = { sendAhead: () => undefined };
  const bytes = new Uint8Array(1);
  const onShared = vi.fn();
  expect(shareAhead(bytes, [absent], onShared)).toBe(false);
  expect(shareAhead(bytes, [peer, absent, peer], onShared)).toBe(true);
  for (const tell of told.splice(0)) tell();
  expect(onShared).toHaveBeenCalledTimes(1);
  shareAhead(bytes, [peer, peer, peer, peer], onShared);
  vi.advanceTimersByTime(100);
  told[0]?.();
  vi.advanceTimersByTime(900);
  expect(onShared).toHaveBeenCalledTimes(1);
  told[1]?.();
  vi.advanceTimersByTime(999);
  expect(onShared).toHaveBeenCalledTimes(1);
  vi.advanceTimersByTime(1);
  expect(onShared).toHaveBeenCalledTimes(2);
  expect(forget).toHaveBeenCalledTimes(2);
  vi.runAllTimers();
  expect(forget).toHaveBeenCalledTimes(6);
  vi.useRealTimers();
});
