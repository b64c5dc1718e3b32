/**
 * # The learner
 *
 * Counts the votes of the highest ballot seen, for operations that are not executed yet.
 *
 * Follows Impl/RSL/LearnerModel.i.dfy of IronFleet.
 */

import type { ReceivedPacket } from '../framework/io.ts';
import { isBelow, isSame, NO_BALLOT } from './ballot.ts';
import type { Batch } from './batch.ts';
import type { EarlyVotes } from './earlyVotes.ts';
import type { Ballot, Message } from './messages.ts';
import type { RoleContext } from './roleContext.ts';

interface Tally {
  readonly voters: Set<number>;
  readonly batch: Batch;
}

type CastVote = Omit<Message & { type: '2b' }, 'type'>;

export class Learner {
  maxBallotSeen: Ballot = NO_BALLOT;
  /** Tallies of the operations that are not executed yet. */
  tallies = new Map<number, Tally>();
  /** The leader's latest announcement: its proposals in `ballot` are chosen for all operations below `before`. */
  chosen: { readonly ballot: Ballot; readonly before: number } = { ballot: NO_BALLOT, before: 0 };

  /** Counts a vote. Returns false if it is stale or a duplicate. */
  count(from: number, { ballot, operation, batch }: CastVote): boolean {
    if (isBelow(ballot, this.maxBallotSeen)) return false;
    if (isBelow(this.maxBallotSeen, ballot)) {
      this.maxBallotSeen = ballot;
      this.tallies.clear();
    }
    const tally = this.tallies.get(operation);
    if (tally === undefined) {
      this.tallies.set(operation, { voters: new Set([from]), batch });
      return true;
    }
    if (tally.voters.has(from)) return false;
    tally.voters.add(from);
    return true;
  }

  /** Records a leader's announcement of chosen operations. Returns true if it is new. */
  noteChosen(ballot: Ballot, before: number): boolean {
    const { chosen } = this;
    const isNew =
      isBelow(chosen.ballot, ballot) || (isSame(chosen.ballot, ballot) && chosen.before < before);
    if (isNew) this.chosen = { ballot, before };
    return isNew;
  }

  /** Discards the tallies for operations before `operation`. */
  forgetBefore(operation: number): void {
    for (const counted of this.tallies.keys()) {
      if (counted < operation) this.tallies.delete(counted);
    }
  }
}

/** The part of a replica that the learner's actions use, including the executor's position. */
export interface LearnerContext extends RoleContext {
  readonly learner: Learner;
  readonly earlyVotes: EarlyVotes;
  readonly executor: RoleContext['executor'] & { readonly decided: unknown };
}

/** How many operations ahead votes are counted. Compatible mode has no such limit. */
export const voteLookahead = ({ constants }: RoleContext): number =>
  2 * constants.parameters.maxLogLength;

/** Counts a vote, if its operation is still to be decided and not too far ahead. */
export function learn(
  r: LearnerContext,
  packet: ReceivedPacket,
  from: number,
  msg: Message & { type: '2b' },
): string {
  const { compatible } = r.constants.parameters;
  if (isDecided(r, msg.operation)) return 'ignore';
  if (!compatible && msg.operation - r.executor.operationsComplete >= voteLookahead(r)) {
    r.earlyVotes.add(msg.operation, msg.ballot, packet);
    return 'ignore';
  }
  return r.learner.count(from, msg) ? 'learn' : 'ignore';
}

const isDecided = (
  { executor: { operationsComplete, decided } }: LearnerContext,
  operation: number,
) => operation < operationsComplete || (operation === operationsComplete && decided !== undefined);

export function countOwnProposalVote(r: LearnerContext, from: number, vote: CastVote): boolean {
  const isInRange = vote.operation - r.executor.operationsComplete < voteLookahead(r);
  return isInRange && !isDecided(r, vote.operation) && r.learner.count(from, vote);
}

/** The part of a leader that counts votes for its own proposals. */
interface LeaderContext extends LearnerContext {
  readonly proposer: {
    readonly maxBallotSent1a: Ballot;
    readonly proposed: ReadonlyMap<number, Batch>;
  };
}

export function learnAccepted(
  r: LeaderContext,
  from: number,
  { ballot, operation }: Message & { type: 'accepted' },
): string {
  const batch = r.proposer.proposed.get(operation);
  const isOurs = batch !== undefined && isSame(ballot, r.proposer.maxBallotSent1a);
  return isOurs && countOwnProposalVote(r, from, { ballot, operation, batch })
    ? 'learnAccepted'
    : 'ignore';
}
