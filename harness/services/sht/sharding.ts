/** # A fast campaign of the hash table's servers, clients and moves. It has only brief scenarios. */

import type { ProgramSystem } from '../../programs/programSystem.ts';
import { campaignOf } from '../../programs/programs.ts';
import type { System } from '../../system/system.ts';
import { withRandomAccess } from '../servers/access.ts';
import { randomBriefScenario } from '../servers/brief.ts';
import { serverPrograms } from '../servers/campaign.ts';
import { DEPLOYMENTS } from '../servers/deployments.ts';
import { withRandomKeys } from '../servers/randomKeys.ts';
import type { ServerScenario } from '../servers/scenario.ts';
import { checkers } from './hostSystem.ts';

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
