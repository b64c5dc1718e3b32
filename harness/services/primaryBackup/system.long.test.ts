import { expect, test } from 'vitest';
import { runBatch } from '../../campaign/batch.ts';
import { campaignAt } from '../../models/system.ts';
import { system } from './system.ts';

const run = (target, settings = {}, level = 'protocol') =>
  runBatch(campaignAt(target, level), { options: { settings, steps: 300 }, seed: 1, runs: 25 });

test.each(['protocol', 'impl'])('is linearizable at level %s', (level) => {
  const { tally, failure } = run(system, {}, level);
  expect(failure).toBeUndefined();
  expect(tally.kept).toBe(25);
  expect(tally.specSteps).toBeGreaterThan(200);
});

test('failover can cause a split brain with conflicting replies', () => {
  const { refusal, schedule } = run(system, { failover: true }).failure;
  expect(refusal.clause).toMatch(
    /^(what a server replies was executed|one machine could have given every answer)/,
  );
  expect(schedule.events.filter(({ action }) => action === 'goOnAlone')).toHaveLength(2);
});
