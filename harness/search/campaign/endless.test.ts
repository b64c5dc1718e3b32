import { describe, expect, test } from 'vitest';
import { Attempts, Endless, Late, within, withinProcessorTime } from '../../simulation/endless.ts';
import { defineSystem } from '../../system/defineSystem.ts';
import { campaignAt } from '../../system/system.ts';
import { runBatch } from './batch.ts';

/** Time enough for a step, in milliseconds, also on a machine that is busy. */
const PATIENCE = 500;

const forEver = (): never => {
  for (;;);
};

const block = (): string => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);

describe('code that may never return', () => {
  test('gives what it gives, and throws what it throws', () => {
    expect(within(1_000, () => within(1_000, () => 'done'))).toBe('done');
    const broken = (): never => {
      throw new TypeError('no');
    };
    expect(() => within(1_000, broken)).toThrow(new TypeError('no'));
  });

  test('is ended when its time is over', () => {
    expect(() => within(10, forEver)).toThrow('it had not returned after 10 ms');
  });

  test('is endless if it computes for too long, or is blocked for good', () => {
    expect(() => withinProcessorTime(20, forEver)).toThrow(Endless);
    expect(() => withinProcessorTime(20, block)).toThrow(Endless);
  });

  test('gets another attempt if it had no processor, as in a process that was stopped', () => {
    const attempts = new Attempts(200);
    for (const steps of [7, 3]) {
      const attempt = () => attempts.run(block, () => ({ steps, at: 0 }));
      expect(attempt).toThrow(expect.objectContaining({ constructor: Late }));
    }
  });
});

/** Hosts that count to two, and then look for ever for the next number. */
const counting = defineSystem({
  name: 'counting',
  hosts: 2,
  messages: {},
  initial: () => ({ count: 0 }),
  actions: {
    count({ state, update }) {
      if (state.count === 2) forEver();
      update({ count: state.count + 1 });
    },
  },
  on: {},
  invariants: { 'nobody counts to three': ({ hosts }) => hosts.every((h) => h.state.count < 3) },
  implementation: {
    create: () => {
      const host = { count: 0 };
      const act = (): string => {
        if (host.count === 2) forEver();
        host.count++;
        return 'count';
      };
      return { host, act, receive: () => {} };
    },
    state: ({ host }) => ({ ...host }),
  },
});

test.each([
  ['protocol', 'B3 (protocol system to specification) refuses step 2, a count'],
  ['impl', 'B1 (implementation step to protocol step) refuses step 2, a does not return'],
] as const)('a step that never ends is refused, with the steps before it: %s', (level, message) => {
  const request = { options: { steps: 50 }, seed: 1, runs: 1, patience: PATIENCE };
  const { failure } = runBatch(campaignAt(counting, level), request);
  expect(failure?.refusal.message).toContain(`${message}\n  ✗ a step ends\n`);
  expect(failure?.schedule?.events).toMatchObject([{ step: 'a' }, { step: 'a' }, { step: 'a' }]);
});
