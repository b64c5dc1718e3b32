/**
 * # Heartbeats
 *
 * A heartbeat announces a replica's view, whether it suspects the leader, and its checkpoint. One is due every
 * heartbeat period, or earlier after significant progress. An idle replica with nothing new to announce delays its
 * heartbeats, to save CPU time.
 */
import type { Io } from '../framework/io.ts';
import { boundedSum } from './constants.ts';
import type { Election } from './election.ts';
import { type Ballot, marshal } from './messages.ts';
import { mayAnnounceChosen, type ProposerContext } from './proposer.ts';
import { isSignificantProgress, stableCheckpoint } from './snapshot.ts';

/** Periods between heartbeats when idle. Must be low enough that others do not consider the replica down. */
export const IDLE_HEARTBEAT_PERIODS = 4;

/** The part of a replica that sends heartbeats. */
export interface HeartbeatContext extends ProposerContext {
  readonly election: Election;
  /** The local time at which the next heartbeat is due. */
  nextHeartbeat: number;
  /** The election state announced in the last heartbeat. */
  told: { readonly view: Ballot; readonly suspicious: boolean } | undefined;
}

const announcedCheckpoint = ({ acceptor, constants }: HeartbeatContext): number =>
  acceptor.lastCheckpointed[constants.index] ?? 0;

/** True if the checkpoint has advanced enough to be announced immediately. */
export const needsEarlyHeartbeat = (r: HeartbeatContext): boolean =>
  isSignificantProgress(stableCheckpoint(r) - announcedCheckpoint(r), r)
  && !r.constants.parameters.compatible;

/** The time of the next regular heartbeat. */
export function heartbeatTime(r: HeartbeatContext): number {
  const { heartbeatPeriod } = r.constants.parameters;
  return isIdle(r)
    ? r.nextHeartbeat + (IDLE_HEARTBEAT_PERIODS - 1) * heartbeatPeriod
    : r.nextHeartbeat;
}

function isIdle(r: HeartbeatContext): boolean {
  const { constants, election, executor, told: announced } = r;
  return (
    executor.operationsComplete === announcedCheckpoint(r)
    && announced?.view === election.view
    && announced.suspicious === election.suspectors.has(constants.index)
    && election.waiting.isEmpty
    && !mayAnnounceChosen(r)
    && !constants.parameters.compatible
  );
}

/** Sends a heartbeat to all members, including this replica. */
export function sendHeartbeat(r: HeartbeatContext, io: Io, now = io.readClock()): string {
  const { constants, election, executor, acceptor, journal } = r;
  const { parameters, index } = constants;
  const checkpoint = stableCheckpoint(r);
  if (journal !== undefined)
    journal.announcedStaleCheckpoint = checkpoint < executor.operationsComplete;
  const { view } = election;
  const suspicious = election.suspectors.has(index);
  r.nextHeartbeat = boundedSum(now, parameters.heartbeatPeriod, parameters);
  r.told = { view, suspicious };
  if (!parameters.compatible) acceptor.recordCheckpoint(index, checkpoint);
  r.broadcast(io, marshal({ type: 'heartbeat', view, suspicious, checkpoint }));
  return 'sendHeartbeat';
}
