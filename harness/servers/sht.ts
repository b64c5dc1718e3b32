/** # The hash table's campaigns, exploration and checkers, as a system of the harness */
import type { System } from '../models/system.ts';
import { CATALOGUE } from '../services/sht/catalogue.ts';
import { checkers, system as hostSystem } from '../services/sht/system.ts';
import { serverCampaign } from './cluster/campaign.ts';

export const system: System = {
  ...hostSystem,
  companions: ['sharding'],
  campaigns: [...hostSystem.campaigns, serverCampaign('sht', checkers, CATALOGUE)],
};
