/** # The two replicated stores, as systems for server campaigns. They use the hosts and protocol of RSL. */

import type { System } from '../../system/system.ts';
import { CATALOGUE } from '../rsl/catalogue.ts';
import { REPLICA_STORES } from '../rsl/stores.ts';
import { REPLICA_TRACES } from '../rsl/trace.ts';
import { serverCampaign } from './campaign.ts';

export const storeSystem = (name: 'kv' | 'store'): System => ({
  name,
  about: 'servers of a replicated store',
  ...(name === 'store' && { companions: ['coordination', 'availability'] }),
  campaigns: [serverCampaign(name, { traces: REPLICA_TRACES, stores: REPLICA_STORES }, CATALOGUE)],
});
