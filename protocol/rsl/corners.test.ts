import { describe, expect, test } from 'vitest';
import {
  ballot,
  COMPATIBLE,
  member,
  PARAMETERS,
  replica,
  request,
  votesOf,
} from '../../harness/testing/rslReplicas.ts';
import {
  guardOfReceiving,
  guardOfTaking,
  receive,
  take,
} from '../../harness/testing/singleSteps.ts';
import { MAX_REQUEST_BYTES } from '../../spec/apps/application.ts';
import { counter } from '../../spec/apps/counter.ts';
import { vote } from './acceptor.ts';
import { answerFromCache, receiveRequest } from './clients.ts';
import { changeView, handOver, leadAnew } from './election.ts';
import { decide, execute } from './executor.ts';
import { hearChosen, learn, learnAccepted } from './learner.ts';
import { restartReplica, sendHeartbeat } from './replica.ts';
import { askForState, askForVotes, noteProgress, repeat1a, repeat2a } from './retry.ts';
import { adoptState, requestState, supplyState } from './stateTransfer.ts';

// What campaigns seldom or never come to: the last numbers that there are, and actions that do no harm where they are
// taken too often. Every other step is compared with that of a running replica.

const VIEW = ballot(2, 0);
const LAST = PARAMETERS.maxInteger;
const run = execute(counter);

/** Has executed 3 operations, and remembers replies to x and y. */
const EXECUTED = {
  operationsComplete: 3,
  replyCache: new Map(['x', 'y'].map((client) => [client, { seqno: 1, reply: '' }])),
  decided: { batch: [request('z', 1)], ballot: VIEW },
};

/** Leads in a view, and next proposes operation 8. */
const leading = (seqno, view = ballot(seqno, 1)) => ({
  election: { view, suspectors: new Set([0, 2]) },
  proposer: { phase: 2, maxBallotSent1a: ballot(seqno, 1), nextOperation: 8 },
});

describe('the last number is', () => {
  test.each([
    ['there is a next view', changeView, replica(leading(LAST))],
    ['there is a next view', handOver, replica(leading(LAST))],
    ['there is a next view', leadAnew, member([], leading(LAST))],
    [
      'its operation number is within the limit',
      run,
      replica({ executor: { ...EXECUTED, operationsComplete: LAST } }),
    ],
  ])('the end, where an action needs that ✗ %s', (because, action, r) => {
    expect(guardOfTaking(action, r, 0, { forget: [] })).toEqual({ failed: because });
  });

  test('still voted for', () => {
    const msg = { type: '2a', ballot: VIEW, operation: LAST, batch: [] };
    expect(guardOfReceiving(vote, replica(), 'a', msg)).toBeUndefined();
    expect(guardOfReceiving(vote, replica(), 'a', { ...msg, operation: LAST + 1 })).toBeDefined();
  });

  test.each([
    [ballot(LAST - 1, 1), ballot(LAST - 1, 2)],
    [ballot(LAST, 1), ballot(LAST, 1)],
  ])('where a replica goes on when it starts again: from %j in %j', (maxBallotSent1a, view) => {
    const restarted = restartReplica(replica({ proposer: { maxBallotSent1a } }));
    expect(restarted.election.view).toEqual(view);
  });
});

describe('a leader', () => {
  test('hands over no view but its own', () => {
    const r = replica(leading(2, ballot(3, 0)));
    expect(guardOfTaking(handOver, r)).toEqual({ failed: 'this replica leads and proposes' });
  });

  test('counts no answer to a proposal in another ballot', () => {
    const { election, proposer } = leading(2);
    const r = replica({ election, proposer: { ...proposer, proposed: new Map([[5, []]]) } });
    const answer = (seqno) => ({ type: 'accepted', ballot: ballot(seqno, 1), operation: 5 });
    expect(guardOfReceiving(learnAccepted, r, 'c', answer(2))).toBeUndefined();
    expect(guardOfReceiving(learnAccepted, r, 'c', answer(3))).toEqual({
      failed: 'it is for a proposal of this replica',
    });
  });
});

