/** # Released names of RSL's harness, for import paths whose module was moved or renamed. */
import { wireOf } from '../../refinement/rsl/wire.ts';
import type { Application } from '../../spec/apps/application.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import { forger } from '../simulation/forgedMessages.ts';
import type { Random } from '../simulation/random.ts';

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
export {
  executesOnce,
  impossible,
  rslHosts as rslReplicas,
  rslProtocol as rslService,
} from '../services/rsl/hosts.ts';

export interface Scenery {
  readonly replicas: readonly EndPoint[];
  readonly application: Application;
  readonly clients?: readonly EndPoint[];
  readonly inBytes?: boolean;
}

export function forgedMessage({ application }: Scenery, random: Random) {
  const { grammar, read } = wireOf(application, false);
  return forger(grammar, read)(random, []);
}
export { forgedMessage as lie };
