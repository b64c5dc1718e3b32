import { expect, test } from 'vitest';
import { runBatch } from '../../search/campaign/batch.ts';
import { campaignAt } from '../../system/system.ts';
import { system } from './system.ts';

const run = (tried, settings = {}, level = 'protocol') =>
  runBatch(campaignAt(tried, level), { options: { settings, steps: 300 }, seed: 1, runs: 25 });

test.each(['protocol', 'impl'])(
  'at level %s, one order of requests explains all replies',
  (level) => {
    const { tally, failure } = run(system, {}, level);
    expect(failure).toBeUndefined();
    expect(tally.kept).toBe(25);
    expect(tally.specSteps).toBeGreaterThan(200);
  },
);

test('with failover both hosts may go on alone, and answer differently', () => {
  const { refusal, schedule } = run(system, { failover: true }).failure;
  expect(refusal.clause).toMatch(
    /^(what a server replies was executed|one machine could have given every answer)/,
  );
  expect(schedule.events.filter(({ action }) => action === 'goOnAlone')).toHaveLength(2);
});
