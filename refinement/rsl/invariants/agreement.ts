/**
 * # Agreement
 *
 * Why Paxos never chooses two values for one operation (R2):
 *
 * - A ballot has only one value for an operation (R3).
 * - That value is proposed only if a majority has promised the ballot, and the votes that it reports permit the value
 *   (R5). So no lower ballot has chosen another value or ever will.
 * - Therefore all ballots after the one that chose a value propose the same value (R6).
 * - Acceptors vote for nothing but proposals (R7).
 *
 * If votes are sent only to the leader, it notifies the others of what is chosen (R38). They have voted for the same
 * batch, because by R6 the leader has proposed no other.
 *
 * `protocol/rsl/proposer.ts` explains which value the votes permit. R5 relies on what promises report: see
 * `acceptors.ts`.
 *
 * In Lamport's TLA+ proof of Paxos, R3, R5 and R7 are the parts of `MsgInv` about `2a` and `2b` messages; R5 is how a
 * proposer knows that its value is `SafeAt` its ballot. In IronFleet see `Protocol/RSL/RefinementProof/Chosen.i.dfy`
 * and `Protocol/RSL/CommonProof/{Message2a,Message2b,Quorum}.i.dfy`.
 */
import type { Ballot } from '../../../protocol/rsl/ballot.ts';
import type { Operation, Vote } from '../../../protocol/rsl/messages.ts';
import { clause, forAll, mismatch, type Verdict } from '../../../spec/framework/verdict.ts';
import type { RslGhost } from '../ghost.ts';
import { atMost, below, same, sameBatch } from '../values.ts';
import {
  everyInstance,
  everyMessage,
  everyValue,
  implies,
  type PromiseReport,
  type RslInvariants,
  reportsFor,
  wasProposed,
} from './terms.ts';

/** R38 for all operations below `before`. */
function wereChosen({ history }: RslGhost, before: Operation, ballot: Ballot): Verdict {
  const highest = history.reflectedBefore(before);
  return clause(
    'what a leader says to be chosen was chosen, in no higher ballot',
    highest !== undefined && atMost(highest, ballot),
  );
}

export const agreement: RslInvariants = {
  /**
   * All majorities choose the same value, whatever their ballots. IronFleet:
   * `ChosenQuorumsMatchValue`.
   */
  R2: everyInstance(({ chosen }) =>
    forAll(chosen, ({ batch }) =>
      clause('one value is chosen for an operation', sameBatch(batch, chosen[0]?.batch ?? batch)),
    ),
  ),

  /**
   * A ballot has only one value for an operation. IronFleet:
   * `2aMessagesFromSameBallotAndOperationMatch`.
   */
  R3: everyMessage('2a', (proposal, ghost) =>
    forAll(ghost.operation(proposal.operation).proposals, (other) =>
      clause(
        'a ballot has one value for an operation',
        implies(same(proposal.ballot, other.ballot), sameBatch(proposal.batch, other.batch))
          || mismatch('the proposed batch', other.batch, proposal.batch),
      ),
    ),
  ),

  /**
   * A proposal repeats the highest vote that a majority reported with its promises, if there is
   * one. IronFleet: `2aMessageHas1bQuorumPermittingIt`.
   */
  R5: everyMessage('2a', ({ ballot, operation, batch }, ghost) => {
    const reports = reportsFor(ghost, ballot, operation);
    const isMajority = (subset: readonly PromiseReport[]): boolean =>
      ghost.isQuorum([...new Set(subset.map(({ replica }) => replica))], operation);
    const isHighest = (highest: Vote): boolean =>
      isMajority(reports.filter(({ vote }) => !vote || atMost(vote.ballot, highest.ballot)));
    return clause(
      'a majority has promised the ballot and permits the value',
      isMajority(reports.filter(({ vote }) => !vote))
        || reports.some(({ vote }) => vote && sameBatch(vote.batch, batch) && isHighest(vote)),
    );
  }),

  /**
   * Every ballot after one that chose a value proposes the same value. IronFleet:
   * `ChosenQuorumAnd2aFromLaterBallotMatchValues`.
   */
  R6: everyInstance(({ chosen, proposals }) =>
    forAll(chosen, (value) =>
      forAll(proposals, ({ ballot, batch }) =>
        clause(
          'a later ballot proposes what was chosen',
          implies(below(value.ballot, ballot), sameBatch(batch, value.batch))
            || mismatch('the proposed batch', value.batch, batch),
        ),
      ),
    ),
  ),

  /**
   * Every vote is for a value that was proposed in its ballot. IronFleet:
   * `2bMessageHasCorresponding2aMessage`.
   */
  R7: [
    everyMessage('2b', (vote, ghost) =>
      clause(
        'a vote is for a value proposed in its ballot',
        wasProposed(ghost, vote.operation, vote),
      ),
    ),
    everyMessage('accepted', (vote, ghost) =>
      clause('a vote is for a value proposed in its ballot', ghost.voteIn(vote) !== undefined),
    ),
  ],

  /**
   * Operations that a leader announces as chosen were chosen, in its ballot or a lower one. This also holds for the
   * announcements that learners store.
   */
  R38: [
    everyMessage('chosen', ({ ballot, operation }, ghost) => wereChosen(ghost, operation, ballot)),
    everyMessage('2a', ({ ballot, chosen = 0 }, ghost) => wereChosen(ghost, chosen, ballot)),
    everyValue(
      'learner',
      ({ chosen }) => chosen,
      ({ ballot, before }, ghost) => wereChosen(ghost, before, ballot),
    ),
  ],
};
