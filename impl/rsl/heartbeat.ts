/**
 * # Heartbeats
 *
 * With them replicas tell each other their view, whether they suspect its leader, and how far they have come. One is due
 * every heartbeat period, and early if a replica has come much further. When it has nothing new to tell and nothing
 * waits, a replica is late on purpose: so a service at rest needs little processor time.
 */
import type { Io } from '../framework/io.ts';
import { boundedSum } from './constants.ts';
import type { Election } from './election.ts';
import { type Ballot, marshal } from './messages.ts';
import { mayTellChosen, type Proposing } from './proposer.ts';
import { advertised, isNews } from './wholeState.ts';

/** How many periods pass between two heartbeats at rest: fewer than it takes others to think it silent. */
export const PERIODS_AT_REST = 4;

/** What is seen of a replica when it sends a heartbeat. */
export interface Beating extends Proposing {
  readonly election: Election;
  /** From when on one is due, by this replica's clock. */
  nextHeartbeat: number;
  /** What the latest one has told of the election. */
  told: { readonly view: Ballot; readonly suspicious: boolean } | undefined;
}

/** How far it has told that it has come. */
const toldProgress = ({ acceptor, constants }: Beating): number =>
  acceptor.lastCheckpointed[constants.index] ?? 0;

/** Whether it has come so much further that others should know at once. */
export const hasNews = (r: Beating): boolean =>
  isNews(advertised(r) - toldProgress(r), r) && !r.constants.parameters.compatible;

/** When to send the next one, unless there is news. */
export function heartbeatTime(r: Beating): number {
  const { heartbeatPeriod } = r.constants.parameters;
  return isAtRest(r) ? r.nextHeartbeat + (PERIODS_AT_REST - 1) * heartbeatPeriod : r.nextHeartbeat;
}

function isAtRest(r: Beating): boolean {
  const { constants, election, executor, told } = r;
  return (
    executor.operationsComplete === toldProgress(r)
    && told?.view === election.view
    && told.suspicious === election.suspectors.has(constants.index)
    && election.waiting.isEmpty
    && !mayTellChosen(r)
    && !constants.parameters.compatible
  );
}

/** Tells all members, itself included. */
export function sendHeartbeat(r: Beating, io: Io, now = io.readClock()): string {
  const { constants, election, executor, acceptor, journal } = r;
  const { parameters, index } = constants;
  const checkpoint = advertised(r);
  if (journal !== undefined) journal.hasToldLess = checkpoint < executor.operationsComplete;
  const { view } = election;
  const suspicious = election.suspectors.has(index);
  r.nextHeartbeat = boundedSum(now, parameters.heartbeatPeriod, parameters);
  r.told = { view, suspicious };
  if (!parameters.compatible) acceptor.noteCheckpoint(index, checkpoint);
  r.broadcast(io, marshal({ type: 'heartbeat', view, suspicious, checkpoint }));
  return 'sendHeartbeat';
}
