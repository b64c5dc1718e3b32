/** # The two replicated stores, as systems for server campaigns. They use the hosts and protocol of RSL. */

import type { System } from '../models/system.ts';
import { CATALOGUE } from '../services/rsl/catalogue.ts';
import { REPLICA_STORES } from '../services/rsl/stores.ts';
import { REPLICA_TRACES } from '../services/rsl/trace.ts';
import { serverCampaign } from './cluster/campaign.ts';

export const storeSystem = (name: 'kv' | 'store'): System => ({
  name,
  about: 'servers of a replicated store',
  ...(name === 'store' && { companions: ['coordination', 'availability'] }),
  campaigns: [serverCampaign(name, { traces: REPLICA_TRACES, stores: REPLICA_STORES }, CATALOGUE)],
});
