/**
 * # The proposer
 *
 * The leader's side of Paxos. A replica that is to lead begins a ballot of its own, which has two phases.
 *
 * **Phase 1.** It requests from all replicas a promise for this ballot (`1a`) with their votes, and waits for a quorum.
 *
 * **Phase 2.** It proposes a batch (`2a`) for one operation after the other, at most `maxLogLength` ahead of what a
 * quorum has executed. This number of operations is called the *window*. If promises report votes for the operation,
 * it must propose the batch of the vote with the highest ballot. Otherwise it may propose any requests of clients, or
 * an empty batch if a later operation waits for this one.
 *
 * **Why the vote with the highest ballot.** Its batch may be chosen, and no ballot below the new one can choose
 * another:
 *
 * - *A ballot between the two can choose nothing.* A quorum has promised the new ballot and has no votes in between,
 *   so it will never vote there. Every other quorum shares a replica with this one.
 * - *The ballot of that vote can choose only this batch,* because a leader proposes only one batch for an operation.
 * - *A lower ballot can choose no other batch,* because the leader who proposed this one followed the same rule.
 *
 * If no vote is reported, then by the first reason no lower ballot can choose anything. The rule is invariant R5
 * (`refinement/rsl/invariants/agreement.ts`). See also Lamport, "Paxos Made Simple" (2001), phases 1a and 2a.
 *
 * ## Departures from IronFleet
 *
 * Follows `Protocol/RSL/Proposer.i.dfy`, whose `LProposerMaybeNominateValueAndSend2a` is four actions here. New, but
 * not with `compatible`: a leader remembers its proposals to repeat them, and forgets which requests it has queued once
 * they are executed or dropped; the bytes of a batch are limited; and a batch is not delayed if at least as many requests are
 * queued as are in flight. There votes go to all replicas; here a leader may collect them itself, and then announces
 * what is chosen.
 */

import { clause, type Verdict } from '../../spec/framework/verdict.ts';
import { withLogFrom } from './acceptor.ts';
import { isBelow, isSame } from './ballot.ts';
import { boundedSum, type Parameters } from './configuration.ts';
import {
  configurationInForce,
  hasJoined,
  isBeforeChange,
  isQuorum,
  toMembers,
} from './membership.ts';
import { bytesOf, type Operation, type Vote } from './messages.ts';
import { propose, type VoteRouting, voteRoutings } from './proposal.ts';
import { NO_PROPOSALS, type Proposer, type ProposerContext } from './proposerState.ts';
import { fromReplica } from './receiving.ts';
import type { RoleAction, RoleReceiver } from './role.ts';

/** `1a`: it is this replica's turn to lead, so it begins a ballot and requests promises from all replicas. */
export const startPhase1: RoleAction<ProposerContext> = {
  name: 'startPhase1',
  takes: 'nothing',
  readsClock: false,
  persists: true,
  guard: (r) =>
    clause('this replica leads the view', r.election.view.proposer === r.constants.index)
    ?? clause(
      'this replica has not yet started phase 1 in it',
      isBelow(r.proposer.maxBallotSent1a, r.election.view),
    )
    ?? clause('this replica knows the members', hasJoined(r)),
  step: (r) => {
    const { view, receivedEarlier, receivedThisEpoch } = r.election;
    const proposer: Proposer = {
      ...r.proposer,
      phase: 1,
      requestQueue: [...receivedEarlier, ...receivedThisEpoch],
      maxBallotSent1a: view,
      received1bs: new Map(),
      highestRequested: new Map(),
      proposed: NO_PROPOSALS,
      toldChosen: 0,
    };
    return {
      state: { ...r, proposer },
      sends: toMembers(r, { type: '1a', ballot: view }),
    };
  },
};

/** Keeps a promise, and truncates the log as far as its sender has: a quorum has executed those operations. */
export const collectPromise: RoleReceiver<ProposerContext> = fromReplica('1b', {
  name: 'collectPromise',
  persists: true,
  guard: ({ proposer: p }, { ballot }, src) =>
    clause(
      'the promise is for the current ballot of the proposer',
      isSame(ballot, p.maxBallotSent1a),
    )
    ?? clause('the proposer is in phase 1', p.phase === 1)
    ?? clause('it is the first promise from its sender', !p.received1bs.has(src)),
  step: (r, msg, src) => {
    const received1bs = new Map(r.proposer.received1bs).set(src, msg);
    const acceptor = withLogFrom(r.acceptor, msg.logTruncationPoint);
    return {
      state: { ...r, proposer: { ...r.proposer, received1bs }, acceptor },
      sends: [],
    };
  },
});

