/**
 * # Proposers
 *
 * Each ballot belongs to one replica. It requests promises (`1a`) and proposes only values that the promises permit
 * (`2a`), at most one for each operation (R4). Therefore a ballot has one value for an operation (R3). A replica knows
 * which of its ballots it has begun (R18), even after a restart. A restarted proposer has forgotten everything else, so
 * R4 does not constrain its next operation while it does not lead.
 *
 * Follows `Protocol/RSL/CommonProof/{MaxBallotISent1a,Received1b,Message2a,PrimaryState,MaxBallot}.i.dfy` of
 * IronFleet.
 */
import type { Ballot } from '../../../protocol/rsl/ballot.ts';
import type { Proposer } from '../../../protocol/rsl/proposerState.ts';
import { clause, forAll, type Verdict } from '../../../spec/framework/verdict.ts';
import { promisesCover } from '../definitions.ts';
import type { RslGhost } from '../ghost.ts';
import { supporters } from '../operation.ts';
import { atMost, below, same, sameVotes } from '../values.ts';
import {
  allReplicas,
  allSenders,
  everyEntry,
  everyMessage,
  everyReplica,
  everySender,
  everyStep,
  implies,
  type RslInvariants,
} from './terms.ts';

const senderOwnsBallot = (
  { ballot }: { readonly ballot: Ballot },
  _ghost: RslGhost,
  sender: number,
) => clause('only its proposer leads a ballot', ballot.proposer === sender);

/** R20 for a ballot in a message, which need not be in any replica's state. */
const namesReplica = ({ ballot }: { readonly ballot: Ballot }, { setting }: RslGhost): Verdict =>
  clause('each ballot in use names a replica', ballot.proposer in setting.replicas);

export const proposers: RslInvariants = {
  /** A proposer knows what it has proposed. IronFleet: `2aMessageImplicationsForProposerState`. */
  R4: [
    everyMessage('2a', senderOwnsBallot),
    everySender('proposer', ({ phase, maxBallotSent1a, nextOperation }, { marks }, me) => {
      const last = marks.of(me);
      return (
        clause(
          'a proposer knows the highest ballot that it proposed in',
          atMost(last.proposed, maxBallotSent1a),
        )
        ?? clause(
          'the next operation is after all proposed ones',
          phase === 0
            || below(last.proposed, maxBallotSent1a)
            || (phase === 2 && last.operation < nextOperation),
        )
      );
    }),
    everyEntry(
      'proposer',
      ({ proposed }) => proposed,
      ({ maxBallotSent1a }) => maxBallotSent1a,
      ([operation, batch], ballot, ghost, me) =>
        clause(
          'a proposer remembers only its own proposals',
          supporters(ghost.operation(operation).proposals, { ballot, batch }).includes(me),
        ),
    ),
  ],

  /**
   * A proposer has truncated its log as far as the senders of its promises. IronFleet:
   * `ProposerLogTruncationPointAlwaysBeyondThatOfAllReceived1bs`.
   */
  R16: everyReplica(['proposer', 'acceptor'], ({ proposer, acceptor }) =>
    clause(
      'the log begins no earlier than in any collected promise',
      promisesCover(proposer, acceptor.logTruncationPoint),
    ),
  ),

  /**
   * A replica begins only its own ballots, each once. IronFleet: `MaxBallotISent1aHasMeAsProposer`.
   */
  R18: [
    everyMessage('1a', senderOwnsBallot),
    everyMessage('startingPhase2', senderOwnsBallot),
    everySender(
      'proposer',
      ({ maxBallotSent1a }, { marks }, me) =>
        clause('a replica starts only its own ballots', maxBallotSent1a.proposer === me)
        ?? clause(
          'a replica knows the highest ballot that it has sent',
          atMost(marks.of(me).started, maxBallotSent1a),
        ),
    ),
    everyStep(['proposer'], ({ proposer: before }, { proposer: after }) =>
      clause(
        'the ballots that a replica starts never decrease',
        atMost(before.maxBallotSent1a, after.maxBallotSent1a),
      ),
    ),
  ],

  /**
   * Acceptors promise only ballots that their proposers have begun. IronFleet:
   * `MaxBalLeqMaxBallotPrimarySent1a`.
   */
  R19: allReplicas(['proposer', 'acceptor'], (replicas) =>
    forAll(replicas, ({ acceptor: { maxBallot } }) => {
      const started = replicas[maxBallot.proposer]?.proposer.maxBallotSent1a;
      return clause(
        'a promised ballot was started by its proposer',
        started !== undefined && atMost(maxBallot, started),
      );
    }),
  ),

  /**
   * There are votes and decisions in a ballot only after its phase 1. IronFleet:
   * `PrimaryHasReachedState2OfBallot`.
   */
  R20: [
    everyMessage('2b', namesReplica),
    everyMessage('accepted', namesReplica),
    everyMessage('appStateSupply', namesReplica),
    allReplicas(['proposer', 'learner', 'executor'], (replicas) => {
      const isPastPhase1 = (ballot: Ballot | undefined): boolean =>
        ballot === undefined || hasCompletedPhase1(replicas[ballot.proposer]?.proposer, ballot);
      return forAll(
        replicas,
        ({ learner, executor: { decided, maxBallotReflected, checkpoint } }) =>
          clause('votes are counted only after phase 1', isPastPhase1(learner.maxBallotSeen))
          ?? clause('a decision is made only after phase 1', isPastPhase1(decided?.ballot))
          ?? clause(
            'a ballot is reflected only after its phase 1',
            isPastPhase1(maxBallotReflected) && isPastPhase1(checkpoint?.maxBallotReflected),
          ),
      );
    }),
    allSenders(['proposer'], (replicas, { marks }) =>
      forAll(replicas.entries(), ([index, { proposer }]) =>
        clause(
          'a message uses a ballot only after its phase 1',
          hasCompletedPhase1(proposer, marks.of(index).used),
        ),
      ),
    ),
  ],

  /**
   * A proposer has collected only promises for its current ballot that were sent to it. IronFleet:
   * `Received1bPacketsAreFromMaxBallotISent1a` and `PacketInReceived1bWasSent`.
   */
  R21: everyEntry(
    'proposer',
    ({ received1bs }) => received1bs,
    ({ maxBallotSent1a }) => maxBallotSent1a,
    ([from, promise], ballot, ghost, me) =>
      clause('the collected promises are for the current ballot', same(promise.ballot, ballot))
      ?? clause(
        'the collected promises were sent',
        ghost
          .promisesOf(ghost.indexOf(from) ?? -1)
          .some(
            ({ dst, msg }) =>
              ghost.indexOf(dst) === me
              && same(msg.ballot, promise.ballot)
              && msg.logTruncationPoint === promise.logTruncationPoint
              && sameVotes(msg.votes, promise.votes),
          ),
      ),
  ),
};

/** Whether a proposer has completed phase 1 of a ballot, or has begun a later one. */
const hasCompletedPhase1 = (proposer: Proposer | undefined, ballot: Ballot): boolean =>
  proposer !== undefined
  && atMost(ballot, proposer.maxBallotSent1a)
  && implies(same(ballot, proposer.maxBallotSent1a), proposer.phase !== 1);
