import { afterEach, expect, test, vi } from 'vitest';
import { showProgress } from './progress.ts';

afterEach(() => vi.restoreAllMocks());

test.each([
  [6_000, [{ minutes: 10, seconds: 20 }]],
  [500, []],
])('%d units of work are announced once if that is long, at the warm rate', (total, expected) => {
  let seconds = 0;
  vi.spyOn(performance, 'now').mockImplementation(() => seconds * 1_000);
  vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  const announced = [];
  const progress = showProgress(
    'work',
    total,
    true,
    (minutes) => `${announced.push({ minutes, seconds })}`,
  );
  // One unit a second for ten seconds, and then ten.
  for (; seconds < 50; seconds++) progress.update(Math.max(seconds, 10 * seconds - 90), '');
  progress.stop();
  expect(announced).toEqual(expected);
});
