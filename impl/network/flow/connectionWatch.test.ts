import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { systemTimers } from '../../framework/timers.ts';
import { ConnectionWatch, PING_TIMEOUT_MS } from './connectionWatch.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function watched(overrides = {}) {
  const connection = { isWaiting: () => false, ping: vi.fn(), onSilent: vi.fn(), ...overrides };
  const watch = new ConnectionWatch(systemTimers, connection);
  watch.onSent();
  return { watch, ...connection };
}

test('an unanswered message leads to a ping after a second, and to silence after three', () => {
  const { ping, onSilent } = watched();
  vi.advanceTimersByTime(1_000);
  expect(ping).toHaveBeenCalledOnce();
  vi.advanceTimersByTime(1_999);
  expect(onSilent).not.toHaveBeenCalled();
  vi.advanceTimersByTime(1);
  expect(onSilent).toHaveBeenCalledOnce();
});

test('an answered connection on which nothing is expected has no timer', () => {
  const { watch, ping } = watched();
  watch.onReceived();
  vi.advanceTimersByTime(500);
  expect([vi.getTimerCount(), ping.mock.calls.length]).toEqual([0, 0]);
});

test('a peer that waits keeps pinging, even while it receives, so that the server knows', () => {
  const { watch, ping, onSilent } = watched({ isWaiting: () => true });
  for (let period = 0; period < 5; period++) {
    ping.mockClear();
    for (let ms = 0; ms < PING_TIMEOUT_MS / 2; ms += 100) {
      watch.onReceived();
      vi.advanceTimersByTime(100);
    }
    expect(ping).toHaveBeenCalled();
  }
  expect(onSilent).not.toHaveBeenCalled();
});

test('a connection that is not being read is not silent', () => {
  const { onSilent } = watched({ isReading: () => false });
  vi.advanceTimersByTime(60_000);
  expect(onSilent).not.toHaveBeenCalled();
});
