/** # Mutants that eventually make progress, but are unavailable during partial network partitions */

import {
  AVAILABLE,
  PROPORTIONAL,
  SHORT_PAUSE,
  STABLE,
} from '../../../../services/rsl/availability.ts';
import { FEW_BALLOTS } from '../../../../services/rsl/changeBounds.ts';
import { killedBy, patch, type ServiceMutant } from '../../mutant.ts';
import { CATCH_UP, ELECTION, FAILOVER, FORWARDING } from './sourcePaths.ts';

const OPTIONS = { hosts: 5, settings: { availability: true } } as const;
const CHANGING_MEMBERS = { hosts: 3, settings: { availability: true, members: true } } as const;

/** Each ballot then discards the last proposal to the old members, who elect the leader again. */
export const LEADS_ANEW_EARLY = patch(
  ELECTION,
  '&& executor.operationsComplete >= proposer.nextOperation',
  '',
);

/** Only a pending request raises suspicion, at the end of an epoch. */
export const IGNORES_SILENCE = patch(
  FAILOVER,
  'return r.membership.hasJoined && !isQuorumConnected(r, leader);',
  'return false;',
);

export const availability: readonly ServiceMutant[] = [
  {
    name: 'quorum-loss: lets replicas lead in turn, also those that reach no majority',
    patches: [
      IGNORES_SILENCE,
      patch(
        FAILOVER,
        'r.constants.parameters.compatible ? next : (bestNextView(r) ?? next)',
        'next',
      ),
    ],
    ...killedBy([AVAILABLE], OPTIONS),
  },
  {
    name: 'view-timeout-stays-long: waits out a long epoch after earlier changes of view',
    patches: [
      IGNORES_SILENCE,
      patch(FAILOVER, '&& isSame(executor.maxBallotReflected, election.view)', '&& false'),
    ],
    ...killedBy([AVAILABLE], OPTIONS),
  },
  {
    name: 'cut-follower-copies-state: answers every request for its state with a snapshot',
    patches: [
      patch(CATCH_UP, 'if (decisions.length === 0) return undefined;', 'return undefined;'),
    ],
    ...killedBy([PROPORTIONAL, AVAILABLE], OPTIONS),
  },
  {
    name: 'never withdraws a suspicion, so that links that flap in turn depose a leader',
    patches: [patch(FAILOVER, 'if (suspectors.size === 0 ||', 'if (suspectors.size >= 0 ||')],
    ...killedBy([STABLE], { ...OPTIONS, hosts: 3 }),
  },
  {
    name: "both levels: leads anew before it has executed the old members' operations",
    patches: [
      LEADS_ANEW_EARLY,
      patch(
        'protocol/rsl/election.ts',
        'r.executor.operationsComplete >= r.proposer.nextOperation',
        'true',
      ),
    ],
    ...killedBy([SHORT_PAUSE, FEW_BALLOTS], CHANGING_MEMBERS),
  },
  {
    name: 'counts learners among the majority that a leader must reach',
    patches: [
      patch(
        FAILOVER,
        'membership.isQuorum(executor.operationsComplete, linked)',
        '2 * [...linked].filter((each) => membership.members.has(each)).length > membership.members.size',
      ),
    ],
    ...killedBy([AVAILABLE, STABLE], CHANGING_MEMBERS),
  },
  {
    name: 'forwards requests only over its own link to the leader',
    patches: [patch(FORWARDING, 'if (links.works(leader)) return leader;', 'return leader;')],
    ...killedBy([], OPTIONS),
    survives: {
      class: 'masked',
      reason: 'at the end of an epoch, a replica passes its oldest request to all others',
    },
  },
];
