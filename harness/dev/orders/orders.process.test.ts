// @module-tag deep
import { expect, test } from 'vitest';
import { projectWith } from '../testing/programs.ts';
import { compareOrders } from './compare.ts';
import { violatedRule } from './rules.ts';

const BUDGET = { tasks: 4, realRepeats: 60, minSeeds: 4, maxSeeds: 2_000 };

test('each real order of callbacks is simulated, and no simulated one is forbidden', () => {
  const folder = projectWith({});
  const all = Array.from({ length: 16 }, (_, seed) => compareOrders(folder, seed, BUDGET));
  expect(all.filter(({ disagreements }) => disagreements.length > 0)).toEqual([]);
  expect(all.filter(({ simulated }) => simulated > 1).length).toBeGreaterThan(4);
});

test.for([
  [['file', 'timer1', 'immediate'], /immediate runs before a timer/],
  [['timer1', 'promise', 'tick'], /tick runs before a promise/],
  [['timer1', 'immediate', 'tick'], /before the loop continues/],
])('the rules forbid the order in which these were scheduled: %j', ([kinds, rule]) => {
  const tasks = kinds.map((kind, index) => ({ kind, parent: index === 0 ? undefined : 0 }));
  expect(violatedRule(tasks, [0, 1, 2])).toMatch(rule);
  expect(violatedRule(tasks, [0, 2, 1])).toBeUndefined();
});
