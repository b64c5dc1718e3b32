/**
 * # Hand-written mutants of a replica's steps
 *
 * These insert or replace code in ways that no mutation operator does. All other mutants of steps are generated.
 */

import { HANDS_OVER, ONE_IN_FLIGHT } from '../../../../services/rsl/leaderRules.ts';
import { READ_CAMPAIGN } from '../../../../services/rsl/mistakes/reads.ts';
import { INITIAL_STATE, SENDS, STATE, unless } from '../../clauses.ts';
import { bugsIn, killedBy, patch, type ServiceMutant } from '../../mutant.ts';
import {
  ACCEPTOR,
  BALLOT,
  ELECTION,
  FAILOVER,
  HEARTBEAT,
  IN_FLIGHT,
  PROPOSER,
  READS,
  RETRY,
  TRANSFER,
} from './sourcePaths.ts';

export const steps: readonly ServiceMutant[] = [
  ...bugsIn(ACCEPTOR, killedBy(unless('its ballot is above the promise')), {
    'promises what it has promised already': [
      'const isNew = isBelow(acceptor.maxBallot, ballot);',
      'const isNew = !isBelow(ballot, acceptor.maxBallot);',
    ],
  }),
  ...bugsIn(ACCEPTOR, killedBy(STATE), {
    'forgets one vote too few': [
      'operation = logTruncationPoint; operation < from;',
      'operation = logTruncationPoint + 1; operation < from;',
    ],
    'changes a vote when it receives an old checkpoint': [
      '    if (checkpoint <= (this.lastCheckpointed[replicaIndex] ?? 0)) return;\n',
      `    if (checkpoint <= (this.lastCheckpointed[replicaIndex] ?? 0)) {
      const [vote] = this.votes;
      if (vote) this.votes.set(vote[0], { ...vote[1], ballot: this.maxBallot });
      return;
    }\n`,
    ],
  }),
  {
    name: 'announces its proposals as chosen though a higher ballot decided',
    patches: [
      patch(
        PROPOSER,
        'isBelow(proposer.maxBallotSent1a, executor.maxBallotReflected) ? 0 : executor',
        'executor',
      ),
    ],
    ...killedBy([], {}, 'arbitrary states'),
    survives: {
      class: 'masked',
      reason: 'the leader nearly always learns of the higher ballot first; a unit test kills it',
    },
  },
  ...bugsIn(
    TRANSFER,
    killedBy(
      unless('the state includes the reply cache, or the mode is compatible'),
      {},
      'arbitrary states',
    ),
    {
      // Only a forged message exposes this, too rarely for a generated mutant.
      'takes over a state without replies': [
        "  if (!compatible && msg.replyCache === undefined) return 'ignore';\n",
        '',
      ],
    },
  ),
  ...bugsIn(BALLOT, killedBy(INITIAL_STATE), {
    'begins in a view of the second replica': [
      'FIRST_VIEW: Ballot = { seqno: 1, proposer: 0 }',
      'FIRST_VIEW: Ballot = { seqno: 1, proposer: 1 }',
    ],
  }),
  ...bugsIn(ELECTION, killedBy(STATE), {
    're-enters its current view': [
      'const isLater = isBelow(this.view, view);',
      'const isLater = !isBelow(view, this.view);',
    ],
  }),
  ...bugsIn(FAILOVER, killedBy(HANDS_OVER, { compatible: false }), {
    'does not hand over while requests are queued': [
      "if (next.proposer === index) return 'idle';",
      "if (next.proposer === index || r.proposer.requestQueue.length > 0) return 'idle';",
    ],
  }),
  ...bugsIn(IN_FLIGHT, killedBy(ONE_IN_FLIGHT), {
    'remembers only the clients of its latest operation as in flight': [
      '    if (operation < complete) return;\n',
      '    if (operation < complete) return;\n    this.#operations.clear();\n',
    ],
  }),
  ...bugsIn(HEARTBEAT, killedBy(SENDS), {
    'reports its own last ballot as the view': [
      'const { view } = election;',
      'const view = r.proposer.maxBallotSent1a;',
    ],
  }),
  ...bugsIn(
    RETRY,
    {
      ...killedBy([]),
      survives: {
        class: 'masked',
        reason:
          'replicas normally vote for the operations that they tally, and others report being ahead',
      },
    },
    { 'sees nothing outstanding in its own votes': ['    || acceptor.hasVotedFrom(next)\n', ''] },
  ),
  ...bugsIn(READS, killedBy(STATE, READ_CAMPAIGN), {
    'loses the reads of an abandoned round': [
      '    return [...this.takeRound(), ...waiting];',
      '    return waiting;',
    ],
  }),
];
