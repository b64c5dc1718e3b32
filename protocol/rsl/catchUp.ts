/**
 * # Catching up from the log
 *
 * A replica that was down, or has no link to the leader, misses operations. Acceptors drop their votes as soon as a
 * quorum has executed them, and a snapshot may be far larger than what was missed. So each replica keeps a log of the
 * *decisions* that it has executed and some member may still lack. It may answer a request for its state with them.
 *
 * The log is in memory and has a size limit. A replica that is further behind gets a snapshot: see `stateTransfer.ts`.
 * It then needs all that was executed during the transfer, so the sender's limit is higher for a *grace period*.
 *
 * A replica whose next operation is n sends an `appStateRequest` with `operation` n + 1: it wants a state in which n is
 * executed. So the recipient reads `operation - 1` as the first operation that the requester lacks.
 *
 * **Why a decision can be trusted.** Its sender has executed it, so it is chosen, and no other batch is ever chosen for
 * that operation (R24, `refinement/rsl/invariants/executors.ts`).
 *
 * ## Departures from IronFleet
 *
 * In IronFleet, and with `compatible`, a replica catches up only with a snapshot.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import { clause } from '../../spec/framework/verdict.ts';
import { CATCH_UP_COST, SNAPSHOT_GRACE } from '../../spec/rsl/parameters.ts';
import { type Ballot, isBelow } from './ballot.ts';
import {
  acceptsFrom,
  hasJoined,
  isMemberAt,
  type MembershipContext,
  mayCatchUpFrom,
} from './membership.ts';
import { bytesOf, type CastVote, type Operation, send } from './messages.ts';
import { fromReplica } from './receiving.ts';
import type { RoleAction, RoleReceiver } from './role.ts';

/** The chosen batch of an operation, and a ballot that is at least the one in which it was chosen. */
export type Decision = CastVote;

export interface CatchUp {
  /** The latest decisions that this replica has executed, in order. */
  readonly log: readonly Decision[];
  /** Decisions that another replica has sent, and this one has yet to execute, in order. */
  readonly fetched: readonly Decision[];
  /** The rest of the grace period, in bytes of decisions to execute. */
  readonly graceBytes: number;
}

/** The part of a replica that catches up, or helps another one to. */
export interface CatchUpContext extends MembershipContext {
  readonly catchUp: CatchUp;
  readonly acceptor: { readonly lastCheckpointed: readonly Operation[] };
  readonly election: { readonly view: Ballot };
  readonly executor: MembershipContext['executor'] & { readonly maxBallotReflected: Ballot };
}

export const initCatchUp = (): CatchUp => ({ log: [], fetched: [], graceBytes: 0 });

const sizeOf = ({ batch }: Decision): number =>
  bytesOf(batch) + batch.length * CATCH_UP_COST.request + CATCH_UP_COST.decision;

/** How many of these decisions fit into `maxBytes`, from the first on. */
function countWithin(decisions: readonly Decision[], maxBytes: number): number {
  let bytes = 0;
  for (const [count, decision] of decisions.entries()) {
    bytes += sizeOf(decision);
    if (bytes > maxBytes) return count;
  }
  return decisions.length;
}

/** How many of these decisions must be dropped, from the first on, for the others to fit into `maxBytes`. */
function countBeyond(decisions: readonly Decision[], maxBytes: number): number {
  let bytes = 0;
  for (const decision of decisions) bytes += sizeOf(decision);
  for (const [count, decision] of decisions.entries()) {
    if (bytes <= maxBytes) return count;
    bytes -= sizeOf(decision);
  }
  return decisions.length;
}

/** Whether another member may lack this operation. */
const isNeeded = (r: CatchUpContext, operation: Operation): boolean =>
  r.acceptor.lastCheckpointed.some(
    (checkpoint, index) =>
      checkpoint <= operation && index !== r.constants.index && isMemberAt(r, index),
  );

/**
 * Adds an executed decision to the log, and drops the oldest ones that no member needs or that exceed the limit. The
 * first fetched decision, if any, is for the same operation, so it is dropped too.
 */
