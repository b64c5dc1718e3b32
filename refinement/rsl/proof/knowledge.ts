/**
 * # What a replica knows, and what its packets say
 *
 * The link between `protocol/rsl` and the abstract protocol. Each condition is about one replica or one packet, and no step of
 * another replica makes it false. A crash loses knowledge, but must not lose what the acceptor and the proposer have committed
 * to: the conditions on them say that they remember *all* their promises, votes and ballots.
 */
import type { Ballot } from '../../../protocol/rsl/ballot.ts';
import type { Decision } from '../../../protocol/rsl/catchUp.ts';
import type { ExecutedState } from '../../../protocol/rsl/executor.ts';
import type {
  CachedReply,
  CastVote,
  MemberConfiguration,
  Message,
  Operation,
  Promise1b,
  ReplyCache,
  Request,
  Votes,
} from '../../../protocol/rsl/messages.ts';
import type { Proposer } from '../../../protocol/rsl/proposerState.ts';
import type { Replica } from '../../../protocol/rsl/replica.ts';
import type { EndPoint, Packet } from '../../../spec/framework/environment.ts';
import { matchesReply } from '../../../spec/replication/service.ts';
import { has, ifDefined, ifType, implies } from '../../framework/proof/facts.ts';
import type { Conditions } from '../../framework/proof/layeredProof.ts';
import { promisesCover, reportsOnlyLowerVotes } from '../definitions.ts';
import { atMost, below, same } from '../values.ts';
import { type Answer, type History, isReplicaIndex, type LogEntry, senderOf } from './history.ts';
import { hasVoted, isDecidedBefore } from './paxos.ts';
import { areReads, hasBegun, hasConfirmed } from './reads.ts';
import { executionOf, roundOf } from './record.ts';

/** From the truncation point on, `votes` has the acceptor's highest vote among those that are `included`. */
const hasHighestVotes = (
  h: History,
  acceptor: number,
  { votes, logTruncationPoint }: { votes: Votes; logTruncationPoint: Operation },
  included: (ballot: Ballot) => boolean,
): boolean =>
  h.votes.every((vote) =>
    implies(
      vote.acceptor === acceptor && vote.operation >= logTruncationPoint && included(vote.ballot),
      () => {
        const kept = votes.get(vote.operation);
        return kept !== undefined && atMost(vote.ballot, kept.ballot);
      },
    ),
  );

const isProposed = (h: History, { ballot, operation, batch }: CastVote): boolean =>
  has(h.proposals, { ballot, operation, batch });

/** A promise reports the highest vote before its ballot, for each operation that it covers (R10, R11, R12). */
const isTruthful = (h: History, acceptor: number, promise: Promise1b): boolean =>
  has(h.promises, { acceptor, ballot: promise.ballot })
  && reportsOnlyLowerVotes(promise)
  && [...promise.votes].every(([operation, { ballot, batch }]) =>
    has(h.proposals, { ballot, operation, batch }),
  )
  && hasHighestVotes(h, acceptor, promise, (ballot) => below(ballot, promise.ballot));

/** A leader may announce that all operations before `before` are decided. 0 announces nothing. */
const isAnnounced = (h: History, ballot: Ballot, before: Operation): boolean =>
  implies(before > 0, () => isDecidedBefore(h, ballot, before));

/**
 * Whether a proposer may have made a proposal or begun a round in `ballot`. In its latest ballot, it must have stopped
 * leading (phase 0), or be in phase 2 and have already counted that operation or round (`isBehind`).
 */
const mayHaveUsed = (
  { maxBallotSent1a, phase }: Proposer,
  ballot: Ballot,
  isBehind: boolean,
): boolean =>
  below(ballot, maxBallotSent1a)
  || (same(ballot, maxBallotSent1a) && (phase === 0 || (phase === 2 && isBehind)));

export const areRequested = (h: History, requests: readonly Request[]): boolean =>
  requests.every((request) => has(h.requests, request));

/** Whether a request of the log has this reply. */
export const isLogged = (
  log: readonly LogEntry[],
  client: EndPoint,
  { seqno, reply }: CachedReply,
): boolean =>
  log.some(
    (entry) =>
      entry.request.client === client
      && entry.request.seqno === seqno
      && matchesReply(reply, entry.reply),
  );

export const hasLoggedReplies = (log: readonly LogEntry[], cache: ReplyCache): boolean =>
  [...cache].every(([client, cached]) => isLogged(log, client, cached));

/** Whether a read of the round has this reply in the state of the answer. */
export const isAnswer = (
  h: History,
  { round, state }: Answer,
  client: EndPoint,
  { seqno, reply }: CachedReply,
): boolean =>
  round.reads.some(
    (read) =>
      read.client === client
      && read.seqno === seqno
      && matchesReply(reply, h.setting.application.handle(state.app, read.request).reply),
  );

