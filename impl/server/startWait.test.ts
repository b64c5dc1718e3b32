import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { TransientUsageError, UsageError } from '../support/usageError.ts';
import { retryUntilAvailable, startTimeout } from './startWait.ts';

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
});

afterEach(() => {
  vi.useRealTimers();
});

/** Waits for a resource that becomes available after a delay. */
function start(availableAfterMs: number, timeoutMs: number, signal = new AbortController().signal) {
  const lines: string[] = [];
  const attempt = (): string => {
    if (performance.now() >= availableAfterMs) return 'there';
    throw new TransientUsageError('No such host');
  };
  const log = (line: string) => lines.push(line);
  return { lines, result: retryUntilAvailable(attempt, { timeoutMs, signal, log }) };
}

test('logs what is missing immediately and then once a minute, until it is available', async () => {
  const { lines, result } = start(90_000, Number.POSITIVE_INFINITY);
  await vi.advanceTimersByTimeAsync(1);
  expect(lines).toEqual(['ERROR - No such host. This server waits for that, and tries again']);
  await vi.advanceTimersByTimeAsync(95_000);
  expect(await result).toBe('there');
  expect(lines).toHaveLength(2);
});

test('fails on timeout, and immediately if the timeout is 0', async () => {
  const late = expect(start(2000, 1000).result).rejects.toThrow('No such host');
  const never = start(2000, 0);
  await expect(never.result).rejects.toThrow('No such host');
  expect(never.lines).toEqual([]);
  await vi.advanceTimersByTimeAsync(1000);
  await late;
});

test('a server that waits can be stopped', async () => {
  const controller = new AbortController();
  const { result } = start(60_000, Number.POSITIVE_INFINITY, controller.signal);
  await vi.advanceTimersByTimeAsync(1);
  controller.abort('SIGTERM');
  await expect(result).rejects.toBe('SIGTERM');
});

test('a permanent error is not retried', async () => {
  const attempt = (): never => {
    throw new UsageError('There is no such option');
  };
  const { signal } = new AbortController();
  const wait = { timeoutMs: Number.POSITIVE_INFINITY, signal, log: () => {} };
  await expect(retryUntilAvailable(attempt, wait)).rejects.toThrow('no such option');
});

test('a server with data waits indefinitely by default', () => {
  expect(startTimeout(undefined, true)).toBe(Number.POSITIVE_INFINITY);
  expect(startTimeout(0, true)).toBe(0);
  expect(startTimeout(undefined, false)).toBe(0);
});
