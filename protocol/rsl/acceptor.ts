/**
 * # The acceptor
 *
 * The memory of Paxos. An acceptor answers a `1a` with a promise (`1b`): it will vote in no lower ballot, and it
 * reports its votes so far. It answers a `2a` with a vote (`2b`), unless it has promised a higher ballot.
 *
 * **Why promises and votes must survive a crash.** A leader decides what to propose by the promises of a quorum and
 * the votes that they report. An acceptor that forgets its promise may still vote in a lower ballot, where another
 * value is then chosen. An acceptor that forgets a vote does not report it, and the next leader may propose another
 * value although that one is chosen. To see a shortest behaviour in which this happens:
 *
 *     npx ironfleet explore harness/examples/paxos.ts --wrong forgotten-promise
 *
 * **Why votes can be dropped.** Once a quorum of replicas has executed an operation and saved the result, the votes
 * for it are no longer needed, and the log is truncated there. A replica that has missed the operation copies the
 * state of another one instead. A leader does not propose the operation again either: a promise reports where its sender
 * has truncated the log, and the leader begins there.
 *
 * The invariants R8, R9 and R10 state that acceptors keep their promises and votes
 * (`refinement/rsl/invariants/acceptors.ts`). From them follows R2, that only one value is chosen
 * (`refinement/rsl/invariants/agreement.ts`). Acceptors that break these rules are in
 * `harness/services/rsl/mistakes/acceptor.ts`, with the invariants that they violate.
 *
 * See Lamport, "Paxos Made Simple" (2001), phases 1b and 2b.
 *
 * ## Departures from IronFleet
 *
 * Follows `Protocol/RSL/Acceptor.i.dfy`. New are `repeatPromise` and `repeatVotes`, which replace messages that the
 * network has lost, and votes that go to the proposer only (see `learner.ts`).
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import { clause, exists, type Verdict } from '../../spec/framework/verdict.ts';
import type { Step } from '../framework/action.ts';
import { type Ballot, isBelow, isSame, NO_BALLOT } from './ballot.ts';
import { type Constants, isReplica } from './configuration.ts';
import { type Learner, recordChosen } from './learner.ts';
import { isQuorum, type MembershipContext, toMembers } from './membership.ts';
import {
  type CastVote,
  type Message,
  type Operation,
  type Promise1b,
  send,
  type Vote,
  type Votes,
} from './messages.ts';
import { fromReplica } from './receiving.ts';
import type { RoleAction, RoleReceiver } from './role.ts';

export interface Acceptor {
  /** The promise: this replica votes in no lower ballot. */
  readonly maxBallot: Ballot;
  /** The latest vote for each operation, from the log's truncation point on. */
  readonly votes: Votes;
  /**
   * For each replica, by its index, its latest known checkpoint: it has executed all operations
   * before this one, and no crash undoes that.
   */
  readonly lastCheckpointed: readonly Operation[];
  /** Votes for operations before this one are dropped. */
  readonly logTruncationPoint: Operation;
}

/** The part of a replica that the acceptor's actions use. */
export interface AcceptorContext extends MembershipContext {
  readonly acceptor: Acceptor;
  readonly learner: Learner;
}

export const initAcceptor = ({ replicas }: Constants): Acceptor => ({
  maxBallot: NO_BALLOT,
  votes: new Map(),
  lastCheckpointed: replicas.map(() => 0),
  logTruncationPoint: 0,
});

/**
 * A restarted acceptor has its promise and its votes. It has lost only the checkpoints, which replicas report again.
 */
export const restartAcceptor = (a: Acceptor): Acceptor => ({
  ...a,
  lastCheckpointed: a.lastCheckpointed.map(() => 0),
});

const promiseOf = ({ maxBallot, logTruncationPoint, votes }: Acceptor): Promise1b => ({
  type: '1b',
  ballot: maxBallot,
  logTruncationPoint,
  votes,
});

/**
 * An acceptor answers every replica, member or not: the replicas that count promises and votes check who is a member.
 * After a restart it may know only the members of an earlier time, so it could not check that itself.
 */
