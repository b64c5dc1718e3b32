import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { abortAfter, EndOfTurn, systemTimers } from './timers.ts';

const DAY = 86_400_000;

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

test.each([
  ['a short delay', 20],
  ['a delay beyond the maximum of setTimeout', 30 * DAY],
])('calls back after %s, and not before', (_, milliseconds) => {
  const callback = vi.fn();
  const signal = abortAfter(milliseconds);
  systemTimers.after(milliseconds, callback);
  vi.advanceTimersByTime(milliseconds - 1);
  expect([callback.mock.calls.length, signal.aborted]).toEqual([0, false]);
  vi.advanceTimersByTime(1);
  expect([callback.mock.calls.length, signal.aborted]).toEqual([1, true]);
});

test('calls back immediately if the deadline has passed', () => {
  const callback = vi.fn();
  systemTimers.after(-0.001, callback);
  vi.advanceTimersByTime(0);
  expect(callback).toHaveBeenCalledOnce();
});

test.each([20, 30 * DAY, Number.POSITIVE_INFINITY])(
  'cancels a call after %d ms',
  (milliseconds) => {
    const callback = vi.fn();
    const cancel = systemTimers.after(milliseconds, callback);
    vi.advanceTimersByTime(Math.min(milliseconds - 1, 29 * DAY));
    cancel();
    vi.advanceTimersByTime(90 * DAY);
    expect(callback).not.toHaveBeenCalled();
  },
);

test('the end of a turn follows its promises, and comes while and after nextTick is faked', async () => {
  vi.useRealTimers();
  const events = [];
  const end = new EndOfTurn(systemTimers, () => events.push('end'));
  const turn = async () => {
    end.schedule();
    end.schedule();
    await Promise.resolve();
    events.push('promise');
    await new Promise(setImmediate);
    return events.splice(0);
  };
  const fake = vi.spyOn(process, 'nextTick').mockImplementation(() => {});
  end.schedule();
  await Promise.resolve();
  fake.mockRestore();
  expect(events.splice(0)).toEqual(['end']);
  expect(await turn()).toEqual(['promise', 'end']);
});
