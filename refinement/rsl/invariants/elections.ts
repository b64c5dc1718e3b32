/**
 * # Constants, views and epochs
 *
 * A replica never changes its configuration (R1). It suspects a leader and ends a view only for a reason, and only then
 * do its epochs become longer (R29). Otherwise views could keep changing although no request is waiting, and epochs
 * could stay long forever. A leader may also hand over at any time, and other replicas may believe that it has failed;
 * the protocol does not limit how often. `protocol/rsl/election.ts` explains what an epoch is.
 *
 * R31 supports R29: replicas follow others into their views, so each view in a message must have a leader.
 *
 * ## Departures from IronFleet
 *
 * Follows `Protocol/RSL/CommonProof/Constants.i.dfy` and `Protocol/RSL/LivenessProof/EpochLength.i.dfy`. The parts of
 * R29 about steps are new, and so is R31.
 */

import type { Replica } from '../../../protocol/rsl/replica.ts';
import { equal } from '../../../spec/framework/equal.ts';
import { clause, forAll } from '../../../spec/framework/verdict.ts';
import type { RslGhost } from '../ghost.ts';
import { isMajorityOf } from '../members.ts';
import { same } from '../values.ts';
import { configurationInForce } from './members.ts';
import { every, everyLocalStep, everyMessage, implies, type RslInvariants } from './terms.ts';

export const elections: RslInvariants = {
  /** A replica never changes its configuration. IronFleet: `ConstantsAllConsistent`. */
  R1: every(
    'constants',
    (constants, { setting: { replicas, parameters }, majority }, index) =>
      clause(
        'a replica knows its index',
        constants.index === index && constants.me === replicas[index],
      )
      ?? clause('a replica knows all replicas', equal(constants.replicas, replicas))
      ?? clause('a quorum is a majority', constants.quorum === majority)
      ?? clause('a replica has the configured parameters', equal(constants.parameters, parameters)),
  ),

  /**
   * A replica suspects a leader only if an old request waits or the leader seems to have crashed, and ends
   * a view only if it leads, a quorum suspects the leader, or it has promised a later one. Only then do epochs become
   * longer. IronFleet: `EpochLength`.
   */
  R29: [
    every('election', ({ view, epochLength, suspectors }, { setting, marks }, me) => {
      const { baselineViewTimeout, maxInteger } = setting.parameters;
      return (
        clause(
          'no epoch is shorter than the first',
          epochLength >= Math.min(baselineViewTimeout, maxInteger) && epochLength > 0,
        )
        ?? clause('no view is before the first', view.seqno >= 1)
        ?? clause('each view names a replica as its leader', view.proposer in setting.replicas)
        ?? forAll(suspectors, (suspector) =>
          clause(
            'a replica is counted as suspicious only if it said so',
            suspector === me || marks.hasSuspected(suspector, view),
          ),
        )
      );
    }),
    everyLocalStep('election', ({ host, before: replica, step }, ghost) => {
      const { setting, majority } = ghost;
      const before = replica.election;
      const after = step.state.election;
      if (!same(before.view, after.view)) {
        if (same(after.view, replica.acceptor.maxBallot)) return undefined;
        const mayEndView =
          setting.members === undefined
            ? before.suspectors.size >= majority
            : mayEndViewWithMembership(replica);
        return (
          clause(
            'a replica ends a view only if it leads, a quorum suspects the leader, or the members change',
            mayEndView || replica.proposer.phase === 2,
          )
          ?? clause(
            'a leader begins another view of its own only if new members must promise it',
            mayEndView || after.view.proposer !== host || !hasQuorumOfPromises(replica, ghost),
          )
        );
      }
      const hasWaited = before.receivedEarlier.length > 0;
      const suspects = !before.suspectors.has(host) && after.suspectors.has(host);
      const isResetByProgress =
        same(replica.executor.maxBallotReflected, before.view)
        && after.epochLength === setting.parameters.baselineViewTimeout;
      const beginsEpoch = before.epochEnd !== after.epochEnd;
      return (
        clause(
          'an epoch ends with a suspicion only if a request waits since an earlier one',
          implies(suspects && beginsEpoch, hasWaited),
        )
        ?? clause(
          'the epoch length is reset if no request of an earlier epoch waits',
          implies(
            !hasWaited && beginsEpoch,
            after.epochLength === setting.parameters.baselineViewTimeout,
          ),
        )
        ?? clause(
          'the epoch length is kept if a request of an earlier epoch waits',
          implies(hasWaited, after.epochLength === before.epochLength || isResetByProgress),
        )
      );
    }),
  ],

  /** Every view in a message has a leader. */
  R31: everyMessage('heartbeat', ({ view }, { setting }) =>
    clause(
      'each view in a message names a replica as its leader',
      view.proposer in setting.replicas,
    ),
  ),
};

/** True if a leader has the promises that it needs for its next operation. */
function hasQuorumOfPromises({ proposer }: Replica, ghost: RslGhost): boolean {
  const { received1bs, nextOperation } = proposer;
  const indices = [...received1bs.keys()].map((replica) => ghost.indexOf(replica) ?? -1);
  return ghost.isQuorum(indices, nextOperation);
}

/**
 * Whether a replica that does not lead may end a view if members can change: a majority of the members suspects the
 * leader, or the leader is no longer a member.
 */
function mayEndViewWithMembership(before: Replica): boolean {
  const configuration = configurationInForce(before);
  if (configuration === undefined) return false;
  const { view, suspectors } = before.election;
  const isMember = [configuration, ...(before.executor.configurations ?? [])].some(
    ({ from, voters, learners }) =>
      from >= configuration.from && [...voters, ...learners].includes(view.proposer),
  );
  return (
    isMajorityOf([...suspectors], configuration)
    || (!isMember && view.proposer < configuration.next)
  );
}
