/** # The mutations that campaigns of the hash table can use at each level */
import { MutationCatalogue } from '../../campaign/generation/wrongSetting.ts';
import { shtProtocolCampaign } from './campaign.ts';
import { MUTATIONS } from './mistakes.ts';

/** Mutations that only allow extra steps. Correct code takes none of those, so only the protocol level uses them. */
const PERMISSIVE = [
  'accepts while another message is waiting',
  'knows too many clients',
  'accepts requests from a client that acknowledges nothing',
  'gives numbers beyond the last',
  'takes part in more delegations than it may',
  'serve: takes any number from a client that may have been forgotten',
  'stores values that are too long',
  'says that the store is full where it is not',
];

export const CATALOGUE = new MutationCatalogue(MUTATIONS, shtProtocolCampaign, PERMISSIVE);
