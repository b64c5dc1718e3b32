/** # A fast campaign of the hash table's servers, clients and moves. It has only brief scenarios. */

import type { System } from '../models/system.ts';
import type { ProgramSystem } from '../programs/programSystem.ts';
import { campaignOf } from '../programs/programs.ts';
import { checkers } from '../services/sht/system.ts';
import { withRandomAccess } from './cluster/access.ts';
import { randomBriefScenario } from './cluster/brief.ts';
import { serverPrograms } from './cluster/campaign.ts';
import { DEPLOYMENTS } from './cluster/deployments.ts';
import { withRandomKeys } from './cluster/randomKeys.ts';
import type { ServerScenario } from './cluster/scenario.ts';

export const shardingPrograms = (): ProgramSystem<ServerScenario> => ({
  ...serverPrograms('sht', checkers),
  name: 'sharding',
  settings: {},
  runs: { perCampaign: 1_000, perBatch: 10 },
  generateScenario: (random, kinds, { hosts }) => {
    const brief = randomBriefScenario(random, DEPLOYMENTS.sht, kinds, hosts);
    return withRandomAccess(random, DEPLOYMENTS.sht, withRandomKeys(random, brief));
  },
});

export const system: System = {
  name: 'sharding',
  about: "the hash table's servers, clients and moves",
  campaigns: [campaignOf(shardingPrograms())],
};