/** No configuration is without voters, and none has the index -1 of a stranger. */
export const areWellFormed = (configurations: readonly MemberConfiguration[] = []): boolean =>
  configurations.every(
    ({ voters, learners, next }) =>
      voters.length > 0
      && voters.every((index) => index >= 0)
      && learners.every((index) => index >= 0)
      && next >= 0,
  );

/** A replica that is joining has executed nothing, and knows no members. */
const isJoining = ({ operationsComplete, configurations }: ExecutedState): boolean =>
  operationsComplete === 0 && configurations?.length === 0;

const isReached = (h: History, e: ExecutedState): boolean =>
  implies(!isJoining(e), () => has(h.executions, executionOf(h.setting, e)))
  && e.operationsComplete >= 0
  && areWellFormed(e.configurations)
  && hasLoggedReplies(h.log, e.replyCache);

const areDecided = (h: History, decisions: readonly Decision[]): boolean =>
  decisions.every(({ ballot, operation, batch }) => has(h.decisions, { ballot, operation, batch }));

type Knowledge = Conditions<[h: History, r: Replica]>;

const acceptor: Knowledge = {
  'the acceptor remembers its highest promise and vote (R8, R9)': (
    h,
    { constants: { index }, acceptor: { maxBallot } },
  ) =>
    h.promises.every((promise) =>
      implies(promise.acceptor === index, atMost(promise.ballot, maxBallot)),
    ) && h.votes.every((vote) => implies(vote.acceptor === index, atMost(vote.ballot, maxBallot))),
  'the log has only votes that were cast (R12)': (
    h,
    { constants: { index }, acceptor: { votes } },
  ) =>
    [...votes].every(
      ([operation, { ballot, batch }]) =>
        hasVoted(h, index, { ballot, operation }) && has(h.proposals, { ballot, operation, batch }),
    ),
  'the log has the highest votes from its truncation point on (R8)': (h, r) =>
    hasHighestVotes(h, r.constants.index, r.acceptor, () => true),
  'the acceptor has a checkpoint for each replica': (h, r) =>
    r.acceptor.lastCheckpointed.length === h.setting.replicas.length,
};

const proposer: Knowledge = {
  'the proposer has proposed nothing that lies ahead of it (R4, R18)': (
    h,
    { constants: { index }, proposer: p },
  ) =>
    p.maxBallotSent1a.proposer === index
    && h.proposals.every(({ ballot, operation }) =>
      implies(ballot.proposer === index, () => mayHaveUsed(p, ballot, operation < p.nextOperation)),
    ),
  'the proposer has true promises for its ballot (R21)': (
    h,
    { constants: { replicas }, proposer: p },
  ) =>
    [...p.received1bs].every(
      ([src, promise]) =>
        replicas.includes(src)
        && same(promise.ballot, p.maxBallotSent1a)
        && isTruthful(h, replicas.indexOf(src), promise),
    ),
  'the proposer is not behind the truncation points of its promises (R16, R34)': (
    _,
    { acceptor: a, proposer: p },
  ) =>
    implies(p.phase === 1, () => promisesCover(p, a.logTruncationPoint))
    && implies(p.phase === 2, () => promisesCover(p, p.nextOperation)),
  'the proposer remembers only its proposals (R4)': (
    h,
    { proposer: { proposed, maxBallotSent1a: ballot } },
  ) => [...proposed].every(([operation, batch]) => has(h.proposals, { ballot, operation, batch })),
  'a replica holds only requests of clients (R27)': (h, { proposer: p, election, reads }) =>
    areRequested(h, p.requestQueue)
    && areRequested(h, election.receivedEarlier)
    && areRequested(h, election.receivedThisEpoch)
    && areRequested(h, reads.waiting)
    && areRequested(h, reads.round?.reads ?? []),
};

const learner: Knowledge = {
  'the learner counts only votes that were cast (R23)': (
    h,
    { learner: { tallies, maxBallotSeen: ballot } },
  ) =>
    [...tallies].every(
      ([operation, { voters, batch }]) =>
        has(h.proposals, { ballot, operation, batch })
        && [...voters].every(
          (voter) => isReplicaIndex(h, voter) && hasVoted(h, voter, { ballot, operation }),
        ),
    ),
  'what was announced to the learner is decided (R38)': (h, { learner: { chosen } }) =>
    isAnnounced(h, chosen.ballot, chosen.before),
};

