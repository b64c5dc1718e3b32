/**
 * # The instances of Paxos
 *
 * Multi-Paxos runs one instance of Paxos for each operation. A record summarises the `2a` and `2b` messages sent so far
 * for one operation. A value is *chosen* when a majority has voted for it in one ballot. Records are immutable.
 */
import type { Ballot } from '../../protocol/rsl/ballot.ts';
import type { Batch, Vote } from '../../protocol/rsl/messages.ts';
import { compareBallots, compareBatches, sameBatch, sameVote } from './values.ts';

/** A value in a ballot, and the indices of the replicas that have proposed it or voted for it. */
export interface BallotTally extends Vote {
  readonly by: readonly number[];
}

export interface OperationRecord {
  readonly proposals: readonly BallotTally[];
  readonly votes: readonly BallotTally[];
  /** The value that was chosen; if there were several, the one of the lowest ballot. */
  readonly chosen: Vote | undefined;
}

export const EMPTY_RECORD: OperationRecord = { proposals: [], votes: [], chosen: undefined };

/** The tallies after one more message; the same array if it is a duplicate. */
function addToTallies(tallies: readonly BallotTally[], by: number, ballot: Ballot, batch: Batch) {
  const index = tallies.findIndex(
    (tally) => compareBallots(tally.ballot, ballot) === 0 && sameBatch(tally.batch, batch),
  );
  const tally = tallies[index];
  if (tally === undefined) return [...tallies, { ballot, batch, by: [by] }];
  return tally.by.includes(by) ? tallies : tallies.with(index, { ...tally, by: [...tally.by, by] });
}

/** The record after a 2a; the same object if the 2a is a duplicate. */
export function withProposal(
  record: OperationRecord,
  by: number,
  ballot: Ballot,
  batch: Batch,
): OperationRecord {
  const proposals = addToTallies(record.proposals, by, ballot, batch);
  return proposals === record.proposals ? record : { ...record, proposals };
}

/** The record after a 2b; the same object if the 2b is a duplicate. */
export function withVote(
  record: OperationRecord,
  by: number,
  { ballot, batch }: Vote,
  isQuorum: (replicas: readonly number[]) => boolean,
): OperationRecord {
  const votes = addToTallies(record.votes, by, ballot, batch);
  return votes === record.votes ? record : withChosen({ ...record, votes }, isQuorum);
}

/** The record with the chosen value, given which replicas are a quorum; the same object if nothing changes. */
export function withChosen(
  record: OperationRecord,
  isQuorum: (replicas: readonly number[]) => boolean,
): OperationRecord {
  let { chosen } = record;
  for (const tally of record.votes) {
    if (!isQuorum(tally.by) || (chosen !== undefined && sameVote(chosen, tally))) continue;
    if (chosen === undefined || isEarlier(tally, chosen)) chosen = tally;
  }
  return chosen === record.chosen ? record : { ...record, chosen };
}

const isEarlier = (a: Vote, b: Vote): boolean =>
  (compareBallots(a.ballot, b.ballot) || compareBatches(a.batch, b.batch)) < 0;

/** The replicas that have proposed a value in a ballot, or voted for it. */
export const supporters = (
  tallies: readonly BallotTally[],
  { ballot, batch }: Vote,
): readonly number[] =>
  tallies.find(
    (tally) => compareBallots(tally.ballot, ballot) === 0 && sameBatch(tally.batch, batch),
  )?.by ?? [];
