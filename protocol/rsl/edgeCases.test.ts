import { describe, expect, test } from 'vitest';
import {
  localGuard,
  packetGuard,
  receive,
  take,
} from '../../harness/dev/testing/checkers/singleSteps.ts';
import {
  ballot,
  COMPATIBLE,
  member,
  PARAMETERS,
  replica,
  request,
  votesOf,
} from '../../harness/dev/testing/rsl/rslReplicas.ts';
import { MAX_REQUEST_BYTES } from '../../spec/apps/application.ts';
import { counter } from '../../spec/apps/counter.ts';
import { vote } from './acceptor.ts';
import { answerFromCache, receiveRequest } from './clients.ts';
import { changeView, handOver, leadAnew } from './election.ts';
import { decide, execute } from './executor.ts';
import { learn, learnAccepted, onChosen } from './learner.ts';
import { restartReplica, sendHeartbeat } from './replica.ts';
import { noteProgress, repeat1a, repeat2a, requestSnapshot, requestVotes } from './retry.ts';
import { adoptState, requestState, supplyState } from './stateTransfer.ts';

// Cases that campaigns seldom or never reach: counters at their limit, and actions that are harmless if taken too
// often. All other steps are covered by comparison with a running replica.

const VIEW = ballot(2, 0);
const MAX_INTEGER = PARAMETERS.maxInteger;
const run = execute(counter);

/** An executor that has executed 3 operations and cached replies to x and y. */
const EXECUTED = {
  operationsComplete: 3,
  replyCache: new Map(['x', 'y'].map((client) => [client, { seqno: 1, reply: '' }])),
  decided: { batch: [request('z', 1)], ballot: VIEW },
};

/** A leader in phase 2 whose next operation is 8. */
const leaderParts = (seqno, view = ballot(seqno, 1)) => ({
  election: { view, suspectors: new Set([0, 2]) },
  proposer: { phase: 2, maxBallotSent1a: ballot(seqno, 1), nextOperation: 8 },
});

describe('at maxInteger', () => {
  test.each([
    ['there is a next view', changeView, replica(leaderParts(MAX_INTEGER))],
    ['there is a next view', handOver, replica(leaderParts(MAX_INTEGER))],
    ['there is a next view', leadAnew, member([], leaderParts(MAX_INTEGER))],
    [
      'its operation number is within the limit',
      run,
      replica({ executor: { ...EXECUTED, operationsComplete: MAX_INTEGER } }),
    ],
  ])('an action is disabled unless %s', (because, action, r) => {
    expect(localGuard(action, r, 0, { forget: [] })).toEqual({ failed: because });
  });

  test('an acceptor still votes', () => {
    const msg = { type: '2a', ballot: VIEW, operation: MAX_INTEGER, batch: [] };
    expect(packetGuard(vote, replica(), 'a', msg)).toBeUndefined();
    expect(packetGuard(vote, replica(), 'a', { ...msg, operation: MAX_INTEGER + 1 })).toBeDefined();
  });

  test.each([
    [ballot(MAX_INTEGER - 1, 1), ballot(MAX_INTEGER - 1, 2)],
    [ballot(MAX_INTEGER, 1), ballot(MAX_INTEGER, 1)],
  ])('a replica that led ballot %j restarts in view %j', (maxBallotSent1a, view) => {
    const restarted = restartReplica(replica({ proposer: { maxBallotSent1a } }));
    expect(restarted.election.view).toEqual(view);
  });
});

describe('a leader', () => {
  test('hands over only its own view', () => {
    const r = replica(leaderParts(2, ballot(3, 0)));
    expect(localGuard(handOver, r)).toEqual({ failed: 'this replica leads and proposes' });
  });

  test('does not count a vote from another ballot', () => {
    const { election, proposer } = leaderParts(2);
    const r = replica({ election, proposer: { ...proposer, proposed: new Map([[5, []]]) } });
    const answer = (seqno) => ({ type: 'accepted', ballot: ballot(seqno, 1), operation: 5 });
    expect(packetGuard(learnAccepted, r, 'c', answer(2))).toBeUndefined();
    expect(packetGuard(learnAccepted, r, 'c', answer(3))).toEqual({
      failed: 'it is for a proposal of this replica',
    });
  });
});

