/**
 * # Reads
 *
 * The leader answers read-only requests from its own state. They need no log entry, no votes and no disk. But by the
 * time such a *read* arrives, another replica may have replaced this leader without its knowledge, and executed more.
 * So the leader first has the members *confirm* its ballot. A member does so unless it has promised a higher one. One
 * round of confirmations serves all reads that arrived before it.
 *
 * **Why an answer is not out of date.** The leader answers once it has executed all operations before some operation E,
 * such that
 *
 * - it had proposed nothing for E or a later operation when the round began, and its promises report no vote there;
 * - a quorum for E has promised its ballot, and a quorum for E has confirmed it in this round.
 *
 * Suppose that E had been chosen when the read was sent. It was not chosen in this ballot, in which it had not been
 * proposed. Nor in a lower one: one of the voters has promised this ballot, and would have reported its vote. Nor in a
 * higher one: one of the voters has confirmed this ballot, which it would not have done after promising the higher one.
 * So nothing that the state lacks had taken effect (R37, `refinement/rsl/invariants/reads.ts`).
 *
 * A late confirmation counts for no other round. A replica leads each ballot only once, even if it restarts, and numbers
 * its rounds in rising order.
 *
 * Any replica may treat a read as an ordinary request. The leader does so if a round takes too long, because messages are
 * lost.
 *
 * Raft and etcd call this method ReadIndex.
 *
 * ## Departures from IronFleet
 *
 * In IronFleet, and with `compatible`, every request goes through the log.
 */
import { type Application, MAX_REQUEST_BYTES } from '../../spec/apps/application.ts';
import { clause } from '../../spec/framework/verdict.ts';
import type { Acceptor } from './acceptor.ts';
import { type Ballot, isBelow, isSame } from './ballot.ts';
import { enqueueRequest, type RequestContext } from './clients.ts';
import { boundedSum, replicaIndex } from './configuration.ts';
import { isQuorum, type MembershipContext, toMembers } from './membership.ts';
import { type Operation, type Request, send } from './messages.ts';
import { hasPromiseQuorum } from './proposer.ts';
import type { Proposer } from './proposerState.ts';
import { fromAnyone, fromReplica } from './receiving.ts';
import { isSettled, replyOrLength } from './replyCache.ts';
import type { RoleAction, RoleReceiver } from './role.ts';

export interface Reads {
  /** The reads that the next round will serve, oldest first. */
  readonly waiting: readonly Request[];
  /** How many rounds this replica has begun since it started. */
  readonly rounds: number;
  /** The latest round, until its reads are answered. */
  readonly round: ReadRound | undefined;
}

export interface ReadRound {
  readonly ballot: Ballot;
  readonly reads: readonly Request[];
  /** The reads are answered when all operations before this one are executed. */
  readonly operation: Operation;
  /** The indices of the members that have confirmed the ballot. */
  readonly confirmedBy: ReadonlySet<number>;
  /** When the reads become ordinary requests, by this replica's clock. */
  readonly deadline: number;
}

/** The part of a replica that handles reads. */
interface ReadContext extends RequestContext {
  readonly reads: Reads;
}

const NONE: ReadonlySet<number> = new Set();

export const initReads = (): Reads => ({ waiting: [], rounds: 0, round: undefined });

/** Queues a read if this replica leads. Otherwise it is an ordinary request: see `clients.ts`. */
export const receiveRead = (application: Application): RoleReceiver<ReadContext> =>
  fromAnyone('request', {
    name: 'receiveRead',
    guard: ({ constants, proposer, reads }, { request, isRead }) =>
      clause('the client asks for no place in the log', isRead === true)
      ?? clause('the request is not too long', request.length <= MAX_REQUEST_BYTES)
      ?? clause('the request changes nothing', application.reads?.(request) === true)
      ?? clause('the proposer is in phase 2', proposer.phase === 2)
      ?? clause('there is a next round', reads.rounds < constants.parameters.maxInteger),
    step: (r, { seqno, request }, client) => {
      const waiting = [...r.reads.waiting, { client, seqno, request }];
      return { state: { ...r, reads: { ...r.reads, waiting } }, sends: [] };
    },
  });

/** The first operation that this leader has not proposed, and for which no promise reports a vote. */
function firstUnproposed({ nextOperation, received1bs }: Proposer): Operation {
  const voted = [...received1bs.values()].flatMap(({ votes }) => [...votes.keys()]);
  let first = nextOperation;
  for (const operation of voted) first = Math.max(first, operation + 1);
  return first;
}