const isAnyReplica = ({ constants }: MembershipContext, src: EndPoint): boolean =>
  isReplica(constants, src);

/** `1b`: promises a ballot that is higher than any promised before, and reports all votes. */
export const promise: RoleReceiver<AcceptorContext> = fromReplica('1a', {
  name: 'promise',
  isTaken: isAnyReplica,
  persists: true,
  guard: ({ acceptor }, { ballot }) =>
    clause('its ballot is above the promise', isBelow(acceptor.maxBallot, ballot)),
  step: (r, { ballot }, src) => {
    const acceptor = { ...r.acceptor, maxBallot: ballot };
    return { state: { ...r, acceptor }, sends: [send(r.constants, src, promiseOf(acceptor))] };
  },
});

/**
 * `1b` again, for a proposer that repeats its `1a` because the promise was lost. Not once the acceptor has voted in
 * that ballot: then the proposer has enough promises, and a promise reports only votes in lower ballots.
 */
export const repeatPromise: RoleReceiver<AcceptorContext> = fromReplica('1a', {
  name: 'repeatPromise',
  isTaken: isAnyReplica,
  guard: ({ acceptor: { maxBallot, votes } }, { ballot }) =>
    clause('its ballot is the one promised', isSame(ballot, maxBallot))
    ?? clause(
      'the acceptor has not voted in it',
      !exists(votes.values(), (vote) => isSame(vote.ballot, maxBallot)),
    ),
  step: (r, _, src) => ({ state: r, sends: [send(r.constants, src, promiseOf(r.acceptor))] }),
});

/**
 * Votes for a proposal, unless a higher ballot is promised. The vote is a `2b` to all replicas, or an `accepted` to the
 * leader alone if the leader announces what is chosen.
 */
export const vote: RoleReceiver<AcceptorContext> = fromReplica('2a', {
  name: 'vote',
  isTaken: isAnyReplica,
  persists: true,
  guard: ({ constants, acceptor }, { ballot, operation }) =>
    clause('its ballot is not below the promise', !isBelow(ballot, acceptor.maxBallot))
    ?? clause(
      'its operation number is within the limit',
      operation <= constants.parameters.maxInteger,
    ),
  step: (r, { ballot, operation, batch, chosen }, src) => {
    const state = { ...r, acceptor: voteFor(r, { ballot, operation, batch }) };
    if (chosen !== undefined) return answerLeaderOnly(state, { ballot, operation }, chosen, src);
    return { state, sends: toMembers(r, { type: '2b', ballot, operation, batch }) };
  },
});

/** An optimisation: a leader that announces what is `chosen` collects the votes itself, as `accepted` messages. */
function answerLeaderOnly<Replica extends AcceptorContext>(
  r: Replica,
  { ballot, operation }: Omit<CastVote, 'batch'>,
  chosen: Operation,
  leader: EndPoint,
): Step<Replica, Message> {
  return {
    state: { ...r, learner: recordChosen(r.learner, { ballot, before: chosen }) },
    sends: [send(r.constants, leader, { type: 'accepted', ballot, operation })],
  };
}

/**
 * The acceptor after a vote. An operation is proposed only after a quorum has executed all operations that are
 * `maxLogLength` or more before it, so votes for those are dropped. A vote for an operation before the log's truncation
 * point is sent, but not kept.
 */
export function voteFor(
  { constants, acceptor }: Pick<AcceptorContext, 'constants' | 'acceptor'>,
  { ballot, operation, batch }: CastVote,
): Acceptor {
  const { votes, logTruncationPoint, lastCheckpointed } = acceptor;
  const windowStart = operation - constants.parameters.maxLogLength + 1;
  const from = Math.max(logTruncationPoint, windowStart);
  return {
    maxBallot: ballot,
    votes:
      operation < logTruncationPoint
        ? votes
        : votesFrom(votes, from).set(operation, { ballot, batch }),
    lastCheckpointed,
    logTruncationPoint: from,
  };
}

