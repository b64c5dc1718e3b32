import { expect, test } from 'vitest';
import { minDuration, sampleRange } from './timerRange.ts';

const durations = (host: string) =>
  Array.from({ length: 1_000 }, (_, now) => sampleRange([150, 159], host, 'election', now));

test('durations are roughly uniform over the range', () => {
  const counts = new Map<number, number>();
  for (const duration of durations('a')) counts.set(duration, (counts.get(duration) ?? 0) + 1);
  expect([...counts.keys()].sort()).toEqual(Array.from({ length: 10 }, (_, index) => 150 + index));
  expect(Math.min(...counts.values())).toBeGreaterThan(60);
});

test('two hosts that set a timer at the same time seldom get the same duration', () => {
  const [a, b] = [durations('a'), durations('b')];
  expect(a.filter((duration, index) => duration === b[index]).length).toBeLessThan(150);
});

test('a fixed duration is returned unchanged', () => {
  expect(sampleRange(50, 'a', 'heartbeat', 7)).toBe(50);
  expect([minDuration(50), minDuration([150, 300])]).toEqual([50, 150]);
});
