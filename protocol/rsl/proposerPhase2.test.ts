import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { clausesIn, untestedClauses } from '../../harness/dev/testing/checkers/clauses.ts';
import { localGuard, take } from '../../harness/dev/testing/checkers/singleSteps.ts';
import {
  ballot,
  COMPATIBLE,
  configuration,
  member,
  PARAMETERS,
  promise1b,
  type ReplicaOverrides,
  replica,
  request,
  toAll,
  votesOf,
  withPart,
} from '../../harness/dev/testing/rsl/rslReplicas.ts';
import type { Ballot } from './ballot.ts';
import type { Parameters } from './configuration.ts';
import type { Request, Votes } from './messages.ts';
import { announceChosen, type VoteRouting } from './proposal.ts';
import { fillGap, proposeBatch, proposeVoted, startBatchTimer } from './proposer.ts';
import { dropQueued } from './proposerState.ts';
import type { Replica } from './replica.ts';

const BALLOT = ballot(4, 1);
const NOW = 100;

/** Requests 1, 2, 3, … of one client. */
const requests = (count: number): Request[] =>
  Array.from({ length: count }, (_, index) => request('x', index + 1));

/** Requests with these lengths in bytes. */
const requestsOfSize = (...lengths: readonly number[]): Request[] =>
  lengths.map((length, index) => ({ ...request('x', index + 1), request: 'x'.repeat(length) }));

/** The proposal for operation 5. */
const IN_FLIGHT = new Map([[5, [request('o', 1), request('o', 2), request('o', 3)]]]);

/**
 * The leader of ballot 4.1, to which a and c have reported these votes. Its log starts at operation 5, which is in
 * flight. Its next operation is 6, and its window is 4.
 */
function leader(
  reported: readonly [Votes, Votes],
  proposer: ReplicaOverrides['proposer'] = {},
  parameters: Parameters = PARAMETERS,
  parts: ReplicaOverrides = {},
): Replica {
  const received1bs = new Map([
    ['a', promise1b(BALLOT, 4, reported[0])],
    ['c', promise1b(BALLOT, 5, reported[1])],
  ]);
  return replica(
    {
      election: { view: BALLOT },
      acceptor: { logTruncationPoint: 5 },
      executor: { operationsComplete: 5 },
      ...parts,
      proposer: {
        phase: 2,
        maxBallotSent1a: BALLOT,
        nextOperation: 6,
        received1bs,
        proposed: IN_FLIGHT,
        ...proposer,
      },
    },
    parameters,
  );
}

/** A leader with no votes to repropose, whose acceptor has promised `maxBallot`. */
const promisedTo = (maxBallot: Ballot): Replica =>
  withPart(leader(NO_VOTE), 'acceptor', { maxBallot });

const NO_VOTE: readonly [Votes, Votes] = [votesOf([5, 1, 'o']), votesOf()];
const VOTED: readonly [Votes, Votes] = [votesOf([6, 1, 'p'], [7, 1, 'q']), votesOf([6, 2, 'r'])];
const LATER_VOTE: readonly [Votes, Votes] = [votesOf([5, 1, 'o']), votesOf([8, 1, 's'])];

const SOURCE = readFileSync(new URL('./proposer.ts', import.meta.url), 'utf8');

type Row = readonly [because: string, r: Replica];

/** Rows for the clauses that all proposing actions share. */
const cannotProposeRows = (
  reported: readonly [Votes, Votes],
  proposer: ReplicaOverrides['proposer'] = {},
): readonly Row[] => [
  ['the proposer is in phase 2', leader(reported, { ...proposer, phase: 1 })],
  ['the proposer is in phase 2', leader(reported, { ...proposer, phase: 0 })],
  [
    'its view is the current view',
    leader(reported, proposer, PARAMETERS, { election: { view: ballot(4, 2) } }),
  ],
  [
    'a quorum has promised',
    leader(reported, {
      ...proposer,
      received1bs: new Map([['a', promise1b(BALLOT, 4, reported[0])]]),
    }),
  ],
  ['every promise covers the operation', leader(reported, { ...proposer, nextOperation: 4 })],
  ['the operation is in the window', leader(reported, { ...proposer, nextOperation: 9 })],
  ['the operation is in the window', leader(reported, proposer, { ...PARAMETERS, maxInteger: 6 })],
];

const PROPOSE_VOTED_DISABLED: readonly Row[] = [
  ...cannotProposeRows(VOTED),
  ['a promise reports a vote for the operation', leader(NO_VOTE)],
  ['a promise reports a vote for the operation', leader(LATER_VOTE, { requestQueue: requests(3) })],
];