/** A new map of the votes for operations from `from` on. */
function votesFrom(votes: Votes, from: Operation): Map<Operation, Vote> {
  const retained = new Map<Operation, Vote>();
  for (const [operation, cast] of votes) if (operation >= from) retained.set(operation, cast);
  return retained;
}

/** `2b` again, at the request of a replica that may have missed votes. */
export const repeatVotes: RoleReceiver<AcceptorContext> = fromReplica('voteRequest', {
  name: 'repeatVotes',
  guard: ({ acceptor }, { operation: from }) =>
    clause(
      'the acceptor has a vote for this operation or a later one',
      exists(acceptor.votes.keys(), (operation) => operation >= from),
    ),
  step: (r, { operation: from }, src) => {
    const requested = [...votesFrom(r.acceptor.votes, from)].sort(([a], [b]) => a - b);
    return {
      state: r,
      sends: requested.map(([operation, { ballot, batch }]) =>
        send(r.constants, src, { type: '2b', ballot, operation, batch }),
      ),
    };
  },
});

/** The acceptor without votes for operations before `from`; the same object if there are none. */
export function withLogFrom(a: Acceptor, from: Operation): Acceptor {
  if (from <= a.logTruncationPoint) return a;
  return { ...a, votes: votesFrom(a.votes, from), logTruncationPoint: from };
}

/** Records a replica's checkpoint, if it is later than the one known. */
export function recordCheckpoint(a: Acceptor, replica: number, checkpoint: Operation): Acceptor {
  if (checkpoint <= (a.lastCheckpointed[replica] ?? 0)) return a;
  return { ...a, lastCheckpointed: a.lastCheckpointed.with(replica, checkpoint) };
}

/** The latest checkpoint that a quorum of fixed replicas has reached: the `quorum`-th highest of all. */
export const quorumCheckpoint = ({ lastCheckpointed }: Acceptor, quorum: number): Operation =>
  [...lastCheckpointed].sort((a, b) => b - a)[quorum - 1] ?? 0;

/** The latest checkpoint that a quorum has reached. If members may change, the quorum depends on the operation. */
export function latestCheckpoint(r: AcceptorContext): Operation {
  const { lastCheckpointed } = r.acceptor;
  if (r.executor.configurations === undefined) {
    return quorumCheckpoint(r.acceptor, r.constants.quorum);
  }
  const replicasThatReached = (operation: Operation): ReadonlySet<number> =>
    new Set([...lastCheckpointed.keys()].filter((index) => checkpointOf(index) >= operation));
  const checkpointOf = (index: number): Operation => lastCheckpointed[index] ?? 0;
  const latestFirst = [...lastCheckpointed].sort((a, b) => b - a);
  return (
    latestFirst.find((operation) => isQuorum(r, operation, replicasThatReached(operation))) ?? 0
  );
}

function countBeyond({ lastCheckpointed }: Acceptor, operation: Operation): number {
  let count = 0;
  for (const checkpoint of lastCheckpointed) if (checkpoint > operation) count++;
  return count;
}

/** A lower bound for the size of a quorum. */
const minQuorumSize = ({ constants, executor }: AcceptorContext): number =>
  executor.configurations === undefined ? constants.quorum : 1;

export const mayTruncate = (r: AcceptorContext): Verdict =>
  clause(
    'a quorum has executed operations that the log still has',
    countBeyond(r.acceptor, r.acceptor.logTruncationPoint) >= minQuorumSize(r)
      && latestCheckpoint(r) > r.acceptor.logTruncationPoint,
  );

/** Drops votes for operations that a quorum has executed, with results that no crash undoes. */
export const truncateLog: RoleAction<AcceptorContext> = {
  name: 'truncateLog',
  takes: 'nothing',
  readsClock: false,
  persists: true,
  guard: (r) => mayTruncate(r),
  step: (r) => ({
    state: { ...r, acceptor: withLogFrom(r.acceptor, latestCheckpoint(r)) },
    sends: [],
  }),
};
