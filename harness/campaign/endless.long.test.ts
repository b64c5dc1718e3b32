// @module-tag deep
import { describe, expect, test } from 'vitest';
import { defineSystem } from '../models/defineSystem.ts';
import { campaignAt } from '../models/system.ts';
import {
  AttemptTimeoutError,
  NonTerminationError,
  runWithTimeout,
  TimedAttempts,
  withinProcessorTime,
} from '../simulator/supervision/stepTimeout.ts';
import { runBatch } from './batch.ts';

/** Long enough for a step, even on a busy machine. */
const STEP_TIMEOUT_MS = 500;

const loopForever = (): never => {
  for (;;);
};

const block = (): string => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);

describe('a function with a timeout', () => {
  test('passes on its result or exception', () => {
    expect(runWithTimeout(1_000, () => runWithTimeout(1_000, () => 'done'))).toBe('done');
    const broken = (): never => {
      throw new TypeError('no');
    };
    expect(() => runWithTimeout(1_000, broken)).toThrow(new TypeError('no'));
  });

  test('is terminated when the timeout expires', () => {
    expect(() => runWithTimeout(10, loopForever)).toThrow('it had not returned after 10 ms');
  });

  test('counts as non-terminating if it computes for too long or blocks forever', () => {
    expect(() => withinProcessorTime(20, loopForever)).toThrow(NonTerminationError);
    expect(() => withinProcessorTime(20, block)).toThrow(NonTerminationError);
  });

  test('is retried if it got no CPU time, as in a suspended process', () => {
    const attempts = new TimedAttempts(200);
    for (const steps of [7, 3]) {
      const attempt = () => attempts.run(block, () => ({ steps, at: 0 }));
      expect(attempt).toThrow(expect.objectContaining({ constructor: AttemptTimeoutError }));
    }
  });
});

/** A system whose hosts count to two and then loop forever. */
const counting = defineSystem({
  name: 'counting',
  hosts: 2,
  messages: {},
  initial: () => ({ count: 0 }),
  actions: {
    count({ state, update }) {
      if (state.count === 2) loopForever();
      update({ count: state.count + 1 });
    },
  },
  on: {},
  invariants: { 'no host counts to three': ({ hosts }) => hosts.every((h) => h.state.count < 3) },
  implementation: {
    create: () => {
      const host = { count: 0 };
      const act = (): string => {
        if (host.count === 2) loopForever();
        host.count++;
        return 'count';
      };
      return { host, act, receive: () => {} };
    },
    state: ({ host }) => ({ ...host }),
  },
});

test.each([
  ['protocol', 'B3 (protocol refines specification): violation at step 2, a count'],
  ['impl', 'B1 (implementation refines protocol): violation at step 2, a does not return'],
] as const)('a non-terminating step is reported with the steps before it: %s', (level, message) => {
  const request = { options: { steps: 50 }, seed: 1, runs: 1, stepTimeoutMs: STEP_TIMEOUT_MS };
  const { failure } = runBatch(campaignAt(counting, level), request);
  expect(failure?.refusal.message).toContain(`${message}\n  ✗ a step ends\n`);
  expect(failure?.schedule?.events).toMatchObject([{ step: 'a' }, { step: 'a' }, { step: 'a' }]);
});