describe('rsl: proposeVoted', () => {
  test.each(PROPOSE_VOTED_DISABLED)('is disabled unless %s', (because, r) => {
    expect(localGuard(proposeVoted, r)).toEqual({ failed: because });
  });

  test.each([
    ['the vote with the higher ballot', VOTED, 'r'],
    ['the vote with the higher ballot, from either acceptor', [VOTED[1], VOTED[0]], 'r'],
    ['the only vote', [VOTED[0], votesOf()], 'p'],
  ] as const)('reproposes %s, and leaves the queue unchanged', (_, reported, client) => {
    const r = leader(reported, { requestQueue: requests(3), batchDeadline: NOW });
    const { state, sends } = take(proposeVoted, r);
    const batch = [request(client, 1)];
    const proposed = new Map(IN_FLIGHT).set(6, batch);
    expect(state).toEqual(withPart(r, 'proposer', { nextOperation: 7, proposed }));
    expect(sends).toEqual(toAll({ type: '2a', ballot: BALLOT, operation: 6, batch }));
  });
});

const MUST_WAIT =
  'the batch is full or timed out, or a later operation waits, or as many wait as are in flight';

const PROPOSE_BATCH_DISABLED: readonly Row[] = [
  ['requests are queued', leader(LATER_VOTE)],
  ...cannotProposeRows(NO_VOTE, { requestQueue: requests(3) }),
  ['no promise reports a vote for the operation', leader(VOTED, { requestQueue: requests(3) })],
  [MUST_WAIT, leader(NO_VOTE, { requestQueue: requests(2), batchDeadline: NOW + 1 })],
  [MUST_WAIT, leader(NO_VOTE, { requestQueue: requests(2) })],
  [MUST_WAIT, leader(NO_VOTE, { requestQueue: requestsOfSize(10, 19) })],
  [MUST_WAIT, leader(NO_VOTE, { requestQueue: requestsOfSize(29) })],
  [MUST_WAIT, leader(NO_VOTE, { requestQueue: requests(2), proposed: new Map() }, COMPATIBLE)],
  [
    MUST_WAIT,
    leader(NO_VOTE, { requestQueue: requestsOfSize(99), proposed: new Map() }, COMPATIBLE),
  ],
];

describe('rsl: proposeBatch', () => {
  test.each(PROPOSE_BATCH_DISABLED)('is disabled unless %s', (because, r) => {
    expect(localGuard(proposeBatch, r, NOW)).toEqual({ failed: because });
  });

  test.each([
    ['a full batch immediately', NO_VOTE, 3, undefined, 3, undefined],
    ['a full batch, and starts the timer for the rest', NO_VOTE, 5, undefined, 3, NOW + 10],
    ['a full batch before the deadline, and restarts the timer', NO_VOTE, 4, NOW + 5, 3, NOW + 10],
    ['a partial batch at the deadline', NO_VOTE, 2, NOW, 2, undefined],
    ['a partial batch after the deadline', NO_VOTE, 1, 0, 1, undefined],
    ['a partial batch if a later operation waits', LATER_VOTE, 1, undefined, 1, undefined],
    [
      'a partial batch before the deadline if a later operation waits',
      LATER_VOTE,
      1,
      NOW + 5,
      1,
      undefined,
    ],
  ] as const)('proposes %s', (_, reported, queued, deadline, count, batchDeadline) => {
    const requestQueue = requests(queued);
    const r = leader(reported, { requestQueue, batchDeadline: deadline });
    const { state, sends } = take(proposeBatch, r, NOW);
    const batch = requestQueue.slice(0, count);
    expect(state).toEqual(
      withPart(r, 'proposer', {
        nextOperation: 7,
        requestQueue: requestQueue.slice(count),
        batchDeadline,
        proposed: new Map(IN_FLIGHT).set(6, batch),
      }),
    );
    expect(sends).toEqual(toAll({ type: '2a', ballot: BALLOT, operation: 6, batch }));
  });

  test.each([
    ['a batch exactly at the byte limit', [10, 20], 2],
    ['a batch at the byte limit plus an empty request', [30, 0], 2],
    ['only the requests that fit', [10, 20, 1], 2],
    ['only the requests before the first that does not fit', [5, 26, 1], 1],
    ['an oversized first request alone', [31, 1], 1],
    ['a single request at the byte limit', [30], 1],
    ['at most maxBatchSize short requests', [1, 1, 1, 0], 3],
  ])('immediately proposes %s', (_, lengths, count) => {
    const requestQueue = requestsOfSize(...lengths);
    const { state, sends } = take(proposeBatch, leader(NO_VOTE, { requestQueue }), NOW);
    const rest = requestQueue.slice(count);
    expect(state.proposer.requestQueue).toEqual(rest);
    expect(state.proposer.batchDeadline).toBe(rest.length > 0 ? NOW + 10 : undefined);
    expect(sends[0]?.msg).toMatchObject({ operation: 6, batch: requestQueue.slice(0, count) });
  });
});

