/**
 * # Progress
 *
 * From one step to the next a replica only moves forward (R28), and a leader proposes one operation after the other
 * (R34). A restart is exempt, because it undoes what the replica has learned and executed since its checkpoint.
 * What must survive a restart follows from what the replica has sent: its votes and promises (R8, R9), the ballots
 * that it has begun (R18, R4) and its checkpoint (R17).
 *
 * Why R34 is needed: a leader may propose an operation only if all promises report the votes for it, and a promise
 * reports none before its log's truncation point. A leader that begins before that point can propose nothing in its
 * view. A leader that skips an operation leaves a gap, and nothing after the gap is executed until another leader
 * fills it.
 *
 * ## Departures from IronFleet
 *
 * R28 follows `Protocol/RSL/CommonProof/{Actions,LogTruncationPoint}.i.dfy`. R34 is new.
 */
import { clause } from '../../../spec/framework/verdict.ts';
import { promisesCover } from '../definitions.ts';
import { atMost } from '../values.ts';
import { configurationInForce } from './members.ts';
import { everyLocalStep, everyStep, type RslInvariants } from './terms.ts';

export const progress: RslInvariants = {
  /**
   * The ballots, operations and checkpoints that a replica knows never decrease. IronFleet:
   * `OpsCompleteMonotonic`, `LogTruncationPointMonotonic` and others.
   */
  R28: [
    everyStep(
      ['acceptor'],
      ({ acceptor: before }, { acceptor: after }) =>
        clause('the promised ballot never decreases', atMost(before.maxBallot, after.maxBallot))
        ?? clause(
          'the truncation point never decreases',
          before.logTruncationPoint <= after.logTruncationPoint,
        )
        ?? clause(
          'the known checkpoints never decrease',
          before.lastCheckpointed.every(
            (known, index) => known <= (after.lastCheckpointed[index] ?? -1),
          ),
        ),
    ),
    everyStep(
      ['executor'],
      ({ executor: before }, { executor: after }) =>
        clause(
          'the number of executed operations never decreases',
          before.operationsComplete <= after.operationsComplete,
        )
        ?? clause(
          'the checkpoint never decreases',
          (before.checkpoint?.operationsComplete ?? -1)
            <= (after.checkpoint?.operationsComplete ?? -1),
        ),
    ),
    everyStep(['election'], ({ election: before }, { election: after }) =>
      clause('the view never decreases', atMost(before.view, after.view)),
    ),
    everyStep(['learner'], ({ learner: before }, { learner: after }) =>
      clause(
        'the highest ballot seen never decreases',
        atMost(before.maxBallotSeen, after.maxBallotSeen),
      ),
    ),
    // An adopted state may include an operation that was executed in a lower ballot.
    everyLocalStep('executor', ({ before, step: { state: after } }) =>
      clause(
        'the reflected ballot decreases only when a state is adopted',
        atMost(before.executor.maxBallotReflected, after.executor.maxBallotReflected),
      ),
    ),
  ],

  /** A leader skips no operation, and all its promises report the votes for the next one. */
  R34: everyStep(['proposer', 'acceptor', 'executor'], ({ proposer: before }, after) => {
    const { proposer, acceptor } = after;
    if (proposer === before || proposer.phase !== 2) return undefined;
    return (
      clause(
        'every promise covers the next operation of the leader',
        promisesCover(proposer, proposer.nextOperation),
      )
      ?? (before.phase === 2
        ? clause('a leader skips no operation', proposer.nextOperation <= before.nextOperation + 1)
        : clause(
            'a new leader skips no operation of its log',
            // Earlier configurations decide the operations before theirs.
            proposer.nextOperation
              <= Math.max(acceptor.logTruncationPoint, configurationInForce(after)?.from ?? 0),
          ))
    );
  }),
};