export function afterExecuting(r: CatchUpContext, decision: Decision): CatchUp {
  const { compatible, maxCatchUpBytes } = r.constants.parameters;
  if (compatible) return r.catchUp;
  const needed = [...r.catchUp.log, decision].filter(({ operation }) => isNeeded(r, operation));
  const graceBytes = Math.max(0, r.catchUp.graceBytes - sizeOf(decision));
  const maxBytes = graceBytes > 0 ? SNAPSHOT_GRACE.limit * maxCatchUpBytes : maxCatchUpBytes;
  return {
    log: needed.slice(countBeyond(needed, maxBytes)),
    fetched: r.catchUp.fetched.slice(1),
    graceBytes,
  };
}

/** Begins the grace period. */
export function afterSupplyingState({ catchUp, constants }: CatchUpContext): CatchUp {
  const { compatible, maxCatchUpBytes } = constants.parameters;
  return compatible
    ? catchUp
    : { ...catchUp, graceBytes: SNAPSHOT_GRACE.duration * maxCatchUpBytes };
}

/** The replica from which to request decisions or a snapshot. */
export interface StateSource {
  readonly ask: EndPoint;
}

/**
 * Requests what this replica lacks from another one, without waiting for a retry period. The request is the same as for
 * a snapshot, and its recipient decides how to answer.
 */
export const requestDecisions: RoleAction<CatchUpContext, StateSource> = {
  name: 'requestDecisions',
  takes: 'nothing',
  readsClock: true,
  optional: true,
  choices: ({ constants }) => constants.replicas.map((source) => ({ ask: source })),
  guard: (r, { choice: { ask: source } }) =>
    clause('the source is another member', source !== r.constants.me && acceptsFrom(r, source)),
  step: (r, { choice: { ask: source } }) => {
    const ballot = r.election.view;
    const operation = r.executor.operationsComplete + 1;
    return {
      state: r,
      sends: [send(r.constants, source, { type: 'appStateRequest', ballot, operation })],
    };
  },
};

/**
 * Answers with decisions instead of a snapshot: at least one, and otherwise a fraction of the log's limit. A replica
 * that has executed nothing may be joining, and needs a snapshot to learn the members.
 */
export const supplyDecisions: RoleReceiver<CatchUpContext> = fromReplica('appStateRequest', {
  name: 'supplyDecisions',
  guard: ({ catchUp, executor }, { ballot, operation }) =>
    clause(
      'the state reflects no ballot above the requested one',
      !isBelow(ballot, executor.maxBallotReflected),
    )
    ?? clause('the requester has executed an operation', operation > 1)
    ?? clause(
      'the log has the next operation of the requester',
      catchUp.log.some((decision) => decision.operation === operation - 1),
    ),
  step: (r, { operation }, src) => {
    const missing = r.catchUp.log.filter((decision) => decision.operation >= operation - 1);
    const maxBytes = r.constants.parameters.maxCatchUpBytes;
    const count = countWithin(missing, Math.floor(maxBytes / CATCH_UP_COST.messagesPerLog));
    const decisions = missing.slice(0, Math.max(1, count));
    return { state: r, sends: [send(r.constants, src, { type: 'decisions', decisions })] };
  },
});

/** Keeps decisions in order to execute them. They replace those fetched before. */
export const receiveDecisions: RoleReceiver<CatchUpContext> = fromReplica('decisions', {
  name: 'receiveDecisions',
  isTaken: mayCatchUpFrom,
  guard: (r, { decisions }) =>
    clause('this replica knows the members', hasJoined(r))
    ?? clause(
      'one of them is for the next operation',
      decisions.some(({ operation }) => operation === r.executor.operationsComplete),
    ),
  step: (r, { decisions }) => {
    const next = decisions.findIndex(
      ({ operation }) => operation === r.executor.operationsComplete,
    );
    const fetched = decisions.slice(next);
    return { state: { ...r, catchUp: { ...r.catchUp, fetched } }, sends: [] };
  },
});
