import { expect, test } from 'vitest';
import { Lag } from './lag.ts';

/** Follows a service that executes an operation each millisecond, and returns when the replica was behind. */
function behindAt(positionAt, lag = new Lag()) {
  const times = [];
  for (let now = 10_000; now < 30_000; now += 100) {
    lag.update(positionAt(now), now, now, 1_000);
    if (lag.isBehind) times.push(now);
  }
  return times;
}

test('a replica that follows closely has caught up once it has reached its first goal', () => {
  expect(behindAt((now) => now - 300)).toEqual([10_000, 10_100, 10_200]);
});

test('one that follows at a distance never has', () => {
  expect(behindAt((now) => now - 1_500)).toHaveLength(200);
});

test('one that stalls is behind after the timeout, and until it has caught up', () => {
  const times = behindAt((now) => (now < 20_000 ? Math.min(now, 15_000) : now));
  expect([times[0], times.at(-1)]).toEqual([16_200, 19_900]);
});

test('a single operation counts if it takes long', () => {
  const lag = new Lag();
  for (const now of [0, 500]) lag.update(7, 7, now, 1_000);
  const states = [600, 1_600, 1_700].map((now) => lag.update(7, 8, now, 1_000) ?? lag.isBehind);
  expect(states).toEqual([false, false, true]);
});
