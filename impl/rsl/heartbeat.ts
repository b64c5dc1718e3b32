/**
 * # Heartbeats
 *
 * A heartbeat announces a replica's view, whether it suspects the leader, its checkpoint and its links. One is due every
 * heartbeat period, and earlier after significant progress or any other change. An idle replica delays its heartbeats,
 * to save CPU time.
 */
import type { Io } from '../framework/io.ts';
import { abandonSilentClients } from './abandonment.ts';
import { boundedSum, isSignificantProgress } from './constants.ts';
import { scheduleHeartbeatNow, updateLags } from './failover.ts';
import { type ForwardingContext, updateForwarding } from './forwarding.ts';
import { IDLE_HEARTBEAT_PERIODS } from './links.ts';
import { type Ballot, marshal } from './messages.ts';
import { mayAnnounceChosen, type ProposerContext } from './proposer.ts';
import { type ReadinessContext, updateReadiness } from './readiness.ts';
import { stableCheckpoint } from './snapshot.ts';
import { STORED_BYTES_PER_MS, updateTransfers } from './transfers.ts';

/** The part of a replica that sends heartbeats. */
export type HeartbeatContext = ProposerContext
  & ForwardingContext
  & ReadinessContext & {
    readonly retry: { hasRestarted: boolean };
    /** What the last heartbeat announced. `links` is the version of the links. */
    told:
      | { readonly view: Ballot; readonly suspicious: boolean; readonly links: number }
      | undefined;
  };

/**
 * Updates the links, and everything that depends on them or on the time. The leader gets extra time to re-propose a long
 * log, and for the flushes that block it while it takes over.
 */
export function updateLinks(r: HeartbeatContext, now: number): void {
  if (r.constants.parameters.compatible) return;
  const { links, acceptor } = r;
  const { proposer: leader } = r.election.view;
  const isEstablished = links.heartbeatOf(leader)?.report?.hasLeader === true;
  const takeoverMs = isEstablished ? 0 : links.voteAllowanceMs;
  updateTransfers(r, now);
  links.update(now, { leader, ms: acceptor.voteBytes / STORED_BYTES_PER_MS + takeoverMs });
  updateLags(r);
  updateForwarding(r);
  abandonSilentClients(r);
  updateReadiness(r);
  r.retry.hasRestarted &&= r.readiness.lag.isBehind;
}

const announcedCheckpoint = ({ acceptor, constants }: HeartbeatContext): number =>
  acceptor.lastCheckpointed[constants.index] ?? 0;

/** True if the checkpoint has advanced enough to be announced immediately. */
export const needsEarlyHeartbeat = (r: HeartbeatContext): boolean =>
  isSignificantProgress(stableCheckpoint(r) - announcedCheckpoint(r), r)
  && !r.constants.parameters.compatible;

/** True if the view, this replica's suspicion or its links have changed since the last heartbeat. */
const hasNews = ({ constants, election, links, told: announced }: HeartbeatContext): boolean =>
  announced !== undefined
  && (announced.view !== election.view
    || announced.suspicious !== election.suspectors.has(constants.index)
    || announced.links !== links.version);

/** The time of the next heartbeat. */
export function heartbeatTime(r: HeartbeatContext): number {
  const { heartbeatPeriod, compatible } = r.constants.parameters;
  if (compatible) return r.nextHeartbeat;
  if (hasNews(r)) return Number.NEGATIVE_INFINITY;
  return isIdle(r)
    ? r.nextHeartbeat + (IDLE_HEARTBEAT_PERIODS - 1) * heartbeatPeriod
    : r.nextHeartbeat;
}

/** A suspicion that others share is repeated without delay, because it may end the view. */
const isIdle = (r: HeartbeatContext): boolean =>
  r.told !== undefined
  && r.executor.operationsComplete === announcedCheckpoint(r)
  && r.election.waiting.isEmpty
  && !(r.told.suspicious && r.election.suspectors.size > 1)
  && !mayAnnounceChosen(r);

export function expediteHeartbeat(r: HeartbeatContext, now: number): string {
  scheduleHeartbeatNow(r, now);
  return 'expediteHeartbeat';
}

/** Sends a heartbeat to all members, including this replica. */
export function sendHeartbeat(r: HeartbeatContext, io: Io, now = io.readClock()): string {
  const { constants, election, executor, acceptor, journal } = r;
  const { parameters, index } = constants;
  const checkpoint = stableCheckpoint(r);
  if (journal !== undefined) {
    journal.announcedStaleCheckpoint = checkpoint < executor.operationsComplete;
    journal.expireSends();
  }
  const { view } = election;
  const suspicious = election.suspectors.has(index);
  r.nextHeartbeat = boundedSum(now, parameters.heartbeatPeriod, parameters);
  r.told = { view, suspicious, links: r.links.version };
  if (!parameters.compatible) acceptor.recordCheckpoint(index, checkpoint);
  const report = parameters.compatible ? undefined : r.links.report(now, r.readiness.hasLeader);
  const bytes = marshal({ type: 'heartbeat', view, suspicious, checkpoint, report });
  for (const replica of r.membership.recipients) io.send(replica, bytes);
  return 'sendHeartbeat';
}
