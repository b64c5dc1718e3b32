// @module-tag deep
import { expect, test } from 'vitest';
import { RIGHT, WRONG } from '../examples/membership.ts';
import { explore } from './engine/breadthFirst.ts';

test.each(Object.entries(RIGHT))('the rule is safe: %s', (_, model) => {
  const { complete, counterexample, coverage } = explore(model);
  expect(counterexample).toBeUndefined();
  expect(complete).toBe(true);
  expect(Object.values(coverage)).not.toContain(0);
});

/** The length of each mutant's shortest counterexample. */
const STEPS: Readonly<Record<string, number>> = {
  'old-quorum': 9,
  'too-early': 7,
  'when-proposed': 8,
  'own-file': 5,
  'newest-quorum': 5,
  'former-voters': 7,
  'two-at-once': 9,
  'past-window': 7,
  'lost-disk': 9,
  'truncated-by-old': 3,
  'left-too-soon': 1,
};

test.each(Object.entries(WRONG))('the mutant is killed: %s', (name, [, model]) => {
  const { counterexample } = explore(model);
  expect(model.checks).toContain(counterexample?.violation.failed);
  expect(counterexample?.behaviour.steps).toHaveLength(STEPS[name] ?? 0);
});