test.each([
  [ballot(2, 0), 7],
  [ballot(1, 2), 9],
])('ignores a stale chosen message for ballot %j and operation %i', (announced, operation) => {
  const r = replica({ learner: { chosen: { ballot: VIEW, before: 7 } } });
  const msg = { type: 'chosen', ballot: announced, operation };
  expect(packetGuard(onChosen, r, 'a', msg)).toEqual({
    failed: 'more is chosen than this replica knows',
  });
});

test.each([
  [
    'the state reflects no ballot above the requested one',
    supplyState,
    { type: 'appStateRequest', ballot: VIEW, operation: 3 },
  ],
  [
    'the mode is compatible',
    requestState,
    { type: 'startingPhase2', ballot: VIEW, logTruncationPoint: 4 },
  ],
])('state transfer is disabled unless %s', (because, action, msg) => {
  const r = replica({ executor: { ...EXECUTED, maxBallotReflected: ballot(3, 0) } });
  expect(packetGuard(action, r, 'a', msg)).toEqual({ failed: because });
});

const SUPPLY = { type: 'appStateSupply', ballot: VIEW, operation: 3, app: 0n };

test.each([
  ['the state includes the reply cache, or the mode is compatible', adoptState, replica(), SUPPLY],
  [
    'the state says who the members are, if these may change',
    adoptState,
    member([]),
    { ...SUPPLY, replyCache: [] },
  ],
  [
    'its operation is not too far ahead',
    learn,
    replica(),
    { type: '2b', ballot: VIEW, operation: 2 * PARAMETERS.maxLogLength, batch: [] },
  ],
])('a replica ignores a message unless %s', (because, action, r, msg) => {
  expect(packetGuard(action, r, 'a', msg)).toEqual({ failed: because });
});

test('a vote counts as chosen only in the ballot that the leader announced', () => {
  const withChosenBallot = (seqno) =>
    replica({
      acceptor: { votes: votesOf([0, 1, 'x']) },
      learner: { chosen: { ballot: ballot(seqno, 0), before: 1 } },
    });
  expect(localGuard(decide, withChosenBallot(1))).toBeUndefined();
  expect(localGuard(decide, withChosenBallot(2))).toBeDefined();
});

describe('a request', () => {
  const requestOfLength = (length) => ({ type: 'request', seqno: 1, request: 'x'.repeat(length) });

  test.each([
    ['x', answerFromCache],
    ['z', receiveRequest],
  ])('of %s is accepted unless it is too long', (client, action) => {
    const r = replica({ executor: EXECUTED });
    expect(packetGuard(action, r, client, requestOfLength(MAX_REQUEST_BYTES))).toBeUndefined();
    expect(packetGuard(action, r, client, requestOfLength(MAX_REQUEST_BYTES + 1))).toEqual({
      failed: 'the request is not too long',
    });
  });

  test('has no effect if it is a duplicate', () => {
    const { state } = receive(receiveRequest, replica(leaderParts(2)), 'x', requestOfLength(1));
    expect(receive(receiveRequest, state, 'x', requestOfLength(1)).state).toBe(state);
  });

  test('may be queued again after execution in compatible mode', () => {
    const r = replica({ ...leaderParts(2), executor: EXECUTED }, COMPATIBLE);
    expect(
      receive(receiveRequest, r, 'x', requestOfLength(1)).state.proposer.requestQueue,
    ).toHaveLength(1);
  });
});

