/** # Released names of RSL's harness, for import paths whose module was moved or renamed. */
export * from '../services/rsl/campaign.ts';
export {
  rslHostCampaign as replicaCampaign,
  rslProtocolCampaign as rslCampaign,
} from '../services/rsl/campaign.ts';
export {
  MAX_REPLICAS,
  type RslConfig as RslShape,
  replicasOf,
} from '../services/rsl/configuration.ts';
export { forgedMessage as lie, type RslForgeryContext } from '../services/rsl/forgedMessages.ts';
export {
  executesOnce,
  impossible,
  rslHosts as rslReplicas,
  rslProtocol as rslService,
} from '../services/rsl/hosts.ts';
