/**
 * # Failover
 *
 * The election in `election.ts` replaces a failed leader eventually: leaders take turns, and each gets twice the time of
 * the last. That is enough for liveness, but it can take minutes if the network half works. The actions here make it
 * fast. All are optional, and safety depends on none of them.
 *
 * They are meant for a replica with a *failure detector*, which reports the links that work in both directions. The
 * detector may be wrong, so the protocol allows each action whatever it reports. A replica is *quorum-connected* if it
 * has working links to a majority, counting itself. Running replicas follow these rules:
 *
 * 1. A replica suspects the leader while it has no link to it, or the leader is not quorum-connected. It withdraws the
 *    suspicion afterwards. So a quorum-connected leader is never suspected by a quorum, however the other links flap.
 * 2. If the leader is not quorum-connected, then every replica suspects it. Each quorum-connected replica learns that
 *    from its majority, and begins the next view whose leader is quorum-connected.
 * 3. A replica without a link to the leader forwards its requests through a third one, and replies when it has executed
 *    them: see `forwarding.ts`. Two majorities intersect, so two quorum-connected replicas always have such a neighbour.
 *
 * Therefore a client that reaches any quorum-connected replica is answered after one timeout of the detector and a few
 * round trips. `harness/services/rsl/availability.ts` states this as a property, which campaigns check.
 *
 * See Ng, Haridi and Carbone, "Omni-Paxos: Breaking the Barriers of Partial Connectivity" (2023).
 *
 * ## Departures from IronFleet
 *
 * IronFleet has none of this, and `compatible` turns it off.
 */
import { clause } from '../../spec/framework/verdict.ts';
import { type Ballot, isBelow, isSame } from './ballot.ts';
import { boundedSum } from './configuration.ts';
import {
  type ElectionContext,
  enterViewStep,
  type HeartbeatContext,
  hasNextView,
  isLeading,
  isViewOver,
  withHeartbeatDue,
} from './election.ts';
import { configurationInForce, type MembershipContext } from './membership.ts';
import type { ProposerContext } from './proposerState.ts';
import type { RoleAction } from './role.ts';

/** A replica, by its index. */
export interface ReplicaChoice {
  readonly replica: number;
}

/** Stops counting a suspicion, this replica's or another's, because its cause is gone or its sender is silent. */
export const withdrawSuspicion: RoleAction<ElectionContext, ReplicaChoice> = {
  name: 'withdrawSuspicion',
  takes: 'nothing',
  readsClock: false,
  optional: true,
  choices: ({ constants }) => constants.replicas.map((_, replica) => ({ replica })),
  guard: ({ election }, { choice }) =>
    clause('that replica suspects the leader', election.suspectors.has(choice.replica)),
  step: (r, { choice }) => {
    const suspectors = new Set(r.election.suspectors);
    suspectors.delete(choice.replica);
    return { state: { ...r, election: { ...r.election, suspectors } }, sends: [] };
  },
};

const isVoter = (r: MembershipContext, replica: number): boolean =>
  r.executor.configurations === undefined
  || configurationInForce(r)?.voters.includes(replica) === true;

/** The first view after `view` in which this replica leads. */
const nextViewOf = ({ seqno, proposer }: Ballot, replica: number): Ballot => ({
  seqno: replica > proposer ? seqno : seqno + 1,
  proposer: replica,
});

/**
 * Like `changeView` and `handOver`, but skips views until the chosen voter leads. The views in between would only time
 * out, or an administrator wants this leader.
 */
export const nominate: RoleAction<ProposerContext & ElectionContext, ReplicaChoice> = {
  name: 'nominate',
  takes: 'nothing',
  readsClock: true,
  optional: true,
  choices: ({ constants }) => constants.replicas.map((_, replica) => ({ replica })),
  guard: (r, { choice: { replica } }) =>
    clause(
      'the view is over, or its leader hands over to another replica',
      isViewOver(r) || (isLeading(r) && replica !== r.constants.index),
    )
    ?? hasNextView(r)
    ?? clause('the candidate is a voter', isVoter(r, replica)),
  step: (r, { now, choice }) => enterViewStep(r, nextViewOf(r.election.view, choice.replica), now),
};

interface PromiseContext extends ElectionContext {
  readonly proposer: ProposerContext['proposer'];
  readonly acceptor: ElectionContext['acceptor'] & { readonly maxBallot: Ballot };
}

/**
 * Enters the view of the ballot that this replica has promised. Its proposer may have failed before it sent a heartbeat,
 * and the leader of the earlier view gets no more votes from here.
 */
export const followPromise: RoleAction<PromiseContext> = {
  name: 'followPromise',
  takes: 'nothing',
  readsClock: true,
  optional: true,
  guard: ({ election, acceptor }) =>
    clause('the promise is above the view', isBelow(election.view, acceptor.maxBallot)),
  step: (r, { now }) => enterViewStep(r, r.acceptor.maxBallot, now),
};

/**
 * The leader of this view has had an operation chosen, so the epoch returns to its initial length. Without progress,
 * epochs still double with each view.
 */
export const resetEpoch: RoleAction<ProposerContext & ElectionContext> = {
  name: 'resetEpoch',
  takes: 'nothing',
  readsClock: true,
  optional: true,
  guard: ({ constants, election, executor }) =>
    clause(
      'the epoch is longer than the first',
      election.epochLength > constants.parameters.baselineViewTimeout,
    )
    ?? clause(
      'an operation of this view is executed',
      isSame(executor.maxBallotReflected, election.view),
    ),
  step: (r, { now }) => {
    const { parameters } = r.constants;
    const epochLength = parameters.baselineViewTimeout;
    const epochEnd = Math.min(r.election.epochEnd, boundedSum(now, epochLength, parameters));
    return { state: { ...r, election: { ...r.election, epochEnd, epochLength } }, sends: [] };
  },
};

/** Makes the next heartbeat due now, because the view, a suspicion or a link has changed. */
export const expediteHeartbeat: RoleAction<HeartbeatContext> = {
  name: 'expediteHeartbeat',
  takes: 'nothing',
  readsClock: true,
  optional: true,
  guard: (r, { now }) => clause('no heartbeat is due', now < r.nextHeartbeat),
  step: (r, { now }) => ({ state: withHeartbeatDue(now, r), sends: [] }),
};
