/**
 * # Ballots, batches, votes and numbers
 *
 * The checker's own ordering of ballots and equality of values. The protocol has these functions too, but a checker
 * that used them would share their bugs.
 */
import type { Ballot } from '../../protocol/rsl/ballot.ts';
import type { Batch, CachedReply, Request, Vote, Votes } from '../../protocol/rsl/messages.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';

/** Negative if `a` is below `b`, zero if they are the same, positive if it is above. */
export const compareBallots = (a: Ballot, b: Ballot): number =>
  a.seqno === b.seqno ? a.proposer - b.proposer : a.seqno - b.seqno;

/** Lower than every ballot in use. */
export const LOWEST_BALLOT: Ballot = { seqno: 0, proposer: 0 };

export const same = (a: Ballot, b: Ballot): boolean => compareBallots(a, b) === 0;
export const below = (a: Ballot, b: Ballot): boolean => compareBallots(a, b) < 0;
export const atMost = (a: Ballot, b: Ballot): boolean => compareBallots(a, b) <= 0;

export const highest = (a: Ballot, b: Ballot): Ballot => (compareBallots(a, b) < 0 ? b : a);

const sameRequest = (a: Request, b: Request): boolean =>
  a === b || (a.client === b.client && a.seqno === b.seqno && a.request === b.request);

/** Whether two batches have the same requests in the same order. */
export function sameBatch(a: Batch, b: Batch): boolean {
  if (a === b) return true;
  if (a.length !== b.length) return false;
  for (let index = 0; index < a.length; index++) {
    if (!sameRequest(a[index] as Request, b[index] as Request)) return false;
  }
  return true;
}

/** An arbitrary but fixed order of different batches. */
export const compareBatches = (a: Batch, b: Batch): number => {
  const left = textOf(a);
  const right = textOf(b);
  return left < right ? -1 : left > right ? 1 : 0;
};

const textOf = (batch: Batch): string =>
  JSON.stringify(batch.map(({ client, seqno, request }) => [client, seqno, request]));

export const sameVote = (a: Vote, b: Vote): boolean =>
  a === b || (compareBallots(a.ballot, b.ballot) === 0 && sameBatch(a.batch, b.batch));

/** Whether two logs hold the same votes. */
export function sameVotes(a: Votes, b: Votes): boolean {
  if (a === b) return true;
  if (a.size !== b.size) return false;
  for (const [operation, vote] of a) {
    const other = b.get(operation);
    if (other === undefined || !sameVote(vote, other)) return false;
  }
  return true;
}

/** Whether the same replies are kept for the same clients, in the same order. */
export function sameReplies(
  a: ReadonlyMap<EndPoint, CachedReply>,
  b: ReadonlyMap<EndPoint, CachedReply>,
): boolean {
  if (a === b) return true;
  if (a.size !== b.size) return false;
  const others = b.entries();
  for (const [client, { seqno, reply }] of a) {
    const other = others.next().value;
    if (other === undefined || other[0] !== client) return false;
    if (other[1].seqno !== seqno || other[1].reply !== reply) return false;
  }
  return true;
}

/** The integers from `from` to `last`, inclusive. */
export function* range(from: number, last: number): Iterable<number> {
  for (let number = from; number <= last; number++) yield number;
}
