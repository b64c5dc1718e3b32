import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { TransientUsageError, UsageError } from '../commandLine/usageError.ts';
import { longestWait, whenPossible } from './startWait.ts';

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
});

afterEach(() => {
  vi.useRealTimers();
});

/** Waits for something that is there after `thereAfterMs`. */
function start(thereAfterMs: number, longestMs: number, signal = new AbortController().signal) {
  const told: string[] = [];
  const attempt = (): string => {
    if (performance.now() >= thereAfterMs) return 'there';
    throw new TransientUsageError('No such host');
  };
  const tell = (line: string) => told.push(line);
  return { told, result: whenPossible(attempt, { longestMs, signal, tell }) };
}

test('a server says at once what is missing, waits for it, and repeats that once a minute', async () => {
  const { told, result } = start(90_000, Number.POSITIVE_INFINITY);
  await vi.advanceTimersByTimeAsync(1);
  expect(told).toEqual(['ERROR - No such host. This server waits for that, and tries again']);
  await vi.advanceTimersByTimeAsync(95_000);
  expect(await result).toBe('there');
  expect(told).toHaveLength(2);
});

test('a server ends when the time is over, and at once if it has none', async () => {
  const late = expect(start(2000, 1000).result).rejects.toThrow('No such host');
  const never = start(2000, 0);
  await expect(never.result).rejects.toThrow('No such host');
  expect(never.told).toEqual([]);
  await vi.advanceTimersByTimeAsync(1000);
  await late;
});

test('a server that waits can be stopped', async () => {
  const stopper = new AbortController();
  const { result } = start(60_000, Number.POSITIVE_INFINITY, stopper.signal);
  await vi.advanceTimersByTimeAsync(1);
  stopper.abort('SIGTERM');
  await expect(result).rejects.toBe('SIGTERM');
});

test('what can never become right ends the server, however long it would wait', async () => {
  const attempt = (): never => {
    throw new UsageError('There is no such option');
  };
  const { signal } = new AbortController();
  const wait = { longestMs: Number.POSITIVE_INFINITY, signal, tell: () => {} };
  await expect(whenPossible(attempt, wait)).rejects.toThrow('no such option');
});

test('a server with data waits for ever, unless it is told otherwise', () => {
  expect(longestWait(undefined, '/var/lib/kv')).toBe(Number.POSITIVE_INFINITY);
  expect(longestWait(0, '/var/lib/kv')).toBe(0);
  expect(longestWait(undefined, undefined)).toBe(0);
});
