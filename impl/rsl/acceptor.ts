/**
 * # The acceptor
 *
 * Makes promises, votes, and discards the votes for operations that a quorum has executed. All votes are within a
 * window that starts at the log truncation point. A function that returns a string names the protocol action it took.
 *
 * Follows Impl/RSL/AcceptorModel.i.dfy of IronFleet.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Io } from '../framework/io.ts';
import { isBelow, isSame, NO_BALLOT } from './ballot.ts';
import type { Batch } from './batch.ts';
import type { Constants } from './constants.ts';
import type { Membership } from './membership.ts';
import { type Ballot, type Message, marshal, type Vote } from './messages.ts';
import type { RoleContext } from './roleContext.ts';

export class Acceptor {
  maxBallot: Ballot = NO_BALLOT;
  votes = new Map<number, Vote>();
  /** The highest checkpoint that each replica has announced, by its index. */
  readonly lastCheckpointed: number[];
  logTruncationPoint = 0;
  /** The running time of the latest truncation. */
  truncatedAt = 0;
  /** The highest operation ever voted for. If it has been truncated, the log is empty. */
  highestVoted = -1;
  /** Total size of the batches in the log. */
  voteBytes = 0;
  /** The highest checkpoint that a quorum has reached, among operations whose voters are known. */
  quorumCheckpoint = 0;
  /** True if another replica's checkpoint is so far ahead that the voters for it are unknown. */
  isFarBehind = false;
  readonly #constants: Constants;
  readonly #membership: Membership;

  constructor(constants: Constants, membership: Membership) {
    this.#constants = constants;
    this.#membership = membership;
    this.lastCheckpointed = constants.replicas.map(() => 0);
  }

  /** Advances the window to include the operation, and records the vote unless it was already below the window. */
  recordVote(operation: number, ballot: Ballot, batch: Batch): void {
    this.maxBallot = ballot;
    const { logTruncationPoint: logStart } = this;
    this.truncateLog(operation - this.#constants.parameters.maxLogLength + 1);
    if (operation >= logStart) this.storeVote(operation, { ballot, batch });
  }

  /** Stores a vote for an operation within the log window. */
  storeVote(operation: number, vote: Vote): void {
    const { batch } = vote;
    this.voteBytes += batch.bytes.length - (this.votes.get(operation)?.batch.bytes.length ?? 0);
    this.votes.set(operation, vote);
    if (operation > this.highestVoted) this.highestVoted = operation;
  }

  /** Forgets the votes for operations before `from`. */
  truncateLog(from: number): void {
    const { votes, logTruncationPoint } = this;
    if (from <= logTruncationPoint) return;
    this.logTruncationPoint = from;
    if (from > this.highestVoted) {
      votes.clear();
      this.voteBytes = 0;
    } else if (from - logTruncationPoint > votes.size) {
      for (const operation of votes.keys()) if (operation < from) this.#forget(operation);
    } else {
      for (let operation = logTruncationPoint; operation < from; operation++) {
        this.#forget(operation);
      }
    }
  }

  #forget(operation: number): void {
    const vote = this.votes.get(operation);
    if (vote === undefined) return;
    this.votes.delete(operation);
    this.voteBytes -= vote.batch.bytes.length;
  }

  /** Records the checkpoint that a replica has announced. */
  recordCheckpoint(replicaIndex: number, checkpoint: number): void {
    if (checkpoint <= (this.lastCheckpointed[replicaIndex] ?? 0)) return;
    while (this.lastCheckpointed.length < replicaIndex) this.lastCheckpointed.push(0);
    this.lastCheckpointed[replicaIndex] = checkpoint;
    this.updateQuorumCheckpoint();
  }

  updateQuorumCheckpoint(): void {
    this.quorumCheckpoint = this.#membership.quorumCheckpoint(this.lastCheckpointed);
    this.isFarBehind = Math.max(...this.lastCheckpointed) >= this.#membership.horizon;
  }

  /** Whether there is a vote for this operation or a later one. */
  hasVotedFrom(operation: number): boolean {
    return this.votes.size > 0 && this.highestVoted >= operation;
  }

  /** Whether there is a vote for a later operation, and none in the same ballot for this one. */
  hasGapAt(operation: number): boolean {
    const latest = this.highestVoted > operation ? this.votes.get(this.highestVoted) : undefined;
    if (latest === undefined) return false;
    const vote = this.votes.get(operation);
    return vote === undefined || isBelow(vote.ballot, latest.ballot);
  }

  /** Returns the votes for `from` and later operations, sorted by operation. */
  votesFrom(from: number): [number, Vote][] {
    const entries: [number, Vote][] = [];
    for (const entry of this.votes) if (entry[0] >= from) entries.push(entry);
    return entries.sort(([a], [b]) => a - b);
  }
}

