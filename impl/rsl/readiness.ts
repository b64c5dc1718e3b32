/**
 * # Readiness
 *
 * The replica's part of `/readyz`. A replica is ready if it would answer a request, has caught up, and votes: another
 * one may then be stopped. `updateReadiness` runs with the failure detector (`links.ts`), so it last ran at most an
 * idle heartbeat interval ago.
 */
import { isSame } from './ballot.ts';
import { isLeading } from './election.ts';
import { type FailoverContext, hasLeaderFailed, lagTimeoutMs } from './failover.ts';
import { nextHop } from './forwarding.ts';
import { Lag } from './lag.ts';
import type { Vote } from './messages.ts';

export class Readiness {
  /** True if this replica leads or has a link to the leader, and that leader is working. Heartbeats report it. */
  hasLeader = false;
  /** The executed operations, and the running time at which there was last progress or nothing to do. */
  operation = 0;
  progressAt = 0;
  readonly lag = new Lag();
}

export interface ReadinessContext extends FailoverContext {
  readonly readiness: Readiness;
  readonly executor: FailoverContext['executor'] & { readonly decided?: Vote | undefined };
}

/** True if a neighbour is in the same view and has a working leader. The original does not report that. */
function reportsLeader({ links, election }: FailoverContext, replica: number): boolean {
  const heartbeat = links.heartbeatOf(replica);
  if (heartbeat === undefined || !isSame(heartbeat.view, election.view)) return false;
  return heartbeat.report?.hasLeader ?? !heartbeat.suspicious;
}

function hasWorkingLeader(r: FailoverContext): boolean {
  const { proposer: leader } = r.election.view;
  if (r.election.isOverdue || hasLeaderFailed(r)) return false;
  return leader === r.constants.index ? isLeading(r) : reportsLeader(r, leader);
}

/** Returns why this replica is not ready, or `undefined` if it is. */
export function notReadyReason(r: ReadinessContext): string | undefined {
  const { membership, executor, constants } = r;
  const reason = noAnswerReason(r);
  if (reason !== undefined) return reason;
  const { operationsComplete } = executor;
  if (r.readiness.lag.isBehind) {
    return `This server is catching up: it is at operation ${operationsComplete} of ${latestOperation(r)}`;
  }
  if (r.policy?.mayExecute?.() === false && lacksOperations(r)) {
    return `This server waits for the others, because it needs their result of operation ${operationsComplete}`;
  }
  const voters = membership.configurationAt(operationsComplete)?.voters;
  return voters?.includes(constants.index) === false ? 'This server does not vote' : undefined;
}

/** True if the replica knows of a chosen operation that it has not executed. */
export const lacksOperations = (r: ReadinessContext): boolean =>
  r.executor.decided !== undefined || latestOperation(r) > r.executor.operationsComplete;

const latestOperation = ({ acceptor, executor }: ReadinessContext): number =>
  Math.max(executor.operationsComplete, ...acceptor.lastCheckpointed);

/** Returns why a request to this replica would not be answered now, or `undefined` if it would. */
function noAnswerReason(r: ReadinessContext): string | undefined {
  const { membership, election, links } = r;
  if (!membership.hasJoined) return 'This server has not yet received the state of the service';
  if (election.isOverdue) return 'Requests have waited too long for the leader';
  if (r.readiness.hasLeader) return undefined;
  if (links.works(election.view.proposer)) return 'No leader is elected yet';
  const neighbour = nextHop(r);
  return neighbour !== undefined && reportsLeader(r, neighbour)
    ? undefined
    : 'This server reaches no leader';
}

/** Call after each update of the links. */
export function updateReadiness(r: ReadinessContext): void {
  const { readiness: state, links, executor, election } = r;
  const hasLeader = hasWorkingLeader(r);
  if (hasLeader !== state.hasLeader) links.version++;
  state.hasLeader = hasLeader;
  const answers = noAnswerReason(r) === undefined;
  // Without a leader, the replica does not know how far the service is.
  if (answers)
    state.lag.update(executor.operationsComplete, latestOperation(r), links.now, lagTimeoutMs(r));
  else state.lag.reset();
  const isIdle = election.waiting.isEmpty && answers && !state.lag.isBehind;
  if (isIdle || executor.operationsComplete !== state.operation) state.progressAt = links.now;
  state.operation = executor.operationsComplete;
}
