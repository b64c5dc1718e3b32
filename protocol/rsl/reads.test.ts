import { describe, expect, test } from 'vitest';
import { clausesOf, untestedClauses } from '../../harness/dev/testing/checkers/clauses.ts';
import { localGuard, packetGuard, take } from '../../harness/dev/testing/checkers/singleSteps.ts';
import {
  ballot,
  promise1b,
  REPLICAS,
  type ReplicaOverrides,
  replica,
  request,
  votesOf,
} from '../../harness/dev/testing/rsl/rslReplicas.ts';
import type { Application } from '../../spec/apps/application.ts';
import { MAX_REQUEST_BYTES } from '../../spec/apps/application.ts';
import { counter, INCREMENT } from '../../spec/apps/counter.ts';
import type { Message, Request } from './messages.ts';
import {
  answerReads,
  collectConfirmation,
  confirm,
  giveUpReads,
  type ReadRound,
  receiveRead,
  startRound,
} from './reads.ts';
import type { Replica } from './replica.ts';

/** A counter for which every request other than an increment is a read. */
const readable: Application = { ...counter, reads: (payload) => payload !== INCREMENT };

const BALLOT = ballot(1, 1);
const NOW = 1_000;

const read = (client: string, seqno: number): Request => ({ client, seqno, request: '?' });
const requestMessage = (payload: string, isRead = true): Message => ({
  type: 'request',
  seqno: 3,
  request: payload,
  ...(isRead && { isRead }),
});

/** Replica b leads, and has proposed two operations, both of which it has executed. */
const LEADER_PARTS = {
  proposer: {
    phase: 2,
    maxBallotSent1a: BALLOT,
    nextOperation: 2,
    received1bs: new Map(REPLICAS.slice(1).map((each) => [each, promise1b(BALLOT)])),
  },
  executor: { app: 7n, operationsComplete: 2 },
} satisfies ReplicaOverrides;

const ROUND: ReadRound = {
  ballot: BALLOT,
  reads: [read('x', 3), read('y', 1)],
  operation: 2,
  confirmedBy: new Set([0, 2]),
  deadline: NOW,
};

const leader = (reads: ReplicaOverrides['reads'] = {}, others: ReplicaOverrides = {}): Replica =>
  replica({ ...LEADER_PARTS, ...others, reads });

const leaderInRound = leader({ rounds: 4, round: ROUND });
const confirmed = (seqno: number, round: number): Message => ({
  type: 'confirmed',
  ballot: { ...BALLOT, seqno },
  round,
});

const RECEIVE_DISABLED: readonly (readonly [because: string, r: Replica, msg: Message])[] = [
  ['the client asks for no place in the log', leader(), requestMessage('?', false)],
  ['the request is not too long', leader(), requestMessage('x'.repeat(MAX_REQUEST_BYTES + 1))],
  ['the request changes nothing', leader(), requestMessage(INCREMENT)],
  ['the proposer is in phase 2', replica(), requestMessage('?')],
  ['there is a next round', leader({ rounds: 1_000_000 }), requestMessage('?')],
];

const START_DISABLED: readonly (readonly [because: string, r: Replica])[] = [
  ['reads wait for a round', leader()],
  ['no other round is under way', leader({ waiting: [read('z', 1)], round: ROUND })],
  ['the proposer is in phase 2', replica({ reads: { waiting: [read('z', 1)] } })],
];

const COLLECT_DISABLED: readonly (readonly [because: string, r: Replica, src: string, Message])[] =
  [
    ['a round is under way', leader({ rounds: 4 }), 'b', confirmed(1, 4)],
    ['it confirms the ballot of the round', leaderInRound, 'b', confirmed(2, 4)],
    ['it confirms this round', leaderInRound, 'b', confirmed(1, 3)],
    ['it is not yet counted', leaderInRound, 'c', confirmed(1, 4)],
  ];

const ANSWER_DISABLED: readonly (readonly [because: string, r: Replica])[] = [
  ['a round is under way', leader()],
  ['this replica still leads in its ballot', replica({ reads: { round: ROUND } })],
  ['this replica still leads in its ballot', leader({ round: { ...ROUND, ballot: ballot(0, 1) } })],
  [
    'all that may have taken effect before is executed',
    leader({ round: { ...ROUND, operation: 3 } }),
  ],
  [
    'a quorum has promised',
    leader({ round: ROUND }, { proposer: { ...LEADER_PARTS.proposer, received1bs: new Map() } }),
  ],
  ['a quorum has confirmed', leader({ round: { ...ROUND, confirmedBy: new Set([2]) } })],
];

