import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { withOverlappingAttempts } from './overlappingAttempts.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function dial({ isConnected = false, survivesBrokenHandshakes = true } = {}) {
  const attempts = [];
  const inner = (_, { opened, failed }) => {
    const settle = (report) => (outcome) => {
      if (!attempt.isPending) return;
      attempt.isPending = false;
      report(outcome);
    };
    const attempt = { isConnected, isPending: true, open: settle(opened), fail: settle(failed) };
    attempts.push(attempt);
    return attempt;
  };
  const listener = { survivesBrokenHandshakes, opened: vi.fn(), failed: vi.fn() };
  const all = withOverlappingAttempts({ dial: inner }).dial({}, listener);
  return { all, attempts, ...listener, pending: () => attempts.filter((each) => each.isPending) };
}

test('a later attempt wins, and the others are abandoned without a report', () => {
  const { attempts, opened, failed, pending } = dial();
  vi.advanceTimersByTime(2_000);
  attempts[1].fail('refused');
  attempts[2].open('third');
  expect([opened.mock.calls, failed.mock.calls]).toEqual([[['third']], []]);
  expect([pending(), vi.getTimerCount()]).toEqual([[], 0]);
});

test('the failure of the first attempt ends them all, and so does the caller', () => {
  for (const end of [({ attempts }) => attempts[0].fail('why'), ({ all }) => all.fail('why')]) {
    const dialled = dial();
    vi.advanceTimersByTime(3_000);
    end(dialled);
    expect([dialled.failed.mock.calls, dialled.pending()]).toEqual([[['why']], []]);
  }
});

test.for([
  ['nothing answers', {}, 10],
  ['the server may be busy', { isConnected: true }, 4],
  ["the server may be the original's", { isConnected: true, survivesBrokenHandshakes: false }, 1],
])('attempts in nine seconds if %s', ([, options, count]) => {
  const { attempts } = dial(options);
  vi.advanceTimersByTime(9_000);
  expect(attempts).toHaveLength(count);
});
