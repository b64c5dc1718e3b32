/**
 * # Ballots
 *
 * A ballot is one attempt of one replica to lead. Ballots are ordered by their number and then by their replica, so
 * two replicas never have the same one.
 *
 * A *view* is the time in which a replica leads, as the others see it. It has the same two numbers: in the view (s,
 * p) replica p leads, and proposes in the ballot (s, p).
 *
 * Follows `Protocol/RSL/Types.i.dfy` and `Election.i.dfy` of IronFleet.
 */
export interface Ballot {
  readonly seqno: number;
  /** The index of the replica that proposes in this ballot. */
  readonly proposer: number;
}

/** Lower than every ballot in use. */
export const NO_BALLOT: Ballot = { seqno: 0, proposer: 0 };

/** The view in which every replica starts. */
export const FIRST_VIEW: Ballot = { seqno: 1, proposer: 0 };

/** Negative if `a` is lower than `b`, zero if they are the same, positive if it is higher. */
export const compareBallots = (a: Ballot, b: Ballot): number =>
  a.seqno - b.seqno || a.proposer - b.proposer;

export const isBelow = (a: Ballot, b: Ballot): boolean => compareBallots(a, b) < 0;

export const isSame = (a: Ballot, b: Ballot): boolean =>
  a.seqno === b.seqno && a.proposer === b.proposer;

export const higherOf = (a: Ballot, b: Ballot): Ballot => (isBelow(a, b) ? b : a);

/** The next view, in which the next of `replicas` replicas leads. */
export const successorOf = ({ seqno, proposer }: Ballot, replicas: number): Ballot =>
  proposer + 1 < replicas ? { seqno, proposer: proposer + 1 } : { seqno: seqno + 1, proposer: 0 };

/** The next view if only `voters` may lead. */
export function nextViewAmong({ seqno, proposer }: Ballot, voters: readonly number[]): Ballot {
  const later = voters.filter((index) => index > proposer);
  return later.length > 0
    ? { seqno, proposer: Math.min(...later) }
    : { seqno: seqno + 1, proposer: Math.min(...voters) };
}

export const showBallot = ({ seqno, proposer }: Ballot): string => `${seqno}.${proposer}`;
