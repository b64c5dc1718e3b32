import { expect, test } from 'vitest';
import { drawnFrom, leastOf } from './timerRange.ts';

const times = (host: string) =>
  Array.from({ length: 1_000 }, (_, now) => drawnFrom([150, 159], host, 'election', now));

test('every time of the range comes up about equally often', () => {
  const counts = new Map<number, number>();
  for (const time of times('a')) counts.set(time, (counts.get(time) ?? 0) + 1);
  expect([...counts.keys()].sort()).toEqual(Array.from({ length: 10 }, (_, at) => 150 + at));
  expect(Math.min(...counts.values())).toBeGreaterThan(60);
});

test('two hosts that set a timer at the same time seldom draw the same', () => {
  const [a, b] = [times('a'), times('b')];
  expect(a.filter((time, at) => time === b[at]).length).toBeLessThan(150);
});

test('a time that is no range stays as it is', () => {
  expect(drawnFrom(50, 'a', 'heartbeat', 7)).toBe(50);
  expect([leastOf(50), leastOf([150, 300])]).toEqual([50, 150]);
});