/** The part of a replica that the acceptor's actions use. */
export interface AcceptorContext extends RoleContext {
  readonly acceptor: Acceptor;
}

/** Voting also notifies the learner of chosen operations. */
interface VoteContext extends AcceptorContext {
  readonly learner: { noteChosen(ballot: Ballot, before: number): boolean };
}

/** Promises a higher ballot, or repeats the current promise if no vote has been cast in that ballot. */
export function handle1a(r: AcceptorContext, io: Io, src: EndPoint, ballot: Ballot): string {
  const { acceptor, constants } = r;
  const isNew = promise(acceptor, ballot);
  if (!isNew && (constants.parameters.compatible || !mayRepeatPromise(acceptor, ballot))) {
    return 'ignore';
  }
  const { logTruncationPoint } = acceptor;
  const votes = acceptor.votesFrom(logTruncationPoint);
  io.send(src, marshal({ type: '1b', ballot, logTruncationPoint, votes }));
  return isNew ? 'promise' : 'repeatPromise';
}

/** Promises the ballot and returns true if it is higher than all earlier ones. */
export function promise(acceptor: Acceptor, ballot: Ballot): boolean {
  const isNew = isBelow(acceptor.maxBallot, ballot);
  if (isNew) acceptor.maxBallot = ballot;
  return isNew;
}

function mayRepeatPromise({ maxBallot, votes }: Acceptor, ballot: Ballot): boolean {
  if (!isSame(ballot, maxBallot)) return false;
  for (const vote of votes.values()) if (isSame(vote.ballot, maxBallot)) return false;
  return true;
}

/**
 * Votes for a proposal unless a higher ballot has been promised. Sends the vote to all members, or only to the
 * proposer if the proposal has `chosen`, which announces that its proposals before that operation are chosen.
 */
export function vote(r: VoteContext, io: Io, src: EndPoint, msg: Message & { type: '2a' }): string {
  if (!voteFor(r, msg)) return 'ignore';
  const { ballot, operation, batch, chosen } = msg;
  if (chosen !== undefined) {
    r.learner.noteChosen(ballot, chosen);
    io.send(src, marshal({ type: 'accepted', ballot, operation }));
    return 'vote';
  }
  r.broadcast(io, marshal({ type: '2b', ballot, operation, batch }));
  return 'vote';
}

/**
 * Votes without sending anything. Returns false if the vote is not allowed. The journal remembers the batch for the
 * record of its execution, which an operation before the latest checkpoint no longer needs.
 */
export function voteFor(
  { acceptor, constants, executor, journal }: AcceptorContext,
  { ballot, operation, batch }: Message & { type: '2a' },
): boolean {
  if (isBelow(ballot, acceptor.maxBallot) || operation > constants.parameters.maxInteger) {
    return false;
  }
  acceptor.recordVote(operation, ballot, batch);
  if (operation >= (executor.checkpoint ?? 0)) journal?.onVoted(operation, batch);
  return true;
}

/** Resends the votes for `from` and later operations. */
export function repeatVotes(r: AcceptorContext, io: Io, src: EndPoint, from: number): string {
  const { acceptor, constants } = r;
  if (constants.parameters.compatible || !acceptor.hasVotedFrom(from)) return 'ignore';
  for (const [operation, { ballot, batch }] of acceptor.votesFrom(from)) {
    io.send(src, marshal({ type: '2b', ballot, operation, batch }));
  }
  return 'repeatVotes';
}

/** Truncates the log up to the quorum's checkpoint. */
export function truncate(r: AcceptorContext): string {
  truncateLog(r, r.acceptor.quorumCheckpoint);
  return 'truncateLog';
}

/** Journals the new truncation point, then discards the votes before it. */
export function truncateLog({ acceptor, journal }: AcceptorContext, from: number): void {
  if (from > acceptor.logTruncationPoint) journal?.write({ type: 'truncateLog', from });
  acceptor.truncateLog(from);
}
