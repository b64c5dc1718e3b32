/** # Registers the lock with the harness */
import type { System } from '../models/system.ts';
import { CATALOGUE } from '../services/lock/catalogue.ts';
import { checkers, system as hostSystem } from '../services/lock/system.ts';
import { serverCampaign } from './cluster/campaign.ts';

export const system: System = {
  ...hostSystem,
  campaigns: [...hostSystem.campaigns, serverCampaign('lock', checkers, CATALOGUE)],
};
