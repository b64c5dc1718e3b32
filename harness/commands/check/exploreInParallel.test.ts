import { expect, test } from 'vitest';
import { TimeBudget } from './exploreInParallel.ts';

test('searches share the time limit, and unused time goes to later searches', () => {
  let now = 0;
  const time = new TimeBudget(12, () => now);
  expect(time.share(3)).toBe(4);
  expect(time.share(3, 2)).toBe(8);
  now = 2_000;
  expect(time.share(2)).toBe(5);
  expect(time.share(1, 8)).toBe(10);
  now = 13_000;
  expect(time.share(1)).toBe(0);
  expect(new TimeBudget(undefined).share(3)).toBeUndefined();
});
