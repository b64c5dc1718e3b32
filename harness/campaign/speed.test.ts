import { afterEach, expect, test, vi } from 'vitest';
import { SpeedMeter } from './speed.ts';

afterEach(() => {
  vi.useRealTimers();
});

test('the speed of a longer campaign excludes its warm-up', () => {
  vi.useFakeTimers({ toFake: ['performance'] });
  const speed = new SpeedMeter();
  const after = (milliseconds: number, steps: number) => {
    vi.advanceTimersByTime(milliseconds);
    return speed.measure(steps);
  };
  expect(after(5_000, 100)).toEqual({ seconds: 5 });
  expect(after(5_000, 1_000)).toEqual({ seconds: 10 });
  expect(after(10_000, 1_000)).toEqual({ seconds: 20 });
  expect(after(5_000, 31_000)).toEqual({ seconds: 25, stepsPerSecond: 2_000 });
});
