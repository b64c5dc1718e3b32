/**
 * # State transfer
 *
 * A replica may have missed more operations than the others keep: see `catchUp.ts`. Then it has fallen too
 * far behind, and copies a snapshot of another replica's state instead. It requests one from a single replica at a
 * time, because a snapshot may be large: see `retry.ts`.
 *
 * The snapshot includes the reply cache. Without it, the replica would not know which requests to skip, and its state
 * would diverge. If members may change, the snapshot also lists them; this is how a new replica learns the members.
 *
 * ## Departures from IronFleet
 *
 * Follows `Protocol/RSL/Executor.i.dfy`, where the state has no reply cache and replicas are fixed. With `compatible`,
 * as there, a replica that is behind a new leader broadcasts its request, and keeps its own, older cache.
 */
import { clause } from '../../spec/framework/verdict.ts';
import { type Ballot, isBelow } from './ballot.ts';
import { afterSupplyingState, initCatchUp } from './catchUp.ts';
import { removeSettled } from './election.ts';
import type { Executor } from './executor.ts';
import { forgetBefore } from './learner.ts';
import { mayCatchUpFrom, toMembers } from './membership.ts';
import { type Batch, type Operation, send } from './messages.ts';
import { forgetProposed, forgetRequested, type Proposer } from './proposerState.ts';
import { fromReplica } from './receiving.ts';
import type { Replica } from './replica.ts';
import type { RoleReceiver } from './role.ts';

/**
 * Only for compatible replicas: a new leader starts after the operations executed here, so this replica requests a
 * snapshot from all others.
 */
export const requestState: RoleReceiver<Replica> = fromReplica('startingPhase2', {
  name: 'requestState',
  guard: ({ constants, executor }, { logTruncationPoint }) =>
    clause('the mode is compatible', constants.parameters.compatible)
    ?? clause(
      'the leader starts after the operations executed here',
      logTruncationPoint > executor.operationsComplete,
    ),
  step: (r, { ballot, logTruncationPoint: operation }) => ({
    state: r,
    sends: toMembers(r, { type: 'appStateRequest', ballot, operation }),
  }),
});

/** Sends a snapshot to a replica that requests one. */
export const supplyState: RoleReceiver<Replica> = fromReplica('appStateRequest', {
  name: 'supplyState',
  guard: ({ executor: e }, { ballot, operation }) =>
    clause(
      'the state reflects no ballot above the requested one',
      !isBelow(ballot, e.maxBallotReflected),
    )
    ?? clause(
      'this replica has executed as many operations as requested',
      e.operationsComplete >= operation,
    ),
  step: (r, _, src) => {
    const { app, operationsComplete, maxBallotReflected, replyCache, configurations } = r.executor;
    const { forgotten } = r.executor;
    const supply = send(r.constants, src, {
      type: 'appStateSupply',
      ballot: maxBallotReflected,
      operation: operationsComplete,
      app,
      replyCache: r.constants.parameters.compatible ? undefined : [...replyCache],
      ...(forgotten !== 0 && { forgotten }),
      ...(configurations && { configurations }),
    });
    return { state: { ...r, catchUp: afterSupplyingState(r) }, sends: [supply] };
  },
});

/**
 * The requests that this leader has proposed for operations that a snapshot skips. It must forget that it has queued
 * them, and cannot find them all in the snapshot's reply cache, which may have evicted their clients. Returns none if
 * the snapshot reflects a higher ballot: other batches may have been chosen, and this leader is replaced anyway.
 */
const skippedRequests = (p: Proposer, reflected: Ballot, before: Operation): Batch =>
  isBelow(p.maxBallotSent1a, reflected)
    ? []
    : [...p.proposed].filter(([operation]) => operation < before).flatMap(([, batch]) => batch);

/**
 * Adopts the state of a replica that is ahead. Requests that its reply cache shows as executed are no longer pending.
 */
export const adoptState: RoleReceiver<Replica> = fromReplica('appStateSupply', {
  name: 'adoptState',
  isTaken: mayCatchUpFrom,
  guard: ({ constants, executor }, { operation, replyCache, configurations }) =>
    clause('the state is ahead of this replica', operation > executor.operationsComplete)
    ?? clause(
      'the state includes the reply cache, or the mode is compatible',
      constants.parameters.compatible || replyCache !== undefined,
    )
    ?? clause(
      'the state says who the members are, if these may change',
      executor.configurations === undefined || configurations !== undefined,
    ),
  step: (r, { ballot, operation, app, replyCache, forgotten = 0, configurations }) => {
    const { compatible } = r.constants.parameters;
    const adopted =
      compatible || replyCache === undefined ? r.executor.replyCache : new Map(replyCache);
    const executor: Executor = {
      app,
      operationsComplete: operation,
      maxBallotReflected: ballot,
      replyCache: adopted,
      forgotten,
      ...(r.executor.configurations && configurations && { configurations }),
      decided: undefined,
      checkpoint: r.executor.checkpoint,
    };
    const settled = [...adopted].map(([client, { seqno }]) => ({ client, seqno }));
    const skipped = skippedRequests(r.proposer, ballot, operation);
    const proposer = forgetRequested(r.proposer, r.constants, [...settled, ...skipped]);
    return {
      state: {
        ...r,
        executor,
        catchUp: initCatchUp(),
        forwarded: new Map(),
        learner: forgetBefore(r.learner, operation),
        election: compatible ? r.election : removeSettled(r.election, adopted),
        proposer: forgetProposed(proposer, operation),
      },
      sends: [],
    };
  },
});
