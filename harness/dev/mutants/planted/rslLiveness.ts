/** # Bugs of `protocol/rsl` that are safe, but stop progress. Most act only at numbers that no campaign reaches. */
import { type PlantedChange, plant } from './change.ts';

const BUG = { service: 'rsl', subject: 'fixed replicas', isBug: true } as const;

const elections = plant(BUG, {
  election: {
    'ignores the suspicion of replica 32': [
      '!suspicious || e.suspectors.has(from))',
      '!suspicious || e.suspectors.has(from) || from >= 32)',
    ],
    'does not follow into a view that is 5,000 ahead': [
      'if (isBelow(view, e.view)) return e;',
      'if (isBelow(view, e.view) || view.seqno > e.view.seqno + 5000) return e;',
    ],
    'takes the suspicions along into views from 7,000 on': [
      'view, new Set(), now),',
      'view, view.seqno >= 7000 ? r.election.suspectors : new Set(), now),',
    ],
    'has no view after 65,535': [
      'election.view.seqno < constants.parameters.maxInteger',
      'election.view.seqno < Math.min(constants.parameters.maxInteger, 65_535)',
    ],
    'a timeout raises no suspicion in view 4,000': [
      'suspectors: new Set(r.election.suspectors).add(r.constants.index),',
      'suspectors: r.election.view.seqno === 4000 ? r.election.suspectors : new Set(r.election.suspectors).add(r.constants.index),',
    ],
    'forwards nothing to replica 40': [
      '  index !== r.constants.index\n',
      '  index !== r.constants.index && index !== 40\n',
    ],
  },
  failover: {
    'nominates replica 0 in place of replica 64': [
      '  proposer: replica,',
      '  proposer: replica === 64 ? 0 : replica,',
    ],
    'withdraws all suspicions with that of replica 50': [
      'new Set(r.election.suspectors);',
      'new Set(choice.replica === 50 ? [] : r.election.suspectors);',
    ],
    'does not follow a promise for ballot 3,000': [
      'isBelow(election.view, acceptor.maxBallot))',
      'isBelow(election.view, acceptor.maxBallot) && acceptor.maxBallot.seqno !== 3000)',
    ],
  },
});

const paxos = plant(BUG, {
  acceptor: {
    'repeats no promise in ballot 1,000': [
      "promised', isSame(ballot, maxBallot))",
      "promised', isSame(ballot, maxBallot) && ballot.seqno !== 1000)",
    ],
    'votes for no operation beyond 31 bits': [
      'operation <= constants.parameters.maxInteger',
      'operation <= Math.min(constants.parameters.maxInteger, 2_147_483_647)',
    ],
    'counts no checkpoint from 900,000 on': [
      'if (checkpoint > operation) count++;',
      'if (checkpoint > operation && checkpoint < 900_000) count++;',
    ],
  },
  proposal: {
    'never repeats the proposal of operation 77,777': [
      'operation < executor.operationsComplete)',
      'operation < executor.operationsComplete || operation === 77_777)',
    ],
  },
  backgroundWrites: {
    'completes no truncation from operation 1,000,000 on': [
      'acceptor.logTruncationPoint < operation)',
      'acceptor.logTruncationPoint < operation && operation < 1_000_000)',
    ],
  },
  stateTransfer: {
    'supplies no snapshot to a replica that is 100,000 behind': [
      'e.operationsComplete >= operation,',
      'e.operationsComplete >= operation && e.operationsComplete - operation < 100_000,',
    ],
  },
  catchUp: {
    'supplies no long decision after operation 66,666': [
      'Math.max(1, count)',
      'Math.max(operation > 66_666 ? 0 : 1, count)',
    ],
  },
});

const requests = plant(BUG, {
  proposer: {
    'cuts the queue at 50,000 requests': [
      'r.proposer.requestQueue.slice(size)',
      'r.proposer.requestQueue.slice(size, 50_000)',
    ],
    'new requests overtake the queue after operation 55,555': [
      'proposer: { ...r.proposer, batchDeadline }',
      'proposer: { ...r.proposer, batchDeadline, requestQueue: r.proposer.nextOperation > 55_555 ? [...r.election.receivedThisEpoch, ...r.proposer.requestQueue] : r.proposer.requestQueue }',
    ],
  },
  executor: {
    'remembers the requests of operation 44,444 as queued': [
      'forgetRequested(r.proposer, r.constants, batch)',
      'forgetRequested(r.proposer, r.constants, decision.operation === 44_444 ? [] : batch)',
    ],
  },
  stateTransfer: {
    'ignores a client that a snapshot after operation 33,333 has evicted': [
      'isBelow(p.maxBallotSent1a, reflected)',
      'isBelow(p.maxBallotSent1a, reflected) || before > 33_333',
    ],
  },
  forwarding: {
    'drops the requests of all clients with request 22,222': [
      'client === choice.client && seqno <= choice.seqno',
      '(client === choice.client || choice.seqno === 22_222) && seqno <= choice.seqno',
    ],
  },
  clients: {
    'does not answer request 88,888 from the cache': [
      "executed', isOver(executor, client, seqno))",
      "executed', isOver(executor, client, seqno) && seqno !== 88_888)",
    ],
  },
});

const members = plant(
  { ...BUG, subject: 'changing members' },
  {
    membership: {
      'sends nothing to member 45': [
        '(_, index) => isMemberAt(r, index))',
        '(_, index) => isMemberAt(r, index) && index !== 45)',
      ],
    },
    ballot: {
      'skips voter 35 as the next leader': [
        'index > proposer)',
        'index > proposer && index !== 35)',
      ],
    },
    election: {
      'collects no promises of new members in view 6,000': [
        '!hasPromiseQuorum(r))',
        '!hasPromiseQuorum(r) && r.election.view.seqno !== 6000)',
      ],
      'during a change, leads anew before it has executed the operations of the old members': [
        'r.executor.operationsComplete >= r.proposer.nextOperation,',
        'true,',
      ],
    },
    proposer: {
      'during a change, does not fill operation 11,111 of the window': [
        'if (isBeforeChange(r, nextOperation))',
        'if (isBeforeChange(r, nextOperation) && nextOperation !== 11_111)',
      ],
    },
  },
);

export const rslLiveness: readonly PlantedChange[] = [
  ...elections,
  ...paxos,
  ...requests,
  ...members,
];