test('a compatible replica chooses which reply to evict from a full cache', () => {
  const r = replica({ executor: EXECUTED }, COMPATIBLE);
  const choices = [...run.choices(r, 0)];
  const cachedClients = choices.map((choice) =>
    [...take(run, r, undefined, choice).state.executor.replyCache.keys()].sort().join(''),
  );
  expect(cachedClients.sort()).toEqual(['xy', 'xz', 'yz']);
  expect(localGuard(run, r, 0, { forget: [] })).toEqual({
    failed: 'the reply cache is within its limit',
  });
});

test.each([
  [3, 'a heartbeat is due, or the checkpoint has advanced'],
  [4, undefined],
])(
  'with a window of 9, a checkpoint advance from 1 to %i gets the early heartbeat verdict: %s',
  (to, because) => {
    const r = replica(
      {
        nextHeartbeat: 700,
        acceptor: { lastCheckpointed: [0, 1, 0] },
        executor: { checkpoint: { ...EXECUTED, operationsComplete: to } },
      },
      { ...PARAMETERS, maxLogLength: 9 },
    );
    expect(localGuard(sendHeartbeat, r, 699)).toEqual(because && { failed: because });
  },
);

describe('a replica that waits', () => {
  const BATCH = [request('x', 5)];
  const IDLE = {};
  const PROMISES = { proposer: { phase: 1, maxBallotSent1a: VIEW } };
  const PROPOSALS = {
    proposer: { phase: 2, maxBallotSent1a: VIEW, proposed: new Map([[3, BATCH]]) },
  };
  const VOTES = { acceptor: { votes: votesOf([3, 1, 'x']) } };
  const ACTIONS = [noteProgress, repeat1a, repeat2a, requestVotes, requestSnapshot];

  /** A replica without progress since its last check. The next check is at time 500. */
  const waitingReplica = (parts, retry = {}) =>
    replica({
      ...parts,
      election: { view: VIEW },
      executor: { operationsComplete: 3 },
      retry: { time: 500, view: VIEW, operation: 3, tries: 0, ...retry },
    });
  const enabledActions = (r, now) =>
    ACTIONS.filter((action) => localGuard(action, r, now, { ask: 'a' }) === undefined);

  test.each([
    ['nothing', IDLE, [noteProgress, noteProgress, noteProgress]],
    ['promises', PROMISES, [repeat1a, repeat1a, repeat1a]],
    ['votes for its proposals', PROPOSALS, [repeat2a, requestSnapshot, repeat2a]],
    ['votes of others', VOTES, [requestVotes, requestSnapshot, requestVotes]],
    ['both', { ...VOTES, ...PROPOSALS }, [repeat2a, requestSnapshot, repeat2a]],
  ])('for %s has exactly one enabled retry action', (_, parts, expected) => {
    for (const [tries, action] of expected.entries()) {
      expect(enabledActions(waitingReplica(parts, { tries }), 500)).toEqual([action]);
      expect(enabledActions(waitingReplica(parts, { tries }), 499)).toEqual([]);
      // There has been progress since the last check.
      for (const since of [{ view: ballot(1, 2) }, { operation: 2 }]) {
        expect(enabledActions(waitingReplica(parts, { tries, ...since }), 500)).toEqual([
          noteProgress,
        ]);
      }
    }
  });
});

test.each([
  { reflected: VIEW, remembered: ['y'] },
  { reflected: ballot(3, 0), remembered: ['x', 'y'] },
])('a snapshot settles proposals even if it has evicted their clients: %j', (example) => {
  const proposer = {
    phase: 2,
    maxBallotSent1a: VIEW,
    highestRequested: new Map(['x', 'y'].map((client) => [client, 1])),
    proposed: new Map(['x', 'y'].map((client, operation) => [operation, [request(client, 1)]])),
  };
  const leader = replica({ proposer });
  const [src] = leader.constants.replicas;
  const msg = {
    type: 'appStateSupply',
    ballot: example.reflected,
    operation: 1,
    app: counter.initial,
    replyCache: [],
  };
  const { state } = adoptState.step(leader, { packet: { src, dst: leader.constants.me, msg } });
  expect([...state.proposer.highestRequested.keys()]).toEqual(example.remembered);
});
