/**
 * # High-water marks
 *
 * The highest ballots and operations in the messages sent so far. A replica must never fall behind them, even if it
 * restarts: it does not begin a ballot twice, it has promised each ballot that it has voted in, and it keeps each
 * checkpoint that it has reported.
 */
import type { Ballot } from '../../protocol/rsl/ballot.ts';
import type { Operation } from '../../protocol/rsl/messages.ts';
import { below, LOWEST_BALLOT, same } from './values.ts';

/** The marks of one replica. */
export interface Marks {
  /** The highest ballot in a 1a, 2a or startingPhase2 of this replica. */
  readonly started: Ballot;
  /** The highest ballot in a 2b of this replica. */
  readonly voted: Ballot;
  /** The highest checkpoint in a heartbeat of this replica. */
  readonly checkpoint: Operation;
  /** The views whose leaders this replica has suspected in a heartbeat, oldest first. */
  readonly suspected: readonly Ballot[];
  /** The highest ballot led by this replica that any message uses as if phase 1 were complete. */
  readonly used: Ballot;
  /** The highest ballot led by this replica that has a proposal. */
  readonly proposed: Ballot;
  /** The last operation proposed in `proposed`, or −1. */
  readonly operation: Operation;
  /** The highest ballot in a `confirmed` of this replica, the message that lets a leader answer reads. */
  readonly confirmed: Ballot;
  /** The highest round of reads that it has confirmed in that ballot. */
  readonly round: number;
}

export const NO_MARKS: Marks = {
  started: LOWEST_BALLOT,
  voted: LOWEST_BALLOT,
  checkpoint: 0,
  suspected: [],
  used: LOWEST_BALLOT,
  proposed: LOWEST_BALLOT,
  operation: -1,
  confirmed: LOWEST_BALLOT,
  round: 0,
};

/** The marks of all replicas, by index. */
export class HighWaterMarks {
  readonly #marks: Marks[];
  /** The highest operation before which the log of some replica is truncated. */
  truncation: Operation;

  constructor(marks: readonly Marks[], truncation: Operation = 0) {
    this.#marks = [...marks];
    this.truncation = truncation;
  }

  /** Returns an independent copy. */
  copy(): HighWaterMarks {
    return new HighWaterMarks(this.#marks, this.truncation);
  }

  of(replica: number): Marks {
    return this.#marks[replica] ?? NO_MARKS;
  }

  /** Ignores unknown indices, because a ballot may name a replica that does not exist. */
  #raise(replica: number, changes: Partial<Marks>): void {
    const marks = this.#marks[replica];
    if (marks !== undefined) this.#marks[replica] = { ...marks, ...changes };
  }

  start(replica: number, ballot: Ballot): void {
    if (below(this.of(replica).started, ballot)) this.#raise(replica, { started: ballot });
  }

  vote(replica: number, ballot: Ballot): void {
    if (below(this.of(replica).voted, ballot)) this.#raise(replica, { voted: ballot });
  }

  checkpoint(replica: number, operation: Operation): void {
    if (operation > this.of(replica).checkpoint) this.#raise(replica, { checkpoint: operation });
  }

  suspect(replica: number, view: Ballot): void {
    if (this.hasSuspected(replica, view)) return;
    this.#raise(replica, { suspected: [...this.of(replica).suspected, view] });
  }

  /** Whether a replica has reported that it suspects the leader of a view. */
  hasSuspected(replica: number, view: Ballot): boolean {
    return this.of(replica).suspected.findLast((one) => same(one, view)) !== undefined;
  }

  use(ballot: Ballot): void {
    if (below(this.of(ballot.proposer).used, ballot))
      this.#raise(ballot.proposer, { used: ballot });
  }

  propose(ballot: Ballot, operation: Operation): void {
    this.use(ballot);
    const { proposed, operation: last } = this.of(ballot.proposer);
    if (below(proposed, ballot) || (same(proposed, ballot) && last < operation)) {
      this.#raise(ballot.proposer, { proposed: ballot, operation });
    }
  }

  confirm(replica: number, ballot: Ballot, round: number): void {
    const { confirmed, round: last } = this.of(replica);
    if (below(confirmed, ballot) || (same(confirmed, ballot) && last < round)) {
      this.#raise(replica, { confirmed: ballot, round });
    }
  }

  truncate(operation: Operation): void {
    if (operation > this.truncation) this.truncation = operation;
  }
}
