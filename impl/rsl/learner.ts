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
import type { Knowing } from './role.ts';

interface Tally {
  readonly voters: Set<number>;
  readonly batch: Batch;
}

type Counted = Omit<Message & { type: '2b' }, 'type'>;

export class Learner {
  maxBallotSeen: Ballot = NO_BALLOT;
  /** For operations from the first that is not executed on. */
  readonly tallies = new Map<number, Tally>();
  /** What was proposed in this ballot for operations before this one is chosen, as its leader has said. */
  chosen: { readonly ballot: Ballot; readonly before: number } = { ballot: NO_BALLOT, before: 0 };

  /** Counts a vote; says whether it counts. */
  count(from: number, { ballot, operation, batch }: Counted): boolean {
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

  /** A leader says what is chosen; says whether that is news. */
  noteChosen(ballot: Ballot, before: number): boolean {
    const { chosen } = this;
    const isNews =
      isBelow(chosen.ballot, ballot) || (isSame(chosen.ballot, ballot) && chosen.before < before);
    if (isNews) this.chosen = { ballot, before };
    return isNews;
  }

  /** Forgets what it has counted for operations before `operation`. */
  forgetBefore(operation: number): void {
    for (const counted of this.tallies.keys()) {
      if (counted < operation) this.tallies.delete(counted);
    }
  }
}

/** What the learner's action sees of a replica: also which operation is the next to be decided. */
export interface Learning extends Knowing {
  readonly learner: Learner;
  readonly earlyVotes: EarlyVotes;
  readonly executor: Knowing['executor'] & { readonly decided: unknown };
}

/** How many operations ahead votes are counted, but by the original. */
export const reachOf = ({ constants }: Knowing): number => 2 * constants.parameters.maxLogLength;

/** Counts a vote, if its operation is still to be decided and not too far ahead. */
export function learn(
  r: Learning,
  packet: ReceivedPacket,
  from: number,
  msg: Message & { type: '2b' },
): string {
  const { compatible } = r.constants.parameters;
  if (isDecided(r, msg.operation)) return 'ignore';
  if (!compatible && msg.operation - r.executor.operationsComplete >= reachOf(r)) {
    r.earlyVotes.keep(msg.operation, msg.ballot, packet);
    return 'ignore';
  }
  return r.learner.count(from, msg) ? 'learn' : 'ignore';
}

const isDecided = ({ executor: { operationsComplete, decided } }: Learning, operation: number) =>
  operation < operationsComplete || (operation === operationsComplete && decided !== undefined);

/** Counts a vote for what this replica has proposed itself. */
export function countOwn(r: Learning, from: number, vote: Counted): boolean {
  const isWithinReach = vote.operation - r.executor.operationsComplete < reachOf(r);
  return isWithinReach && !isDecided(r, vote.operation) && r.learner.count(from, vote);
}

/** What is seen of a replica that others have voted for. */
interface Leading extends Learning {
  readonly proposer: {
    readonly maxBallotSent1a: Ballot;
    readonly proposed: ReadonlyMap<number, Batch>;
  };
}

export function learnAccepted(
  r: Leading,
  from: number,
  { ballot, operation }: Message & { type: 'accepted' },
): string {
  const batch = r.proposer.proposed.get(operation);
  const isOurs = batch !== undefined && isSame(ballot, r.proposer.maxBallotSent1a);
  return isOurs && countOwn(r, from, { ballot, operation, batch }) ? 'learnAccepted' : 'ignore';
}
