import { expect, test } from 'vitest';
import type { CampaignSettings } from '../../../search/campaign/settings.ts';
import { exploreInstance } from '../../../search/explorer/explored.ts';
import { instanceReport } from '../../../search/explorer/systemReport.ts';
import { system } from '../system.ts';

async function exploreWith(settings: CampaignSettings) {
  const [instance] = (await system.exploration?.())?.instances(settings) ?? [];
  if (instance === undefined) throw new Error('nothing to explore');
  return exploreInstance(instance);
}

test('a primary and its backup answer as one machine, whatever clients ask', async () => {
  const { found } = await exploreWith({});
  expect([found.complete, found.counterexample]).toEqual([true, undefined]);
  expect(found.distinctStates).toBeGreaterThan(100);
  expect(found.coverage['client sends']).toBeGreaterThan(100);
});

test('two hosts that each go on alone forget what the other has answered', async () => {
  const explored = await exploreWith({ failover: true });
  expect(explored.found.counterexample?.behaviour.steps).toHaveLength(6);
  expect(instanceReport(explored)).toMatch(/goOnAlone.*goOnAlone/s);
});

test('a setting that the system does not have is refused', async () => {
  await expect(exploreWith({ failover: 7 })).rejects.toThrow('failover must be one of');
});