test.each([
  [ballot(2, 0), 7],
  [ballot(1, 2), 9],
])('it is no news that in ballot %j all before %i is chosen', (told, operation) => {
  const r = replica({ learner: { chosen: { ballot: VIEW, before: 7 } } });
  const msg = { type: 'chosen', ballot: told, operation };
  expect(guardOfReceiving(hearChosen, r, 'a', msg)).toEqual({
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
])('a replica asks for no state and supplies none, because ✗ %s', (because, action, msg) => {
  const r = replica({ executor: { ...EXECUTED, maxBallotReflected: ballot(3, 0) } });
  expect(guardOfReceiving(action, r, 'a', msg)).toEqual({ failed: because });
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
])('a replica makes no use of a message, because ✗ %s', (because, action, r, msg) => {
  expect(guardOfReceiving(action, r, 'a', msg)).toEqual({ failed: because });
});

test('a vote is chosen only if it is of the ballot that the leader speaks of', () => {
  const told = (seqno) =>
    replica({
      acceptor: { votes: votesOf([0, 1, 'x']) },
      learner: { chosen: { ballot: ballot(seqno, 0), before: 1 } },
    });
  expect(guardOfTaking(decide, told(1))).toBeUndefined();
  expect(guardOfTaking(decide, told(2))).toBeDefined();
});

describe('a request', () => {
  const ask = (length) => ({ type: 'request', seqno: 1, request: 'x'.repeat(length) });

  test.each([
    ['x', answerFromCache],
    ['z', receiveRequest],
  ])('of %s is taken unless it is too long', (client, action) => {
    const r = replica({ executor: EXECUTED });
    expect(guardOfReceiving(action, r, client, ask(MAX_REQUEST_BYTES))).toBeUndefined();
    expect(guardOfReceiving(action, r, client, ask(MAX_REQUEST_BYTES + 1))).toEqual({
      failed: 'the request is not too long',
    });
  });

  test('that is known already changes nothing', () => {
    const { state } = receive(receiveRequest, replica(leading(2)), 'x', ask(1));
    expect(receive(receiveRequest, state, 'x', ask(1)).state).toBe(state);
  });

  test('that is executed may be queued again by the original', () => {
    const r = replica({ ...leading(2), executor: EXECUTED }, COMPATIBLE);
    expect(receive(receiveRequest, r, 'x', ask(1)).state.proposer.requestQueue).toHaveLength(1);
  });
});

test('the original chooses which of too many replies it forgets', () => {
  const r = replica({ executor: EXECUTED }, COMPATIBLE);
  const choices = [...run.choices(r, 0)];
  const kept = choices.map((choice) =>
    [...take(run, r, undefined, choice).state.executor.replyCache.keys()].sort().join(''),
  );
  expect(kept.sort()).toEqual(['xy', 'xz', 'yz']);
  expect(guardOfTaking(run, r, 0, { forget: [] })).toEqual({
    failed: 'the reply cache is within its limit',
  });
});

test.each([
  [3, 'a heartbeat is due, or the checkpoint has advanced'],
  [4, undefined],
])(
  'of a window of 9 operations, progress from 1 to %i is told at once unless ✗ %s',
  (to, because) => {
    const r = replica(
      {
        nextHeartbeat: 700,
        acceptor: { lastCheckpointed: [0, 1, 0] },
        executor: { checkpoint: { ...EXECUTED, operationsComplete: to } },
      },
      { ...PARAMETERS, maxLogLength: 9 },
    );
    expect(guardOfTaking(sendHeartbeat, r, 699)).toEqual(because && { failed: because });
  },
);

describe('a replica that waits', () => {
  const BATCH = [request('x', 5)];
  const NOTHING = {};
  const PROMISES = { proposer: { phase: 1, maxBallotSent1a: VIEW } };
  const PROPOSALS = {
    proposer: { phase: 2, maxBallotSent1a: VIEW, proposed: new Map([[3, BATCH]]) },
  };
  const VOTES = { acceptor: { votes: votesOf([3, 1, 'x']) } };
  const ACTIONS = [noteProgress, repeat1a, repeat2a, askForVotes, askForState];

  /** Looked last when it had executed as much as now, and looks again at 500. */
  const waiting = (parts, retry = {}) =>
    replica({
      ...parts,
      election: { view: VIEW },
      executor: { operationsComplete: 3 },
      retry: { time: 500, view: VIEW, operation: 3, tries: 0, ...retry },
    });
  const possible = (r, now) =>
    ACTIONS.filter((action) => guardOfTaking(action, r, now, { ask: 'a' }) === undefined);

  test.each([
    ['nothing', NOTHING, [noteProgress, noteProgress, noteProgress]],
    ['promises', PROMISES, [repeat1a, repeat1a, repeat1a]],
    ['votes for its proposals', PROPOSALS, [repeat2a, askForState, repeat2a]],
    ['votes of others', VOTES, [askForVotes, askForState, askForVotes]],
    ['both', { ...VOTES, ...PROPOSALS }, [repeat2a, askForState, repeat2a]],
  ])('for %s has one thing to do at a time', (_, parts, expected) => {
    for (const [tries, action] of expected.entries()) {
      expect(possible(waiting(parts, { tries }), 500)).toEqual([action]);
      expect(possible(waiting(parts, { tries }), 499)).toEqual([]);
      // There has been progress since it looked.
      for (const since of [{ view: ballot(1, 2) }, { operation: 2 }]) {
        expect(possible(waiting(parts, { tries, ...since }), 500)).toEqual([noteProgress]);
      }
    }
  });
});
