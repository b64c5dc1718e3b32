/**
 * # The replica
 *
 * Every replica plays every role: acceptor, learner, executor, and proposer when it leads. This module puts the roles
 * together: the state of a replica, its initial state, its state after a restart, and the heartbeat. With heartbeats
 * replicas report their view, whether they suspect its leader, and their checkpoint.
 *
 * ## Departures from IronFleet
 *
 * Follows `Protocol/RSL/Replica.i.dfy`. New are restarts. And, unless it is `compatible`, a replica sends a heartbeat
 * early if its checkpoint has advanced, and counts its own checkpoint immediately, not when its heartbeat arrives.
 */
import type { Application } from '../../spec/apps/application.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import { clause } from '../../spec/framework/verdict.ts';
import type { LocalAction } from '../framework/action.ts';
import { type Acceptor, initAcceptor, recordCheckpoint, restartAcceptor } from './acceptor.ts';
import { type Ballot, FIRST_VIEW, higherOf, isSame } from './ballot.ts';
import { type CatchUp, initCatchUp } from './catchUp.ts';
import { boundedSum, type Constants, replicaIndex } from './configuration.ts';
import { type Election, initElection, nextView, observeView } from './election.ts';
import {
  type ExecutedState,
  type Executor,
  initExecutor,
  restartExecutor,
  stableCheckpoint,
} from './executor.ts';
import { initLearner, type Learner } from './learner.ts';
import { initialConfigurations, mayCatchUpFrom, toMembers } from './membership.ts';
import type { Message } from './messages.ts';
import { initProposer, type Proposer, restartProposer, stepDown } from './proposerState.ts';
import { initReads, type Reads } from './reads.ts';
import { fromReplica } from './receiving.ts';
import { initRetry, type Retry } from './retry.ts';
import type { RoleReceiver } from './role.ts';

export interface Replica {
  readonly constants: Constants;
  /** When the next heartbeat is due, by this replica's clock. */
  readonly nextHeartbeat: number;
  readonly retry: Retry;
  readonly proposer: Proposer;
  readonly election: Election;
  readonly acceptor: Acceptor;
  readonly learner: Learner;
  readonly executor: Executor;
  readonly reads: Reads;
  readonly catchUp: CatchUp;
  /** The state that is being written as the next checkpoint: see `backgroundWrites.ts`. */
  readonly pendingCheckpoint: ExecutedState | undefined;
  /** For each client, the last request that this replica has forwarded and not executed: see `forwarding.ts`. */
  readonly forwarded: ReadonlyMap<EndPoint, number>;
}

export const initReplica = (constants: Constants, application: Application): Replica => ({
  constants,
  nextHeartbeat: 0,
  retry: initRetry(),
  proposer: initProposer(constants),
  election: initElection(constants),
  acceptor: initAcceptor(constants),
  learner: initLearner(),
  executor: initExecutor(application, constants.parameters, initialConfigurations(constants)),
  reads: initReads(),
  catchUp: initCatchUp(),
  pendingCheckpoint: undefined,
  forwarded: new Map(),
});

/**
 * The state after a crash and a restart. What survives is the acceptor's promise and votes, the highest ballot that
 * this replica has begun, and the latest checkpoint. Everything else can be learned again.
 */
export function restartReplica(r: Replica): Replica {
  const { constants } = r;
  const executor = restartExecutor(r.executor);
  return {
    constants,
    nextHeartbeat: 0,
    retry: initRetry(),
    proposer: restartProposer(r.proposer, constants),
    election: initElection(constants, viewAfterRestart({ ...r, executor })),
    acceptor: restartAcceptor(r.acceptor),
    learner: initLearner(),
    executor,
    reads: initReads(),
    catchUp: initCatchUp(),
    pendingCheckpoint: undefined,
    forwarded: new Map(),
  };
}

/**
 * The latest view that a restarted replica knows. If this replica led it, the next one begins, because a replica must
 * not begin a ballot twice. The others follow.
 */
function viewAfterRestart(r: Replica): Ballot {
  const { constants, acceptor, proposer } = r;
  const attempted = proposer.maxBallotSent1a;
  const view = higherOf(FIRST_VIEW, higherOf(acceptor.maxBallot, attempted));
  const mustAdvance = isSame(view, attempted) && view.seqno < constants.parameters.maxInteger;
  return mustAdvance ? nextView(r, view) : view;
}

/**
 * Whether the checkpoint has advanced by a quarter of the window since the last heartbeat. Leaders can propose
 * further operations only when they know of it.
 */
const needsEarlyHeartbeat = ({
  constants: { index, parameters },
  acceptor,
  executor,
}: Replica): boolean =>
  !parameters.compatible
  && stableCheckpoint(executor) - (acceptor.lastCheckpointed[index] ?? 0)
    >= Math.max(1, parameters.maxLogLength / 4);

/** Sends a heartbeat to all replicas, itself included: periodically, and when the checkpoint has advanced. */
export const sendHeartbeat: LocalAction<Replica, Message> = {
  name: 'sendHeartbeat',
  takes: 'nothing',
  readsClock: true,
  guard: (r, { now }) =>
    clause(
      'a heartbeat is due, or the checkpoint has advanced',
      now >= r.nextHeartbeat || needsEarlyHeartbeat(r),
    ),
  step: (r, { now }) => {
    const { constants, election, acceptor } = r;
    const { parameters, index } = constants;
    const checkpoint = stableCheckpoint(r.executor);
    return {
      state: {
        ...r,
        nextHeartbeat: boundedSum(now, parameters.heartbeatPeriod, parameters),
        acceptor: parameters.compatible ? acceptor : recordCheckpoint(acceptor, index, checkpoint),
      },
      sends: toMembers(r, {
        type: 'heartbeat',
        view: election.view,
        suspicious: election.suspectors.has(index),
        checkpoint,
      }),
    };
  },
};

/** Records the sender's checkpoint and suspicion, and follows it into a later view. */
export const onHeartbeat: RoleReceiver<Replica> = fromReplica('heartbeat', {
  name: 'onHeartbeat',
  isTaken: mayCatchUpFrom,
  readsClock: true,
  guard: () => undefined,
  step: (r, { view, suspicious, checkpoint }, src, now) => {
    const { constants } = r;
    const from = replicaIndex(constants, src);
    const election = observeView(r.election, constants, from, view, suspicious, now);
    const acceptor = recordCheckpoint(r.acceptor, from, checkpoint);
    if (election === r.election && acceptor === r.acceptor) return { state: r, sends: [] };
    const proposer = isSame(election.view, r.election.view) ? r.proposer : stepDown(r.proposer);
    return { state: { ...r, election, proposer, acceptor }, sends: [] };
  },
});
