/** # Mutants that make progress in time, but do not meet the conditions of the theorems of liveness */
import { bugsIn, killedBy, type ServiceMutant } from '../../mutant.ts';
import { FAILOVER, HEARTBEAT, PROPOSER } from './sourcePaths.ts';

const OPTIONS = { hosts: 3, compatible: false, steps: 300 };
const TRUSTS_LEADER =
  'finally no replica begins to suspect a live leader, except the contact if it follows';

export const unfair: readonly ServiceMutant[] = [
  ...bugsIn(HEARTBEAT, killedBy('a replica sends heartbeats', OPTIONS), {
    'unfair: sends half of its idle heartbeats': [
      '(IDLE_HEARTBEAT_PERIODS - 1) *',
      '(2 * IDLE_HEARTBEAT_PERIODS - 1) *',
    ],
  }),
  ...bugsIn(FAILOVER, killedBy(TRUSTS_LEADER, OPTIONS), {
    'unfair: the third replica suspects a live leader whenever a request is pending': [
      'return r.membership.hasJoined && !isQuorumConnected(r, leader);',
      'return !isQuorumConnected(r, leader) || (r.constants.index === 2 && leader === 0 && !r.election.waiting.isEmpty);',
    ],
  }),
  ...bugsIn(PROPOSER, killedBy('a leader starts phase 1', OPTIONS), {
    'unfair: the second replica leaves its view to the third while requests are pending': [
      '  && isBelow(r.proposer.maxBallotSent1a, r.election.view)\n',
      '  && isBelow(r.proposer.maxBallotSent1a, r.election.view)\n  && (r.constants.index !== 1 || r.election.waiting.isEmpty)\n',
    ],
  }),
  ...bugsIn(
    'impl/rsl/abandonment.ts',
    killedBy('the client keeps sending the request, and does not seem to have given up', OPTIONS),
    {
      'unfair: drops the requests of waiting clients while it reaches no leader': [
        'if (flow.isListening?.(client) === false) ',
        '',
      ],
    },
  ),
];
