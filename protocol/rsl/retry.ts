/**
 * # Retransmission
 *
 * The network loses messages. A replica that waits for something, and has made no progress for a retry period,
 * resends its messages or requests the missing ones:
 *
 * - A leader repeats its `1a` or `2a`, and the others answer with their `1b` or `2b` again.
 * - Any other replica requests votes.
 * - If that does not help, the votes may be dropped already. Then the replica requests the state of another one, which
 *   answers with the missing operations or a snapshot.
 *
 * ## Departures from IronFleet
 *
 * IronFleet has no retransmission, and `compatible` turns it off. Then a lost message costs a change of view, and
 * only then does a replica that has fallen behind catch up.
 */
import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import { clause, exists, type Verdict } from '../../spec/framework/verdict.ts';
import type { Acceptor } from './acceptor.ts';
import { type Ballot, isSame, NO_BALLOT } from './ballot.ts';
import type { StateSource } from './catchUp.ts';
import { boundedSum, replicaIndex } from './configuration.ts';
import type { Election } from './election.ts';
import type { Executor } from './executor.ts';
import type { Learner } from './learner.ts';
import {
  acceptsFrom,
  isRemoved,
  type MembershipContext,
  mayCatchUpFrom,
  toMembers,
} from './membership.ts';
import { type Message, type Operation, send } from './messages.ts';
import type { Proposer } from './proposerState.ts';
import type { RoleAction } from './role.ts';

export interface Retry {
  /** When to check for progress again, by this replica's clock. */
  readonly time: number;
  /** The view and the next operation at the last check. */
  readonly view: Ballot;
  readonly operation: Operation;
  /** The number of retries since then. */
  readonly tries: number;
}

/** The part of a replica that these actions use. They change only `retry`. */
interface RetryContext extends MembershipContext {
  readonly retry: Retry;
  readonly proposer: Proposer;
  readonly election: Election;
  readonly acceptor: Acceptor;
  readonly learner: Learner;
  readonly executor: Executor;
}

/**
 * No view has number 0, so the first check finds progress: a replica is stuck only if two checks find the same view and
 * operation.
 */
export const initRetry = (): Retry => ({ time: 0, view: NO_BALLOT, operation: 0, tries: 0 });

/**
 * Whether this replica waits for promises, or knows of an operation that it has not executed. A removed replica waits
 * for nothing.
 */
function isWaiting(r: RetryContext): boolean {
  const { proposer, acceptor, learner, executor } = r;
  const next = executor.operationsComplete;
  const isOutstanding = (operation: Operation): boolean => operation >= next;
  if (isRemoved(r, r.constants.index)) return false;
  return (
    proposer.phase === 1
    || proposer.proposed.size > 0
    || acceptor.lastCheckpointed.some((checkpoint) => checkpoint > next)
    || exists(acceptor.votes.keys(), isOutstanding)
    || exists(learner.tallies.keys(), isOutstanding)
    || learner.chosen.before > next
  );
}

/** Whether this replica waits and has made no progress since the last check. */
const isStuck = (r: RetryContext): boolean =>
  isSame(r.retry.view, r.election.view)
  && r.retry.operation === r.executor.operationsComplete
  && isWaiting(r);

const isRetryDue = ({ retry }: RetryContext, now: number): Verdict =>
  clause('a retry period has passed', now >= retry.time);

/**
 * True on every second retry, which requests a snapshot if there is another replica. The first retry assumes that only
 * messages were lost.
 */
const isSecondTry = (r: RetryContext): boolean =>
  r.retry.tries % 2 === 1 && r.constants.replicas.some((replica) => canRequestFrom(r, replica));

const isAhead = ({ constants, acceptor, executor }: RetryContext, replica: EndPoint): boolean =>
  (acceptor.lastCheckpointed[replicaIndex(constants, replica)] ?? 0) > executor.operationsComplete;

/** True for another member, and for a newcomer that has reported a later checkpoint. */
const canRequestFrom = (r: RetryContext, replica: EndPoint): boolean =>
  replica !== r.constants.me
  && (acceptsFrom(r, replica) || (mayCatchUpFrom(r, replica) && isAhead(r, replica)));

/** A replica that lags may wait for the promises of voters that have been removed and switched off. */
const mayHaveMissedChange = (r: RetryContext): boolean =>
  r.executor.configurations !== undefined
  && r.acceptor.lastCheckpointed.some((checkpoint) => checkpoint > r.executor.operationsComplete);

