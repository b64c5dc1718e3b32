import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';
import { currentThread, type ThreadUsage, usageOf } from './processorTime.ts';
import { Watchdog } from './watchdog.ts';

/** The stall, in whole seconds, of a thread that has this share of a processor for a minute. */
function stallOf(state: ThreadUsage['state'], share: number, intervalMs = 250): number {
  let now = 0;
  const usage = (): ThreadUsage => ({ processorMs: share * now, state });
  const watchdog = new Watchdog({ thread: 1, beats: 0 }, usage);
  watchdog.poll(now);
  for (; now < 60_000; now += intervalMs) watchdog.poll(now);
  return Math.round(watchdog.stalledMs(now) / 1_000);
}

test.each<[string, Parameters<typeof stallOf>, number]>([
  ['computes', ['runnable', 1], 60],
  ['shares its processor', ['runnable', 0.1], 6],
  ['gets no processor', ['runnable', 0], 0],
  ['is blocked', ['blocked', 0], 60],
  ['is in a process that is nearly always suspended', ['runnable', 0.05, 1_500], 3],
  ['is blocked in a process that was suspended', ['blocked', 0, 60_000], 1],
  ['has no entry in /proc, in a process with four busy cores', ['unknown', 4], 60],
  ['has no entry in /proc, in a process that shares a core', ['unknown', 0.1], 6],
  ['has no entry in /proc, in an idle process', ['unknown', 0], 10],
])('the stall of a thread that %s', (_, thread, seconds) => {
  expect(stallOf(...thread)).toBe(seconds);
});

test('progress ends a stall', () => {
  const heartbeat = { thread: 1, beats: 0 };
  const watchdog = new Watchdog(heartbeat, () => ({ processorMs: 0, state: 'blocked' }));
  expect([0, 500, 1_000].map((now) => watchdog.stalledMs(now))).toEqual([0, 0, 500]);
  heartbeat.beats++;
  expect(watchdog.stalledMs(1_500)).toBe(0);
});

test('the usage of a thread grows while it computes', () => {
  const before = usageOf(currentThread());
  let usage = before;
  while (usage.processorMs === before.processorMs) usage = usageOf(currentThread());
  expect(usage.processorMs).toBeGreaterThan(before.processorMs);
  expect(usage.state).toBe(existsSync('/proc/thread-self') ? 'runnable' : 'unknown');
});
