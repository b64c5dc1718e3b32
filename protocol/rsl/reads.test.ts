import { describe, expect, test } from 'vitest';
import { clausesOf, untestedClauses } from '../../harness/testing/clauses.ts';
import {
  ballot,
  promise1b,
  REPLICAS,
  type ReplicaOverrides,
  replica,
  request,
  votesOf,
} from '../../harness/testing/rslReplicas.ts';
import { guardOfReceiving, guardOfTaking, take } from '../../harness/testing/singleSteps.ts';
import type { Application } from '../../spec/apps/application.ts';
import { MAX_REQUEST_BYTES } from '../../spec/apps/application.ts';
import { counter, INCREMENT } from '../../spec/apps/counter.ts';
import type { Message, Request } from './messages.ts';
import {
  answerReads,
  collectConfirmation,
  confirm,
  giveUpReads,
  type Round,
  receiveRead,
  startRound,
} from './reads.ts';
import type { Replica } from './replica.ts';

/** A counter that can be read: it replies to any other request than an increment without counting it. */
const readable: Application = { ...counter, reads: (asked) => asked !== INCREMENT };

const BALLOT = ballot(1, 1);
const NOW = 1_000;

const read = (client: string, seqno: number): Request => ({ client, seqno, request: '?' });
const ask = (asked: string, isRead = true): Message => ({
  type: 'request',
  seqno: 3,
  request: asked,
  ...(isRead && { isRead }),
});

/** Replica b leads, and has proposed two operations, both of which it has executed. */
const LEADING = {
  proposer: {
    phase: 2,
    maxBallotSent1a: BALLOT,
    nextOperation: 2,
    received1bs: new Map(REPLICAS.slice(1).map((each) => [each, promise1b(BALLOT)])),
  },
  executor: { app: 7n, operationsComplete: 2 },
} satisfies ReplicaOverrides;

const ROUND: Round = {
  ballot: BALLOT,
  reads: [read('x', 3), read('y', 1)],
  operation: 2,
  confirmedBy: new Set([0, 2]),
  deadline: NOW,
};

const leader = (reads: ReplicaOverrides['reads'] = {}, others: ReplicaOverrides = {}): Replica =>
  replica({ ...LEADING, ...others, reads });

const asked = leader({ rounds: 4, round: ROUND });
const confirmed = (seqno: number, round: number): Message => ({
  type: 'confirmed',
  ballot: { ...BALLOT, seqno },
  round,
});

const RECEIVE_REFUSES: readonly (readonly [because: string, r: Replica, msg: Message])[] = [
  ['the client asks for no place in the log', leader(), ask('?', false)],
  ['the request is not too long', leader(), ask('x'.repeat(MAX_REQUEST_BYTES + 1))],
  ['the request changes nothing', leader(), ask(INCREMENT)],
  ['the proposer is in phase 2', replica(), ask('?')],
  ['there is a next round', leader({ rounds: 1_000_000 }), ask('?')],
];

const START_REFUSES: readonly (readonly [because: string, r: Replica])[] = [
  ['reads wait for a round', leader()],
  ['no other round is under way', leader({ waiting: [read('z', 1)], round: ROUND })],
  ['the proposer is in phase 2', replica({ reads: { waiting: [read('z', 1)] } })],
];

const COLLECT_REFUSES: readonly (readonly [because: string, r: Replica, src: string, Message])[] = [
  ['a round is under way', leader({ rounds: 4 }), 'b', confirmed(1, 4)],
  ['it confirms the ballot of the round', asked, 'b', confirmed(2, 4)],
  ['it confirms this round', asked, 'b', confirmed(1, 3)],
  ['it is not yet counted', asked, 'c', confirmed(1, 4)],
];

