/** # The mutations that campaigns of RSL can use at each level */
import { MutationCatalogue } from '../../campaign/generation/wrongSetting.ts';
import { rslProtocolCampaign } from './campaign.ts';
import { MUTATIONS } from './mistakes.ts';

/** Mutations that only allow extra steps. Correct code takes none of those, so only the protocol level uses them. */
const PERMISSIVE = [
  'votes below its promise and keeps it',
  'proposes when one fewer than a quorum has promised',
  'counts a promise that comes twice as two',
  'proposes one operation beyond the window',
  'counts votes of a lower ballot as if they were of the highest',
  'decides when one fewer than a quorum has voted',
  'decides by its vote in an older ballot than the leader speaks of',
  'members: a replica that is joining decides by what it is told',
  'ends a view that one fewer than a quorum suspect',
  'counts votes for one operation too many',
  'counts beyond the greatest integer: changeView',
  'counts beyond the greatest integer: suspect',
  'members: who does not know the voters takes anybody for a quorum',
  'answers reads when one fewer than a quorum has confirmed',
  'answers reads when others than voters have confirmed',
];

export const CATALOGUE = new MutationCatalogue(MUTATIONS, rslProtocolCampaign, PERMISSIVE);
