/** # Registers the replicated service with the harness */

// Declares a limit of the scope `disk`. A seed must draw the same limits whether or not a server is loaded.
import '../../../impl/storage/durableNetwork.ts';
import { withFaultSetting } from '../../campaign/generation/faultSetting.ts';
import { withProofSetting } from '../../campaign/generation/proofSetting.ts';
import { withWrongSetting } from '../../campaign/generation/wrongSetting.ts';
import { withLoneHosts } from '../../campaign/loneHosts.ts';
import { type AnyCampaignService, anyService } from '../../campaign/services.ts';
import { withSmallLimits } from '../../campaign/smallLimits.ts';
import type { System } from '../../models/system.ts';
import { rslHostCampaign, rslProtocolCampaign } from './campaign.ts';
import { CATALOGUE } from './catalogue.ts';
import { loneReplicas } from './lone/campaign.ts';
import { REPLICA_STORES } from './stores.ts';
import { REPLICA_TRACES } from './trace.ts';

/** Small enough that the campaign loses less than 5 % of its speed. */
const PROOF_SAMPLE = { every: 101, steps: 300 };

const withSettings = (campaign: AnyCampaignService): AnyCampaignService =>
  withProofSetting(withFaultSetting(withWrongSetting(campaign, CATALOGUE)), PROOF_SAMPLE);

/** Rare enough to take less than 4 % of the campaign's time. */
const LONE_HOSTS = {
  service: withSmallLimits(loneReplicas, { scopes: ['memory', 'replica'] }),
  every: 6,
};

export const system: System = {
  name: 'rsl',
  about: 'replicas run one application, with Multi-Paxos',
  serverCampaign: 'store',
  campaigns: [
    withLoneHosts(
      withSmallLimits(withSettings(anyService(rslHostCampaign)), {
        scopes: ['memory', 'replica', 'replicaRare', 'store'],
        further: ['disk'],
        mayLower: (config) => !config['availability'],
      }),
      LONE_HOSTS,
    ),
    withSettings(anyService(rslProtocolCampaign)),
  ],
  exploration: async () => (await import('./explorer/exploration.ts')).exploration,
  hasOriginal: true,
  induction: async () => (await import('./induction/model.ts')).induction,
  traces: REPLICA_TRACES,
  stores: REPLICA_STORES,
};