const ANSWER_REFUSES: readonly (readonly [because: string, r: Replica])[] = [
  ['a round is under way', leader()],
  ['this replica still leads in its ballot', replica({ reads: { round: ROUND } })],
  ['this replica still leads in its ballot', leader({ round: { ...ROUND, ballot: ballot(0, 1) } })],
  [
    'all that may have taken effect before is executed',
    leader({ round: { ...ROUND, operation: 3 } }),
  ],
  [
    'a quorum has promised',
    leader({ round: ROUND }, { proposer: { ...LEADING.proposer, received1bs: new Map() } }),
  ],
  ['a quorum has confirmed', leader({ round: { ...ROUND, confirmedBy: new Set([2]) } })],
];

const GIVE_UP_REFUSES: readonly (readonly [because: string, r: Replica])[] = [
  ['reads wait', replica()],
  ['this replica no longer leads, or the round takes too long', asked],
  [
    'this replica no longer leads, or the round takes too long',
    leader({ waiting: [read('z', 1)] }),
  ],
];

describe('rsl: reads', () => {
  test.each(RECEIVE_REFUSES)('are not received, because ✗ %s', (because, r, msg) => {
    expect(guardOfReceiving(receiveRead(readable), r, 'x', msg)).toEqual({ failed: because });
  });

  test.each(START_REFUSES)('begin no round, because ✗ %s', (because, r) => {
    expect(guardOfTaking(startRound, r, NOW)).toEqual({ failed: because });
  });

  test.each(COLLECT_REFUSES)('are not confirmed, because ✗ %s', (because, r, src, msg) => {
    expect(guardOfReceiving(collectConfirmation, r, src, msg)).toEqual({ failed: because });
  });

  test.each(ANSWER_REFUSES)('are not answered, because ✗ %s', (because, r) => {
    expect(guardOfTaking(answerReads(readable), r)).toEqual({ failed: because });
  });

  test.each(GIVE_UP_REFUSES)('are not given up, because ✗ %s', (because, r) => {
    expect(guardOfTaking(giveUpReads, r, NOW - 1)).toEqual({ failed: because });
  });

  test('wait for all operations with a vote that a promise reports', () => {
    const received1bs = new Map([['a', promise1b(BALLOT, 0, votesOf([4, 1, 'x'], [3, 1, 'y']))]]);
    const r = leader(
      { waiting: [read('x', 1)] },
      { proposer: { ...LEADING.proposer, received1bs } },
    );
    expect(take(startRound, r, NOW).state.reads.round?.operation).toBe(5);
  });

  test('are not confirmed by a member that has promised a higher ballot', () => {
    const r = replica({ acceptor: { maxBallot: ballot(1, 2) } });
    expect(
      guardOfReceiving(confirm, r, 'b', { type: 'confirm', ballot: BALLOT, round: 1 }),
    ).toEqual({ failed: 'its ballot is not below the promise' });
  });

  test('become ordinary requests, but for those that are executed already', () => {
    const replyCache = new Map([['y', { seqno: 1, reply: '' }]]);
    const r = leader(
      { round: ROUND, waiting: [read('z', 1)] },
      { executor: { ...LEADING.executor, replyCache } },
    );
    const { state, sends } = take(giveUpReads, r, NOW);
    expect(sends).toEqual([]);
    expect(state.proposer.requestQueue).toEqual([read('x', 3), read('z', 1)]);
    expect(state.election.receivedThisEpoch).toEqual([read('x', 3), read('z', 1)]);
    expect(state.reads).toEqual({ waiting: [], rounds: 0, round: undefined });
    // It led when they came.
    const follower = replica({ reads: { waiting: [request('x', 1)] } });
    expect(take(giveUpReads, follower, 0).state.election.receivedThisEpoch).toHaveLength(1);
  });

  test('have no clause that never fails', () => {
    const rows = [
      RECEIVE_REFUSES,
      START_REFUSES,
      COLLECT_REFUSES,
      ANSWER_REFUSES,
      GIVE_UP_REFUSES,
      [['its ballot is not below the promise']],
    ].flatMap((table) => table.map(([name]) => name as string));
    expect(untestedClauses(clausesOf(new URL('./reads.ts', import.meta.url)), rows)).toEqual([]);
  });
});