const GIVE_UP_DISABLED: readonly (readonly [because: string, r: Replica])[] = [
  ['reads wait', replica()],
  ['this replica no longer leads, or the round takes too long', leaderInRound],
  [
    'this replica no longer leads, or the round takes too long',
    leader({ waiting: [read('z', 1)] }),
  ],
];

describe('rsl: reads', () => {
  test.each(RECEIVE_DISABLED)('are not received unless %s', (because, r, msg) => {
    expect(packetGuard(receiveRead(readable), r, 'x', msg)).toEqual({ failed: because });
  });

  test.each(START_DISABLED)('start no round unless %s', (because, r) => {
    expect(localGuard(startRound, r, NOW)).toEqual({ failed: because });
  });

  test.each(COLLECT_DISABLED)('are not confirmed unless %s', (because, r, src, msg) => {
    expect(packetGuard(collectConfirmation, r, src, msg)).toEqual({ failed: because });
  });

  test.each(ANSWER_DISABLED)('are not answered unless %s', (because, r) => {
    expect(localGuard(answerReads(readable), r)).toEqual({ failed: because });
  });

  test.each(GIVE_UP_DISABLED)('are not given up unless %s', (because, r) => {
    expect(localGuard(giveUpReads, r, NOW - 1)).toEqual({ failed: because });
  });

  test('wait for all operations with a vote that a promise reports', () => {
    const received1bs = new Map([['a', promise1b(BALLOT, 0, votesOf([4, 1, 'x'], [3, 1, 'y']))]]);
    const r = leader(
      { waiting: [read('x', 1)] },
      { proposer: { ...LEADER_PARTS.proposer, received1bs } },
    );
    expect(take(startRound, r, NOW).state.reads.round?.operation).toBe(5);
  });

  test('start although the promises report the largest window of votes', () => {
    const vote = { ballot: BALLOT, batch: [] };
    const votes = new Map(Array.from({ length: 65_536 }, (_, operation) => [operation, vote]));
    const received1bs = new Map(REPLICAS.map((each) => [each, promise1b(BALLOT, 0, votes)]));
    const r = leader(
      { waiting: [read('x', 1)] },
      { proposer: { ...LEADER_PARTS.proposer, received1bs } },
    );
    expect(take(startRound, r, NOW).state.reads.round?.operation).toBe(65_536);
  });

  test('are not confirmed by a member that has promised a higher ballot', () => {
    const r = replica({ acceptor: { maxBallot: ballot(1, 2) } });
    expect(packetGuard(confirm, r, 'b', { type: 'confirm', ballot: BALLOT, round: 1 })).toEqual({
      failed: 'its ballot is not below the promise',
    });
  });

  test('fall back to ordinary requests, unless they are already executed', () => {
    const replyCache = new Map([['y', { seqno: 1, reply: '' }]]);
    const r = leader(
      { round: ROUND, waiting: [read('z', 1)] },
      { executor: { ...LEADER_PARTS.executor, replyCache } },
    );
    const { state, sends } = take(giveUpReads, r, NOW);
    expect(sends).toEqual([]);
    expect(state.proposer.requestQueue).toEqual([read('x', 3), read('z', 1)]);
    expect(state.election.receivedThisEpoch).toEqual([read('x', 3), read('z', 1)]);
    expect(state.reads).toEqual({ waiting: [], rounds: 0, round: undefined });
    // This replica was the leader when the reads arrived.
    const follower = replica({ reads: { waiting: [request('x', 1)] } });
    expect(take(giveUpReads, follower, 0).state.election.receivedThisEpoch).toHaveLength(1);
  });

  test('have a failing row for every clause', () => {
    const rows = [
      RECEIVE_DISABLED,
      START_DISABLED,
      COLLECT_DISABLED,
      ANSWER_DISABLED,
      GIVE_UP_DISABLED,
      [['its ballot is not below the promise']],
    ].flatMap((table) => table.map(([name]) => name as string));
    expect(untestedClauses(clausesOf(new URL('./reads.ts', import.meta.url)), rows)).toEqual([]);
  });
});