/** A quorum has promised, so this replica begins to propose. */
export const startPhase2: RoleAction<ProposerContext> = {
  name: 'startPhase2',
  takes: 'nothing',
  readsClock: false,
  guard: (r) =>
    clause('the proposer is in phase 1', r.proposer.phase === 1)
    ?? clause('a quorum has promised', hasPromiseQuorum(r, r.executor.operationsComplete)),
  step: (r) => {
    const { logTruncationPoint } = r.acceptor;
    const proposer: Proposer = { ...r.proposer, phase: 2, nextOperation: firstToPropose(r) };
    const ballot = proposer.maxBallotSent1a;
    return {
      state: { ...r, proposer },
      sends: toMembers(r, { type: 'startingPhase2', ballot, logTruncationPoint }),
    };
  },
};

/** A leader begins at the start of its log. It skips operations that earlier members decided: it has executed them. */
function firstToPropose(r: ProposerContext): Operation {
  const { logTruncationPoint } = r.acceptor;
  return Math.max(logTruncationPoint, configurationInForce(r)?.from ?? 0);
}

/** Whether the next operation may be proposed. */
const mayPropose = (r: ProposerContext): Verdict =>
  clause('the proposer is in phase 2', r.proposer.phase === 2)
  ?? clause('its view is the current view', isSame(r.election.view, r.proposer.maxBallotSent1a))
  ?? clause('a quorum has promised', hasPromiseQuorum(r))
  ?? clause('every promise covers the operation', promisesCoverNext(r.proposer))
  ?? clause('the operation is in the window', r.proposer.nextOperation < windowEnd(r));

const windowEnd = ({ acceptor, constants: { parameters } }: ProposerContext): Operation =>
  boundedSum(acceptor.logTruncationPoint, parameters.maxLogLength, parameters);

/** Whether a quorum for an operation has promised; by default, for the next one to propose. */
export function hasPromiseQuorum(
  r: ProposerContext,
  operation = r.proposer.nextOperation,
): boolean {
  const { received1bs } = r.proposer;
  const { replicas, quorum } = r.constants;
  if (r.executor.configurations === undefined) return received1bs.size >= quorum;
  const indices = [...received1bs.keys()].map((replica) => replicas.indexOf(replica));
  return isQuorum(r, operation, new Set(indices));
}

/** True if every promise covers the next operation. A promise reports votes from its `logTruncationPoint` on. */
function promisesCoverNext({ received1bs, nextOperation }: Proposer): boolean {
  for (const { logTruncationPoint } of received1bs.values()) {
    if (nextOperation < logTruncationPoint) return false;
  }
  return true;
}

/** The reported vote for the next operation that has the highest ballot. */
function highestVote({ received1bs, nextOperation }: Proposer): Vote | undefined {
  let highest: Vote | undefined;
  for (const { votes } of received1bs.values()) {
    const vote = votes.get(nextOperation);
    if (vote === undefined) continue;
    if (highest === undefined || isBelow(highest.ballot, vote.ballot)) highest = vote;
  }
  return highest;
}

/**
 * True if a later operation waits for the next one: a promise reports a later vote, or a membership change is decided
 * but not yet in effect.
 */
function blocksLaterOperation(r: ProposerContext): boolean {
  const { received1bs, nextOperation } = r.proposer;
  if (isBeforeChange(r, nextOperation)) return true;
  for (const { votes } of received1bs.values()) {
    for (const operation of votes.keys()) if (operation > nextOperation) return true;
  }
  return false;
}

/** `2a` for an operation with a reported vote: its batch may be chosen, so no other may be proposed. */
export const proposeVoted: RoleAction<ProposerContext, VoteRouting> = {
  name: 'proposeVoted',
  takes: 'nothing',
  readsClock: false,
  choices: voteRoutings,
  guard: (r) =>
    mayPropose(r)
    ?? clause('a promise reports a vote for the operation', highestVote(r.proposer) !== undefined),
  step: (r, { choice }) => propose(r, highestVote(r.proposer)?.batch ?? [], {}, choice),
};

