import { expect, test } from 'vitest';
import { expectIdle } from './idle.ts';

const RULES = {
  hosts: new Map([[0, 'a']]),
  bound: 0,
  windowMs: 10,
  actions: ['beat'],
  maxSteps: 2,
};

/** Runs the check for 100 ms. Returns when it passed, or else what it waits for. */
function run(stepAt, backlog = () => []) {
  const check = expectIdle({ ...RULES, backlog });
  for (let now = 0; now < 100; now++) {
    if (check.client.wakeAt <= now) check.client.act(now);
    if (check.waitsFor().length === 0) return now;
    const step = stepAt(now);
    if (step) check.observe(...step, now);
  }
  return check.waitsFor();
}

test('passes one window after the last activity', () => {
  expect(run(() => undefined)).toBe(10);
  expect(run((now) => now % 5 === 0 && [0, 'beat'])).toBe(10);
  expect(run((now) => now <= 33 && [0, 'retry'])).toBe(43);
  expect(run(() => [1, 'retry'])).toBe(10);
});

test('names an endless retry, a busy timer and a leak', () => {
  expect(run((now) => now % 9 === 0 && [0, 'retry'])).toEqual(["the end of a's action retry"]);
  expect(run(() => [0, 'beat'])).toEqual(["the end of a's 3 steps in 10 ms (beat)"]);
  expect(
    run(
      () => undefined,
      () => ["a's queue"],
    ),
  ).toEqual(["the end of a's queue"]);
});