const FILL_GAP_DISABLED: readonly Row[] = [
  ['no request is queued', leader(LATER_VOTE, { requestQueue: requests(1) })],
  ...cannotProposeRows(LATER_VOTE),
  ['no promise reports a vote for the operation', leader(VOTED)],
  ['a later operation waits', leader(NO_VOTE)],
];

describe('rsl: fillGap', () => {
  test.each(FILL_GAP_DISABLED)('is disabled unless %s', (because, r) => {
    expect(localGuard(fillGap, r)).toEqual({ failed: because });
  });
});

const START_BATCH_TIMER_DISABLED: readonly Row[] = [
  ['requests are queued', leader(NO_VOTE)],
  [
    'the batch timer is not running',
    leader(NO_VOTE, { requestQueue: requests(1), batchDeadline: NOW }),
  ],
  ...cannotProposeRows(NO_VOTE, { requestQueue: requests(1) }),
  ['the batch is not full', leader(NO_VOTE, { requestQueue: requests(3) })],
  ['the batch is not full', leader(NO_VOTE, { requestQueue: requestsOfSize(30) })],
  ['the batch is not full', leader(NO_VOTE, { requestQueue: requestsOfSize(29, 2) })],
  [
    'no promise reports a vote for the operation',
    leader([votesOf([6, 1, 'p']), votesOf()], { requestQueue: requests(1) }),
  ],
  ['no later operation waits', leader(LATER_VOTE, { requestQueue: requests(1) })],
];

describe('rsl: startBatchTimer', () => {
  test.each(START_BATCH_TIMER_DISABLED)('is disabled unless %s', (because, r) => {
    expect(localGuard(startBatchTimer, r, NOW)).toEqual({ failed: because });
  });
});

const TO_ALL: VoteRouting = { votesTo: 'all' };
const TO_LEADER: VoteRouting = { votesTo: 'leader' };

describe('a leader may route votes', () => {
  const soleReplica = replica({}, PARAMETERS, 'b', ['b']);
  const soleMember = member([configuration(1, 0, [1])], { proposer: { maxBallotSent1a: BALLOT } });

  test.each([
    ['to all or to itself', leader(NO_VOTE), [TO_ALL, TO_LEADER]],
    ['to all only, if it has promised a higher ballot', promisedTo(ballot(4, 2)), [TO_ALL]],
    ['to either, if it has promised a lower one', promisedTo(ballot(4, 0)), [TO_ALL, TO_LEADER]],
    ['to all only, in compatible mode', leader(NO_VOTE, {}, COMPATIBLE), [TO_ALL]],
    ['to all only, if it is the only replica', soleReplica, [TO_ALL]],
    ['to all only, if it is the only member', soleMember, [TO_ALL]],
  ])('%s', (_, r, expected) => {
    for (const action of [proposeVoted, proposeBatch, fillGap]) {
      expect(action.choices?.(r, NOW)).toEqual(expected);
    }
  });
});

const HAS_UNANNOUNCED = 'more is chosen than it has told';
const withReflectedBallot = (maxBallotReflected: Ballot) =>
  leader(NO_VOTE, {}, PARAMETERS, { executor: { operationsComplete: 5, maxBallotReflected } });

const ANNOUNCE_CHOSEN_DISABLED: readonly Row[] = [
  ['the proposer is in phase 2', leader(NO_VOTE, { phase: 1 })],
  [HAS_UNANNOUNCED, leader(NO_VOTE, { toldChosen: 5 })],
  // The higher ballot may have chosen a different batch than this leader proposed.
  [HAS_UNANNOUNCED, withReflectedBallot(ballot(4, 2))],
];

describe('rsl: announceChosen', () => {
  test.each(ANNOUNCE_CHOSEN_DISABLED)('is disabled unless %s', (because, r) => {
    expect(localGuard(announceChosen, r, NOW)).toEqual({ failed: because });
  });
});

test('every clause of phase 2 has a row in which it fails', () => {
  const rows = [
    ...PROPOSE_VOTED_DISABLED,
    ...PROPOSE_BATCH_DISABLED,
    ...FILL_GAP_DISABLED,
    ...START_BATCH_TIMER_DISABLED,
    ...ANNOUNCE_CHOSEN_DISABLED,
  ].map(([because]) => because);
  const [, phase2 = ''] = SOURCE.split('const mayPropose =');
  expect(untestedClauses(clausesIn(phase2), rows)).toEqual([]);
});

test('a leader that drops the requests of a client keeps its later ones', () => {
  const queued = requests(3);
  const proposer = { ...replica().proposer, phase: 2, requestQueue: queued };
  expect(dropQueued(proposer, queued[1]).requestQueue).toEqual([queued[2]]);
});
