/** # Released names of the hash table's harness, for import paths whose module was moved or renamed. */
import { GRAMMAR, readMessage } from '../../refinement/sht/wire.ts';
import { shtProtocolCampaign } from '../services/sht/campaign.ts';
import type { Names, ShtConfig } from '../services/sht/configuration.ts';
import { goalsOf } from '../services/sht/goals.ts';
import { forger } from '../simulation/forgedMessages.ts';
import type { Random } from '../simulation/random.ts';

export { contentIn, type Scenery } from '../services/sht/anyHost.ts';
export * from '../services/sht/campaign.ts';
export { shtProtocolCampaign as shtCampaign } from '../services/sht/campaign.ts';
export type { ShtConfig as ShtShape } from '../services/sht/configuration.ts';
export * from '../services/sht/configuration.ts';
export { impossible, showTable, shtProtocol as shtService, urgent } from '../services/sht/hosts.ts';

export type Hope = string;

/** Goals that cannot be met in some configuration. */
export const hopeless = (config: ShtConfig): readonly Hope[] =>
  Object.entries(goalsOf(config)).flatMap(([goal, steps]) => (steps === false ? goal : []));

export const NOTHING_SEEN: Readonly<Record<Hope, false>> = Object.fromEntries(
  Object.keys(goalsOf(shtProtocolCampaign.usual as ShtConfig)).map((goal) => [goal, false]),
);

export const forgedMessage = (_config: ShtConfig, _names: Names, random: Random) =>
  forger(GRAMMAR, (bytes) => readMessage(bytes, false))(random, []);
export { forgedMessage as lie };