/** Counts a retry and schedules the next check. */
const afterRetry = <Replica extends RetryContext>(r: Replica, now: number): Replica => ({
  ...r,
  retry: {
    ...r.retry,
    time: boundedSum(now, r.constants.parameters.retryPeriod, r.constants.parameters),
    tries: r.retry.tries + 1,
  },
});

/** There was progress, or there is nothing to wait for: checks again later. */
export const noteProgress: RoleAction<RetryContext> = {
  name: 'noteProgress',
  takes: 'nothing',
  readsClock: true,
  guard: (r, { now }) => isRetryDue(r, now) ?? clause('the replica is not stuck', !isStuck(r)),
  step: (r, { now }) => {
    const { parameters } = r.constants;
    const time = boundedSum(now, parameters.retryPeriod, parameters);
    const { view } = r.election;
    const retry = { time, view, operation: r.executor.operationsComplete, tries: 0 };
    return { state: { ...r, retry }, sends: [] };
  },
};

/** `1a` again: requests the missing promises. */
export const repeat1a: RoleAction<RetryContext> = {
  name: 'repeat1a',
  takes: 'nothing',
  readsClock: true,
  guard: (r, { now }) =>
    isRetryDue(r, now)
    ?? clause('the replica is stuck', isStuck(r))
    ?? clause('the proposer is in phase 1', r.proposer.phase === 1)
    ?? clause(
      'it is a first try, or the replica has missed no change of members',
      !isSecondTry(r) || !mayHaveMissedChange(r),
    ),
  step: (r, { now }) => ({
    state: afterRetry(r, now),
    sends: toMembers(r, { type: '1a', ballot: r.proposer.maxBallotSent1a }),
  }),
};

const hasProposals = ({ proposer }: RetryContext): boolean => proposer.proposed.size > 0;

/** `2a` again, for all proposals that are not executed yet. */
export const repeat2a: RoleAction<RetryContext> = {
  name: 'repeat2a',
  takes: 'nothing',
  readsClock: true,
  guard: (r, { now }) =>
    isRetryDue(r, now)
    ?? clause('the replica is stuck', isStuck(r))
    ?? clause('its own proposals are not executed', hasProposals(r))
    ?? clause('it is a first try', !isSecondTry(r)),
  step: (r, { now }) => {
    const { maxBallotSent1a: ballot, proposed } = r.proposer;
    const sends: Packet<Message>[] = [];
    for (const [operation, batch] of proposed) {
      sends.push(...toMembers(r, { type: '2a', ballot, operation, batch }));
    }
    return { state: afterRetry(r, now), sends };
  },
};

/** Requests the votes of all replicas from the next operation on. */
export const requestVotes: RoleAction<RetryContext> = {
  name: 'requestVotes',
  takes: 'nothing',
  readsClock: true,
  guard: (r, { now }) =>
    isRetryDue(r, now)
    ?? clause('the replica is stuck', isStuck(r))
    ?? clause('the proposer is not in phase 1', r.proposer.phase !== 1)
    ?? clause('it has no proposals of its own to repeat', !hasProposals(r))
    ?? clause('it is a first try', !isSecondTry(r)),
  step: (r, { now }) => {
    const { operationsComplete: operation } = r.executor;
    return {
      state: afterRetry(r, now),
      sends: toMembers(r, { type: 'voteRequest', operation }),
    };
  },
};

/** Requests a snapshot from one replica, chosen nondeterministically. */
export const requestSnapshot: RoleAction<RetryContext, StateSource> = {
  name: 'requestSnapshot',
  takes: 'nothing',
  readsClock: true,
  choices: (r, now) =>
    isRetryDue(r, now) === undefined ? r.constants.replicas.map((source) => ({ ask: source })) : [],
  guard: (r, { now, choice: { ask: source } }) =>
    isRetryDue(r, now)
    ?? clause('the replica is stuck', isStuck(r))
    ?? clause(
      'the proposer is not in phase 1, or may have missed a change of members',
      r.proposer.phase !== 1 || mayHaveMissedChange(r),
    )
    ?? clause('it is a second try', isSecondTry(r))
    ?? clause('it asks another replica', canRequestFrom(r, source)),
  step: (r, { now, choice: { ask: source } }) => {
    const ballot = r.election.view;
    const operation = r.executor.operationsComplete + 1;
    return {
      state: afterRetry(r, now),
      sends: [send(r.constants, source, { type: 'appStateRequest', ballot, operation })],
    };
  },
};
