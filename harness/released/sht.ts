/** # Released names of the hash table's harness, for import paths whose module was moved or renamed. */
import { shtProtocolCampaign } from '../services/sht/campaign.ts';
import type { ShtConfig } from '../services/sht/configuration.ts';
import { goalsOf } from '../services/sht/goals.ts';

export * from '../services/sht/campaign.ts';
export { shtProtocolCampaign as shtCampaign } from '../services/sht/campaign.ts';
export type { ShtConfig as ShtShape } from '../services/sht/configuration.ts';
export * from '../services/sht/configuration.ts';
export {
  forgedMessage as lie,
  randomContent,
  type ShtForgeryContext,
} from '../services/sht/forgedMessages.ts';
export { impossible, showTable, shtProtocol as shtService, urgent } from '../services/sht/hosts.ts';

export type Hope = string;

/** Returns the coverage goals that are unreachable in this configuration. */
export const hopeless = (config: ShtConfig): readonly Hope[] =>
  Object.entries(goalsOf(config)).flatMap(([goal, steps]) => (steps === false ? goal : []));

export const NOTHING_SEEN: Readonly<Record<Hope, false>> = Object.fromEntries(
  Object.keys(goalsOf(shtProtocolCampaign.usual as ShtConfig)).map((goal) => [goal, false]),
);
