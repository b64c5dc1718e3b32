/** # The mutations that campaigns of the lock can use at each level */
import { MutationCatalogue } from '../../campaign/generation/wrongSetting.ts';
import { lockProtocolCampaign } from './campaign.ts';
import { MUTATIONS } from './mistakes.ts';

export const CATALOGUE = new MutationCatalogue(MUTATIONS, lockProtocolCampaign);