/** How many queued requests fit into one batch: at least one, however long it is. */
function batchSize({ requestQueue }: Proposer, { maxBatchSize, maxBatchBytes }: Parameters) {
  let bytes = 0;
  for (const [size, { request }] of requestQueue.entries()) {
    bytes += request.length;
    if (size === maxBatchSize || (size > 0 && bytes > maxBatchBytes)) return size;
  }
  return requestQueue.length;
}

/** Whether no other request can join the batch. */
function isBatchFull({ proposer: p, constants: { parameters } }: ProposerContext): boolean {
  const size = batchSize(p, parameters);
  if (size < p.requestQueue.length || size === parameters.maxBatchSize) return true;
  return bytesOf(p.requestQueue) >= parameters.maxBatchBytes;
}

/** True if at least as many requests are queued as are in flight, so that another batch would not be small. */
function hasEnoughQueued({
  constants,
  proposer: { requestQueue, proposed },
}: ProposerContext): boolean {
  let inFlight = 0;
  for (const batch of proposed.values()) inFlight += batch.length;
  return !constants.parameters.compatible && requestQueue.length >= inFlight;
}

/** Batching, an optimisation: requests wait for others to join them, unless there is a reason to propose now. */
const mayCloseBatch = (r: ProposerContext, now: number): Verdict =>
  clause(
    'the batch is full or timed out, or a later operation waits, or as many wait as are in flight',
    isBatchFull(r)
      || (r.proposer.batchDeadline !== undefined && now >= r.proposer.batchDeadline)
      || blocksLaterOperation(r)
      || hasEnoughQueued(r),
  );

/** Splits the queue into the next batch and the remaining requests, for which the batch timer starts again. */
function takeBatch(r: ProposerContext, now: number) {
  const { parameters } = r.constants;
  const size = batchSize(r.proposer, parameters);
  const requestQueue = r.proposer.requestQueue.slice(size);
  const batchDeadline =
    requestQueue.length > 0 ? boundedSum(now, parameters.maxBatchDelay, parameters) : undefined;
  return {
    batch: r.proposer.requestQueue.slice(0, size),
    remaining: { requestQueue, batchDeadline },
  };
}

/** `2a` for an operation without a reported vote: any batch is safe, so the leader proposes requests of clients. */
export const proposeBatch: RoleAction<ProposerContext, VoteRouting> = {
  name: 'proposeBatch',
  takes: 'nothing',
  readsClock: true,
  choices: voteRoutings,
  guard: (r, { now }) =>
    clause('requests are queued', r.proposer.requestQueue.length > 0)
    ?? mayPropose(r)
    ?? clause('no promise reports a vote for the operation', highestVote(r.proposer) === undefined)
    ?? mayCloseBatch(r, now),
  step: (r, { now, choice }) => {
    const { batch, remaining } = takeBatch(r, now);
    return propose(r, batch, remaining, choice);
  },
};

/** `2a` with an empty batch: a later operation waits for this one, and no request is queued. */
export const fillGap: RoleAction<ProposerContext, VoteRouting> = {
  name: 'fillGap',
  takes: 'nothing',
  readsClock: false,
  choices: voteRoutings,
  guard: (r) =>
    clause('no request is queued', r.proposer.requestQueue.length === 0)
    ?? mayPropose(r)
    ?? clause('no promise reports a vote for the operation', highestVote(r.proposer) === undefined)
    ?? clause('a later operation waits', blocksLaterOperation(r)),
  step: (r, { choice }) => propose(r, [], { batchDeadline: undefined }, choice),
};

/** Starts to wait for more requests to join a batch. */
export const startBatchTimer: RoleAction<ProposerContext> = {
  name: 'startBatchTimer',
  takes: 'nothing',
  readsClock: true,
  guard: (r) =>
    clause('requests are queued', r.proposer.requestQueue.length > 0)
    ?? clause('the batch timer is not running', r.proposer.batchDeadline === undefined)
    ?? mayPropose(r)
    ?? clause('the batch is not full', !isBatchFull(r))
    ?? clause('no promise reports a vote for the operation', highestVote(r.proposer) === undefined)
    ?? clause('no later operation waits', !blocksLaterOperation(r)),
  step: (r, { now }) => {
    const { parameters } = r.constants;
    const batchDeadline = boundedSum(now, parameters.maxBatchDelay, parameters);
    return { state: { ...r, proposer: { ...r.proposer, batchDeadline } }, sends: [] };
  },
};
