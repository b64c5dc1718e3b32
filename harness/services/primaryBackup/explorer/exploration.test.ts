import { expect, test } from 'vitest';
import type { CampaignSettings } from '../../../campaign/generation/settings.ts';
import { exploreInstance } from '../../../explorer/exploreInstance.ts';
import { instanceReport } from '../../../explorer/results/systemReport.ts';
import { system } from '../system.ts';

async function exploreWith(settings: CampaignSettings) {
  const [instance] = (await system.exploration?.())?.instances(settings) ?? [];
  if (instance === undefined) throw new Error('nothing to explore');
  return exploreInstance(instance);
}

test('a primary and its backup are linearizable for all requests', async () => {
  const { found } = await exploreWith({});
  expect([found.complete, found.counterexample]).toEqual([true, undefined]);
  expect(found.distinctStates).toBeGreaterThan(100);
  expect(found.coverage['client sends']).toBeGreaterThan(100);
});

test('after a split brain, each host misses the requests of the other', async () => {
  const explored = await exploreWith({ failover: true });
  expect(explored.found.counterexample?.behaviour.steps).toHaveLength(6);
  expect(instanceReport(explored)).toMatch(/goOnAlone.*goOnAlone/s);
});

test('an invalid setting is rejected', async () => {
  await expect(exploreWith({ failover: 7 })).rejects.toThrow('failover must be one of');
});
