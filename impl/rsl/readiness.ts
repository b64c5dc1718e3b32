/**
 * # Readiness
 *
 * Whether a request to this replica would be answered, and since when nothing has been. Both are as of the last update
 * of the links, which is at most an idle heartbeat interval ago.
 */
import { isSame } from './ballot.ts';
import { isLeading } from './election.ts';
import { type FailoverContext, hasLeaderFailed } from './failover.ts';
import { nextHop } from './forwarding.ts';

export class Readiness {
  /** True if this replica leads or has a link to the leader, and that leader is working. Heartbeats report it. */
  hasLeader = false;
  /** The executed operations, and the running time at which there was last progress or nothing to do. */
  operation = 0;
  progressAt = 0;
}

export interface ReadinessContext extends FailoverContext {
  readonly readiness: Readiness;
}

/** True if a neighbour is in the same view and has a working leader. Earlier releases do not report that. */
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

/** Returns why a request to this replica would not be answered now, or `undefined` if it would. */
export function notReadyReason(r: ReadinessContext): string | undefined {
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
  const isIdle = election.waiting.isEmpty && notReadyReason(r) === undefined;
  if (isIdle || executor.operationsComplete !== state.operation) state.progressAt = links.now;
  state.operation = executor.operationsComplete;
}
