/** # Mutations for votes sent only to the leader: its tallies, its announcements, and the followers' decisions */
import { NO_BALLOT } from '../../../../protocol/rsl/ballot.ts';
import type { Operation } from '../../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../../protocol/rsl/replica.ts';
import type { CampaignOptions } from '../../../campaign/generation/settings.ts';
import {
  disables,
  editsSent,
  misreads,
  misreadsState,
} from '../../../simulator/mutation/protocolChanges.ts';
import { PROPOSE, votesAlwaysGoToLeader } from '../voteRouting.ts';
import {
  DECLARED,
  killedBy,
  mutationGroup,
  type RslChange,
  STUCK,
  withCampaign,
  withParameters,
} from './builders.ts';
import { UNSTABLE_MEMBERSHIP } from './membership.ts';

const FIXED_MEMBERS: CampaignOptions = { compatible: false, settings: { members: false } };
export const RAPID_ELECTIONS: CampaignOptions = {
  hosts: 3,
  compatible: false,
  settings: { members: false, viewTimeout: 5, heartbeat: 20, batch: 1 },
};

/** The actions in which a leader announces chosen operations. */
const ANNOUNCE = `announceChosen ${PROPOSE}`;

/** Makes the leader announce that all operations below `before` are chosen. */
const announces = (before: (r: Replica) => Operation): RslChange =>
  editsSent(ANNOUNCE, (msg, r) => {
    if (msg.type === 'chosen') return { ...msg, operation: before(r) };
    return msg.type === '2a' && msg.chosen !== undefined ? { ...msg, chosen: before(r) } : msg;
  });

const announcementMutations = [
  ...mutationGroup(killedBy('R38', FIXED_MEMBERS), {
    'says that all that it has proposed is chosen': announces(
      ({ proposer }) => proposer.nextOperation,
    ),
    'says that one operation more is chosen than it has executed': announces(
      ({ executor }) => executor.operationsComplete + 1,
    ),
  }),
  ...mutationGroup(killedBy('R38', RAPID_ELECTIONS), {
    'says that its proposals are chosen where a higher ballot decided': misreadsState(
      ANNOUNCE,
      ({ executor }) => ({ executor: { ...executor, maxBallotReflected: NO_BALLOT } }),
    ),
  }),
  ...mutationGroup(withCampaign(STUCK, FIXED_MEMBERS), {
    'tells nobody what is chosen last, and nobody asks': disables(
      'announceChosen requestVotes requestSnapshot',
    ),
  }),
];

const tallyMutations = [
  ...mutationGroup(killedBy('R23', FIXED_MEMBERS), {
    'counts an answer to its proposal for the operation after': misreads(
      'learnAccepted',
      ({ msg }) =>
        msg.type === 'accepted' ? { msg: { ...msg, operation: msg.operation + 1 } } : {},
    ),
  }),
  ...mutationGroup(
    killedBy('R8 R9 R10 R13 R28', {
      ...RAPID_ELECTIONS,
      settings: { ...RAPID_ELECTIONS.settings, durable: false },
    }),
    {
      'votes for its own proposal below its promise': votesAlwaysGoToLeader,
    },
  ),
  ...mutationGroup(
    killedBy(['R23', DECLARED], { compatible: false, settings: { members: false, durable: true } }),
    {
      'counts its own vote before it is on disk': misreadsState(PROPOSE, (r) =>
        withParameters(r, () => ({ durable: false })),
      ),
    },
  ),
];

const followerMutations = [
  ...mutationGroup(killedBy('R24', RAPID_ELECTIONS), {
    'decides by its vote in an older ballot than the leader speaks of': misreadsState(
      'decide',
      ({ learner, acceptor, executor }) => {
        const { ballot } = acceptor.votes.get(executor.operationsComplete) ?? learner.chosen;
        return { learner: { ...learner, chosen: { ...learner.chosen, ballot } } };
      },
    ),
  }),
  ...mutationGroup(killedBy('R36', UNSTABLE_MEMBERSHIP), {
    'members: a replica that is joining decides by what it is told': misreadsState(
      'decide',
      ({ executor, learner }) =>
        executor.configurations?.length === 0
          ? {
              executor: { ...executor, configurations: undefined },
              learner: { ...learner, tallies: new Map() },
            }
          : {},
    ),
  }),
];

export const chosen = [...announcementMutations, ...tallyMutations, ...followerMutations];
