import { expect, test } from 'vitest';
import { isPlanned, NO_PLAN } from './failure.ts';

test('a failure found by the explorer of an earlier release is recognised as having no plan', () => {
  const none = { loss: 0, duplication: 0, straggling: 0, partition: 0, pause: 0, stranger: 0 };
  const faults = { ...none, latency: 1, skew: 0, drift: 0, jump: 0, restart: 0 };
  expect(isPlanned({ plan: { seed: 0, steps: 0, faults } })).toBe(false);
  expect(isPlanned({ plan: { ...NO_PLAN, steps: 1 } })).toBe(true);
});
