/**
 * # Acceptors
 *
 * Acceptors are the memory of Paxos. An acceptor remembers its highest vote (R8) and keeps its promises (R9), and a
 * promise reports the votes before it (R10). Agreement needs nothing else of them: see `agreement.ts`. A restart
 * changes nothing here, because an acceptor keeps its votes and its promise.
 *
 * Acceptors that break these invariants are in `harness/services/rsl/mistakes/acceptor.ts`.
 *
 * In Lamport's TLA+ proof of Paxos, R8, R12 and R13 are `AccInv`, and R10 is the part of `MsgInv` about `1b`
 * messages.
 *
 * ## Departures from IronFleet
 *
 * Follows `Protocol/RSL/CommonProof/{Message1b,Message2b,AcceptorState}.i.dfy`. New is that an acceptor may promise
 * the same ballot again, from a later truncation point.
 */
import type { Acceptor } from '../../../protocol/rsl/acceptor.ts';
import type { Operation, Promise1b, Vote } from '../../../protocol/rsl/messages.ts';
import { clause, forAll, mismatch, type Verdict } from '../../../spec/framework/verdict.ts';
import { reportsOnlyLowerVotes } from '../definitions.ts';
import type { RslGhost } from '../ghost.ts';
import { atMost, below, same, sameBatch, sameVote } from '../values.ts';
import {
  every,
  everyAcceptor,
  everyMessage,
  everySender,
  everyVoteBelowPromise,
  implies,
  promisesAbove,
  type RslInvariants,
  votesBy,
  wasProposed,
} from './terms.ts';

/** R14 for the votes of an acceptor, or those that a promise reports. */
const isInWindow = (
  { votes, logTruncationPoint: from }: Acceptor | Promise1b,
  { setting }: RslGhost,
): Verdict =>
  forAll(votes.keys(), (operation) =>
    clause(
      'votes are for operations in the window',
      from <= operation && operation < from + setting.parameters.maxLogLength,
    ),
  );

/** Shows a vote beside the one that a promise reports for its operation. */
const misreported = (operation: Operation, { ballot, batch }: Vote, reported: Vote | undefined) =>
  mismatch(`the promise's vote for operation ${operation}`, { ballot, batch }, reported);

export const acceptors: RslInvariants = {
  /**
   * An acceptor remembers the highest vote that it has cast. IronFleet:
   * `2bMessageImplicationsForAcceptorState`.
   */
  R8: [
    everySender('acceptor', ({ maxBallot }, { marks }, me) =>
      clause(
        'an acceptor has promised the ballots it voted in',
        atMost(marks.of(me).voted, maxBallot),
      ),
    ),
    everyAcceptor(({ replica, operation, vote }, ghost) =>
      forAll(votesBy(ghost, replica, operation), (cast) =>
        vote === undefined
          ? clause(
              'a vote that was cast is kept',
              mismatch(`the acceptor's vote for operation ${operation}`, cast, vote),
            )
          : (clause('a vote is replaced only by a higher one', atMost(cast.ballot, vote.ballot))
            ?? clause(
              'a vote keeps its value',
              implies(same(cast.ballot, vote.ballot), sameBatch(cast.batch, vote.batch)),
            )),
      ),
    ),
  ],

  /**
   * Until an acceptor votes in the ballot that it has promised, or in a higher one, its vote is the
   * one that it has reported. IronFleet: `1bMessageImplicationsForAcceptorState`.
   */
  R9: [
    everySender('acceptor', ({ maxBallot }, ghost, me) =>
      clause(
        'an acceptor remembers its highest promise',
        promisesAbove(ghost, me, maxBallot).length === 0
          || mismatch('the promised ballot', ghost.promisesOf(me).at(-1)?.msg.ballot, maxBallot),
      ),
    ),
    everyAcceptor(({ replica, operation, vote }, ghost) =>
      forAll(promisesAbove(ghost, replica, vote?.ballot), ({ votes, logTruncationPoint }) => {
        const reported = votes.get(operation);
        return reported !== undefined
          ? clause(
              'a reported vote is kept until there is a higher one',
              (vote !== undefined && sameVote(reported, vote))
                || mismatch(`the acceptor's vote for operation ${operation}`, reported, vote),
            )
          : clause(
              "a promise reports its acceptor's vote in a lower ballot",
              vote === undefined
                || operation < logTruncationPoint
                || misreported(operation, vote, reported),
            );
      }),
    ),
  ],

  /**
   * A promise reports the highest vote that its acceptor casts in any lower ballot, before the
   * promise or after it. IronFleet: `1bMessage{Without,With}OpnImplicationsFor2b`.
   */
  R10: everyVoteBelowPromise((vote, reported, operation) =>
    reported === undefined
      ? clause(
          'a promise reports every vote in a lower ballot',
          misreported(operation, vote, reported),
        )
      : clause(
          'the reported vote is the highest',
          below(vote.ballot, reported.ballot)
            || sameVote(vote, reported)
            || misreported(operation, vote, reported),
        ),
  ),

  /**
   * A promise reports only votes in lower ballots. IronFleet: `Vote1bMessageIsFromEarlierBallot`.
   */
  R11: everyMessage('1b', (promise) =>
    clause('a promise reports only votes in lower ballots', reportsOnlyLowerVotes(promise)),
  ),

  /**
   * An acceptor remembers and reports only votes for proposals. IronFleet:
   * `VoteWithOpnImplies2aSent`.
   */
  R12: [
    everyAcceptor(({ operation, vote }, ghost) =>
      clause(
        'every vote is for a proposal',
        vote === undefined || wasProposed(ghost, operation, vote),
      ),
    ),
    everyMessage('1b', ({ votes }, ghost) =>
      forAll(votes, ([operation, vote]) =>
        clause('every vote is for a proposal', wasProposed(ghost, operation, vote)),
      ),
    ),
  ],

  /**
   * An acceptor has promised every ballot in which it has voted. IronFleet:
   * `CurrentVoteDoesNotExceedMaxBal`.
   */
  R13: every('acceptor', ({ votes, maxBallot }) =>
    forAll(votes.values(), ({ ballot }) =>
      clause('no vote is above the promise', atMost(ballot, maxBallot)),
    ),
  ),

  /**
   * An acceptor remembers and reports only votes for operations in the window. IronFleet:
   * `VoteAlwaysWithinLogTruncationPointRange`.
   */
  R14: [every('acceptor', isInWindow), everyMessage('1b', isInWindow)],
};
