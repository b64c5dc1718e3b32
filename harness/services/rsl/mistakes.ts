/**
 * # Mutations of the RSL protocol
 *
 * Each breaks one rule of the protocol. The invariants that they violate, in `refinement/rsl/invariants/`, explain why
 * the rules are needed.
 */
import { MutationCatalogue } from '../../search/campaign/generation/wrongSetting.ts';
import { never } from '../../simulation/mutation/protocolChanges.ts';
import { rslProtocolCampaign } from './campaign.ts';
import { acceptor, learner } from './mistakes/acceptor.ts';
import type { RslChange, RslMutation } from './mistakes/builders.ts';
import { chosen } from './mistakes/chosen.ts';
import { clauseMutations } from './mistakes/clauses.ts';
import { election, limits } from './mistakes/election.ts';
import { executor } from './mistakes/executor.ts';
import { membership } from './mistakes/membership.ts';
import { proposer } from './mistakes/proposer.ts';
import { reads } from './mistakes/reads.ts';
import { transfer } from './mistakes/transfer.ts';
import { votesGoToAll, votesGoToLeader } from './voteRouting.ts';

/** Protocols that differ from ours and are safe. */
export const SAFE_VARIANTS: readonly (readonly [name: string, change: RslChange])[] = [
  ['is unchanged', (protocol) => protocol],
  ['never repeats a promise', never('repeatPromise')],
  ['never forgets a vote', never('truncateLog')],
  ['has all votes sent to all', votesGoToAll],
  ['has votes sent to the leader wherever it may', votesGoToLeader],
  ['announces chosen operations only in proposals', never('announceChosen')],
];

export const MUTATIONS: readonly RslMutation[] = [
  ...clauseMutations,
  ...acceptor,
  ...proposer,
  ...learner,
  ...chosen,
  ...executor,
  ...transfer,
  ...election,
  ...limits,
  ...membership,
  ...reads,
];

/** These take the correct step whenever the correct guard holds. */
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