/** Starts a round for all pending reads: requests confirmation from all members that this replica still leads. */
export const startRound: RoleAction<ReadContext> = {
  name: 'startRound',
  takes: 'nothing',
  readsClock: true,
  guard: ({ reads, proposer }) =>
    clause('reads wait for a round', reads.waiting.length > 0)
    ?? clause('no other round is under way', reads.round === undefined)
    ?? clause('the proposer is in phase 2', proposer.phase === 2),
  step: (r, { now }) => {
    const { constants, proposer, reads } = r;
    const { maxBallotSent1a: ballot } = proposer;
    const rounds = reads.rounds + 1;
    const round: ReadRound = {
      ballot,
      reads: reads.waiting,
      operation: firstUnproposed(proposer),
      confirmedBy: new Set(),
      deadline: boundedSum(now, constants.parameters.retryPeriod, constants.parameters),
    };
    return {
      state: { ...r, reads: { waiting: [], rounds, round } },
      sends: toMembers(r, { type: 'confirm', ballot, round: rounds }),
    };
  },
};

/** Confirms a ballot, unless a higher one is promised. */
export const confirm: RoleReceiver<MembershipContext & { readonly acceptor: Acceptor }> =
  fromReplica('confirm', {
    name: 'confirm',
    guard: ({ acceptor }, { ballot }) =>
      clause('its ballot is not below the promise', !isBelow(ballot, acceptor.maxBallot)),
    step: (r, { ballot, round }, src) => ({
      state: r,
      sends: [send(r.constants, src, { type: 'confirmed', ballot, round })],
    }),
  });

/** Counts the confirmation of one member. */
export const collectConfirmation: RoleReceiver<ReadContext> = fromReplica('confirmed', {
  name: 'collectConfirmation',
  guard: ({ constants, reads: { rounds, round } }, msg, src) =>
    clause('a round is under way', round !== undefined)
    ?? clause(
      'it confirms the ballot of the round',
      round !== undefined && isSame(msg.ballot, round.ballot),
    )
    ?? clause('it confirms this round', msg.round === rounds)
    ?? clause(
      'it is not yet counted',
      round?.confirmedBy.has(replicaIndex(constants, src)) === false,
    ),
  step: (r, _, src) => {
    const { round } = r.reads;
    if (round === undefined) throw new TypeError('the guard requires a round');
    const confirmedBy = new Set(round.confirmedBy).add(replicaIndex(r.constants, src));
    return { state: { ...r, reads: { ...r.reads, round: { ...round, confirmedBy } } }, sends: [] };
  },
});

/** Whether this replica still leads in the ballot of its round, as far as it knows. */
const isLeading = ({ proposer, reads: { round } }: ReadContext): boolean =>
  round !== undefined && proposer.phase === 2 && isSame(round.ballot, proposer.maxBallotSent1a);

/** Answers all reads of a confirmed round. */
export const answerReads = (application: Application): RoleAction<ReadContext> => ({
  name: 'answerReads',
  takes: 'nothing',
  readsClock: false,
  guard: (r) => {
    const { operation = 0, confirmedBy = NONE } = r.reads.round ?? {};
    const { operationsComplete: next } = r.executor;
    return (
      clause('a round is under way', r.reads.round !== undefined)
      ?? clause('this replica still leads in its ballot', isLeading(r))
      ?? clause('all that may have taken effect before is executed', next >= operation)
      ?? clause('a quorum has promised', hasPromiseQuorum(r, next))
      ?? clause('a quorum has confirmed', isQuorum(r, next, confirmedBy))
    );
  },
  step: (r) => {
    const { constants, executor, reads } = r;
    const answers = (reads.round?.reads ?? []).map(({ client, seqno, request }) => {
      const reply = replyOrLength(
        application.handle(executor.app, request).reply,
        constants.parameters,
      );
      return send(constants, client, { type: 'reply', seqno, reply });
    });
    return { state: { ...r, reads: { ...reads, round: undefined } }, sends: answers };
  },
});

/** Treats all reads as ordinary requests: this replica does not lead any more, or is not confirmed in time. */
export const giveUpReads: RoleAction<ReadContext> = {
  name: 'giveUpReads',
  takes: 'nothing',
  readsClock: true,
  guard: (r, { now }) =>
    clause('reads wait', r.reads.round !== undefined || r.reads.waiting.length > 0)
    ?? clause('this replica no longer leads, or the round takes too long', mustGiveUp(r, now)),
  step: (r) => {
    const { waiting, round, rounds } = r.reads;
    let state = { ...r, reads: { waiting: [], rounds, round: undefined } };
    for (const read of [...(round?.reads ?? []), ...waiting]) {
      // The client has a reply to this request or a later one.
      if (isSettled(r.executor.replyCache, read.client, read.seqno)) continue;
      state = enqueueRequest(state, read).state;
    }
    return { state, sends: [] };
  },
};

const mustGiveUp = (r: ReadContext, now: number): boolean =>
  r.reads.round === undefined
    ? r.proposer.phase !== 2
    : !isLeading(r) || now >= r.reads.round.deadline;
