/** # Mistakes where votes go to the leader only: what it counts, what it tells, and what the others believe. */
import { NO_BALLOT } from '../../../../protocol/rsl/ballot.ts';
import type { Operation } from '../../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../../protocol/rsl/replica.ts';
import type { CampaignOptions } from '../../../search/campaign/services.ts';
import { asIf, misreads, never, sends } from '../../../simulation/protocolChanges.ts';
import { PROPOSE, votesAlwaysGoToLeader } from '../voteRouting.ts';
import { RESTLESS_MEMBERS } from './membership.ts';
import { by, type RslChange, STUCK, within, withParameters, wrong } from './terms.ts';

const FIXED: CampaignOptions = { compatible: false, settings: { members: false } };
/** One leader soon follows the other. */
export const HASTY: CampaignOptions = {
  hosts: 3,
  compatible: false,
  settings: { members: false, viewTimeout: 5, heartbeat: 20, batch: 1 },
};

/** The actions in which a leader says what is chosen. */
const TELL = `tellChosen ${PROPOSE}`;

/** Says that all operations before this one are chosen. */
const tells = (before: (r: Replica) => Operation): RslChange =>
  sends(TELL, (msg, r) => {
    if (msg.type === 'chosen') return { ...msg, operation: before(r) };
    return msg.type === '2a' && msg.chosen !== undefined ? { ...msg, chosen: before(r) } : msg;
  });

const telling = [
  ...wrong(by('R38', FIXED), {
    'says that all that it has proposed is chosen': tells(({ proposer }) => proposer.nextOperation),
    'says that one operation more is chosen than it has executed': tells(
      ({ executor }) => executor.operationsComplete + 1,
    ),
  }),
  ...wrong(by('R38', HASTY), {
    'says that its proposals are chosen where a higher ballot decided': asIf(
      TELL,
      ({ executor }) => ({ executor: { ...executor, maxBallotReflected: NO_BALLOT } }),
    ),
  }),
  ...wrong(within(STUCK, FIXED), {
    'tells nobody what is chosen last, and nobody asks': never(
      'tellChosen askForVotes askForState',
    ),
  }),
];

const counting = [
  ...wrong(by('R23', FIXED), {
    'counts an answer to its proposal for the operation after': misreads(
      'learnAccepted',
      ({ msg }) =>
        msg.type === 'accepted' ? { msg: { ...msg, operation: msg.operation + 1 } } : {},
    ),
  }),
  ...wrong(by('R8 R9 R10 R13 R28', { ...HASTY, settings: { ...HASTY.settings, durable: false } }), {
    'votes for its own proposal below its promise': votesAlwaysGoToLeader,
  }),
  ...wrong(by('R23', { compatible: false, settings: { members: false, durable: true } }), {
    'counts its own vote before it is on disk': asIf(PROPOSE, (r) =>
      withParameters(r, () => ({ durable: false })),
    ),
  }),
];

const believing = [
  ...wrong(by('R24', HASTY), {
    'decides by its vote in an older ballot than the leader speaks of': asIf(
      'decide',
      ({ learner, acceptor, executor }) => {
        const { ballot } = acceptor.votes.get(executor.operationsComplete) ?? learner.chosen;
        return { learner: { ...learner, chosen: { ...learner.chosen, ballot } } };
      },
    ),
  }),
  ...wrong(by('R36', RESTLESS_MEMBERS), {
    'members: a replica that is joining decides by what it is told': asIf(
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

export const chosen = [...telling, ...counting, ...believing];