const executor: Knowledge = {
  'the executor holds a decision for its next operation (R24)': (h, { executor: e }) =>
    ifDefined(
      e.decided,
      (decided) =>
        !isJoining(e)
        && has(h.decisions, {
          ballot: decided.ballot,
          operation: e.operationsComplete,
          batch: decided.batch,
        }),
    ),
  'the state of the executor is in the history (R22, R25)': (h, r) => isReached(h, r.executor),
  'a durable replica has a checkpoint': (_, { constants, executor }) =>
    implies(constants.parameters.durable, executor.checkpoint !== undefined),
  'the checkpoint is in the history (R22)': (h, { executor: { checkpoint, operationsComplete } }) =>
    ifDefined(
      checkpoint,
      (checkpoint) =>
        isReached(h, checkpoint) && checkpoint.operationsComplete <= operationsComplete,
    ),
  'the pending checkpoint is in the history (R22)': (h, { pendingCheckpoint: pending, executor }) =>
    ifDefined(
      pending,
      (pending) =>
        isReached(h, pending) && pending.operationsComplete <= executor.operationsComplete,
    ),
  'the catch-up log has only decisions (R24)': (h, { catchUp, executor }) =>
    areDecided(h, catchUp.log)
    && areDecided(h, catchUp.fetched)
    && implies(catchUp.fetched.length > 0, () => !isJoining(executor)),
};

const reader: Knowledge = {
  'the waiting reads are reads': (h, { reads }) => areReads(h, reads.waiting),
  'the leader has begun no round that lies ahead of it': (
    h,
    { constants: { index }, proposer: p, reads },
  ) =>
    h.rounds.every(({ ballot, number }) =>
      implies(ballot.proposer === index, () => mayHaveUsed(p, ballot, number <= reads.rounds)),
    ),
  'the leader counts only confirmations of its round (R37)': (
    h,
    { constants: { index }, reads },
  ) => {
    const round = roundOf(reads);
    return ifDefined(
      round,
      (round) =>
        has(h.rounds, round)
        && round.ballot.proposer === index
        && [...(reads.round?.confirmedBy ?? [])].every(
          (member) => isReplicaIndex(h, member) && hasConfirmed(h, member, round),
        ),
    );
  },
  'a round waits for all votes that the promises report': (_, { proposer: p, reads: { round } }) =>
    ifDefined(round, (round) =>
      implies(p.phase === 2 && same(round.ballot, p.maxBallotSent1a), () =>
        [...p.received1bs.values()].every(
          ({ votes, logTruncationPoint }) =>
            logTruncationPoint <= round.operation
            && [...votes.keys()].every((operation) => operation < round.operation),
        ),
      ),
    ),
};

export const hostInvariants: Knowledge = {
  ...acceptor,
  ...proposer,
  ...learner,
  ...executor,
  ...reader,
};

export const packetInvariants: Conditions<[h: History, packet: Packet<Message>]> = {
  'a promise reports the highest earlier votes (R10)': (h, packet) =>
    ifType(packet.msg, '1b', (msg) => isTruthful(h, senderOf(h, packet), msg)),
  'a `2a` or `2b` has a proposal (R7)': (h, { msg }) =>
    ifType(msg, '2a', (proposal) => isProposed(h, proposal))
    && ifType(msg, '2b', (vote) => isProposed(h, vote)),
  'a `2b` or `accepted` is a vote of its sender': (h, packet) =>
    ifType(packet.msg, '2b', (vote) => hasVoted(h, senderOf(h, packet), vote))
    && ifType(packet.msg, 'accepted', (vote) => hasVoted(h, senderOf(h, packet), vote)),
  'what a leader announces is decided (R38)': (h, { msg }) =>
    ifType(msg, 'chosen', (msg) => isAnnounced(h, msg.ballot, msg.operation))
    && ifType(msg, '2a', (msg) => isAnnounced(h, msg.ballot, msg.chosen ?? 0)),
  'a snapshot is a state of the history (R22)': (h, { msg }) =>
    ifType(msg, 'appStateSupply', (msg) =>
      isReached(h, {
        operationsComplete: msg.operation,
        app: msg.app,
        maxBallotReflected: msg.ballot,
        replyCache: new Map(msg.replyCache),
        forgotten: msg.forgotten ?? 0,
        configurations: msg.configurations,
      }),
    ),
  'what a replica supplies from its log is decided (R24)': (h, { msg }) =>
    ifType(msg, 'decisions', (msg) => areDecided(h, msg.decisions)),
  'a forwarded request is that of a client (R27)': (h, { msg }) =>
    ifType(msg, 'passedRequest', (msg) => has(h.requests, msg.request)),
  'a `confirm` is for a round that has begun': (h, { msg }) =>
    ifType(msg, 'confirm', (msg) => hasBegun(h, { ballot: msg.ballot, number: msg.round })),
  'a `confirmed` is a confirmation of its sender': (h, packet) =>
    ifType(packet.msg, 'confirmed', (msg) =>
      hasConfirmed(h, senderOf(h, packet), {
        ballot: msg.ballot,
        number: msg.round,
      }),
    ),
  'a reply is in the log, or answers a read (R26)': (h, { dst, msg }) =>
    ifType(
      msg,
      'reply',
      (msg) =>
        isLogged(h.log, dst, msg) || h.answers.some((answer) => isAnswer(h, answer, dst, msg)),
    ),
  'no replica sends a request': (_, { msg }) => msg.type !== 'request',
};
