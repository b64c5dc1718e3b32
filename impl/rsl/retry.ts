/**
 * # Retries
 *
 * A replica with outstanding work that sees no progress for a retry period resends its messages, or requests what it
 * has missed: first votes, then another replica's state. After a restart it requests the state at once, if it has missed
 * so much that the others no longer keep the votes.
 *
 * The protocol allows a retry at any time from `time` on. The implementation backs off exponentially. It waits while
 * data is in transit, and longer the more bytes must be stored and the longer votes take.
 * The back-off is reset when a link works again. With nothing outstanding, the timer is off.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { FlowControl, Io } from '../framework/io.ts';
import type { Acceptor } from './acceptor.ts';
import { isSame, NO_BALLOT } from './ballot.ts';
import { boundedSum, type Constants, isSignificantProgress } from './constants.ts';
import type { Learner } from './learner.ts';
import type { Links } from './links.ts';
import { type Ballot, marshal } from './messages.ts';
import type { Proposer } from './proposer.ts';
import type { RoleContext } from './roleContext.ts';
import { STORED_BYTES_PER_MS, type Transfers } from './transfers.ts';

/** Caps the back-off at 31 retry periods, in addition to the regular one. */
export const MAX_DOUBLINGS = 5;
/** A replica is considered down after this many periods without a heartbeat. */
export const MAX_MISSED_HEARTBEATS = 5;
/** Minimum number of retry periods between two snapshot requests. */
export const PERIODS_BETWEEN_STATES = 10;
/** For this many retries, a snapshot request prefers replicas of a lower version, and the last snapshot's sender. */
const SUPPLIER_TRIES = 4;

export class Retry {
  /** The earliest time of the next progress check. */
  time = 0;
  /** The view and the next operation to execute when progress was last noted. A change of either is progress. */
  view: Ballot = NO_BALLOT;
  operation = 0;
  /** Retries since the last progress. */
  tries = 0;
  /** The back-off exponent: retries since the last progress, or since a link was restored. */
  failedTries = 0;
  readonly #livenessTimeout: number;
  /** By replica, until when its latest heartbeat counts as recent. */
  readonly #aliveUntil: number[];
  readonly #minStateInterval: number;
  /** The number of snapshot requests. It is never reset, so that every source gets its turn. */
  #stateRequests = 0;
  #stateRequestedAt = Number.NEGATIVE_INFINITY;
  #stateBytes = 0;
  /** True if a snapshot has arrived and will be received once it is on disk. */
  isSnapshotPending = false;
  /** True from a restart until the replica has caught up, or has requested what it lacks. */
  hasRestarted = false;
  /** True if nothing was outstanding at the last check. */
  isIdle = false;
  /** The earliest time for a retry: one retry period after work became outstanding. */
  notBefore = 0;

  constructor({ replicas, parameters }: Constants) {
    this.#minStateInterval = PERIODS_BETWEEN_STATES * parameters.retryPeriod;
    this.#livenessTimeout = MAX_MISSED_HEARTBEATS * parameters.heartbeatPeriod;
    this.#aliveUntil = replicas.map(() => Number.NEGATIVE_INFINITY);
  }

  /** `intervalMs` is the longest interval between the sender's heartbeats, if it reports one. */
  onHeartbeat(from: number, now: number, intervalMs = 0): void {
    if (!this.isAlive(from, now)) this.failedTries = 0;
    this.#aliveUntil[from] = now + Math.max(this.#livenessTimeout, 2 * intervalMs);
  }

  /** True if the replica has sent a heartbeat recently. Unlike a link's timeout, this one runs during a pause. */
  isAlive(index: number, now: number): boolean {
    return now <= (this.#aliveUntil[index] ?? now);
  }

  /** Picks the replica to request a snapshot from: round-robin, with the leader last because it is the busiest. */
  nextStateSource(
    now: number,
    others: readonly EndPoint[],
    leader: EndPoint | undefined,
  ): EndPoint | undefined {
    this.#stateRequestedAt = now;
    this.hasRestarted = false;
    const isLeader = (replica: EndPoint): boolean => replica === leader;
    const rotation = [...others.filter((other) => !isLeader(other)), ...others.filter(isLeader)];
    return rotation[this.#stateRequests++ % rotation.length];
  }

  /** Records a snapshot's size, as an estimate for the next one. */
  onStateReceived(bytes: number): void {
    this.#stateBytes = bytes;
    this.isSnapshotPending = false;
  }

  /** The last request did not cost a snapshot, so the next one need not wait. */
  onDecisionsReceived(): void {
    this.#stateRequestedAt = Number.NEGATIVE_INFINITY;
  }

  get nextStateRequestAt(): number {
    // Each retry sets `time` to the future. If it is before the last request, the clock was set back: do not wait.
    if (this.#stateRequestedAt > this.time) return this.time;
    const storingMs = this.#stateBytes / STORED_BYTES_PER_MS;
    return this.#stateRequestedAt + Math.max(this.#minStateInterval, storingMs);
  }
}

/** The part of a replica that retries use. They read all roles and change none. */
interface RetryContext extends RoleContext {
  readonly retry: Retry;
  readonly proposer: Proposer;
  readonly election: { readonly view: Ballot };
  readonly acceptor: Acceptor;
  readonly learner: Learner;
  readonly links: Links;
  readonly transfers: Transfers;
  readonly catchUp: { readonly supplier: number | undefined; notBefore: number; awaited: number };
  readonly flow: FlowControl;
}

/**
 * True if the replica knows of an operation that it has not executed, or is waiting for promises. A removed replica
 * need not make progress.
 */
export function isWaiting(r: RetryContext): boolean {
  const { proposer, acceptor, learner, executor, membership, constants } = r;
  const { operationsComplete: next } = executor;
  if (membership.isRemoved(constants.index)) return false;
  return (
    proposer.phase === 1
    || proposer.proposed.size > 0
    || learner.tallies.size > 0
    || learner.chosen.before > next
    || acceptor.hasVotedFrom(next)
    || acceptor.lastCheckpointed.some((checkpoint) => checkpoint > next)
  );
}

/** True if the replica is waiting and has made no progress since the last check. */
function isStuck(r: RetryContext): boolean {
  const { retry: state, election, executor } = r;
  const { operationsComplete: operation } = executor;
  const hasProgressed = state.operation !== operation || !isSame(state.view, election.view);
  return !hasProgressed && isWaiting(r);
}

/** Every second retry requests a snapshot, if there is another replica. */
const isStateRequestTurn = (r: RetryContext): boolean =>
  r.retry.tries % 2 === 1 && (r.membership.others.length > 0 || newcomersAhead(r).length > 0);

const isAhead = ({ acceptor, executor }: RetryContext, replica: number): boolean =>
  (acceptor.lastCheckpointed[replica] ?? 0) > executor.operationsComplete;

const newcomersAhead = (r: RetryContext): readonly EndPoint[] =>
  [...r.membership.newcomers].filter(([, index]) => isAhead(r, index)).map(([replica]) => replica);

/** True if the next retry repeats the 1a. A leader that lags also catches up, because its voters may have been replaced. */
function isPromiseRequestTurn(r: RetryContext): boolean {
  if (r.proposer.phase !== 1) return false;
  const lags = r.acceptor.lastCheckpointed.some((_, replica) => isAhead(r, replica));
  return !(r.membership.mayChange && lags && isStateRequestTurn(r));
}

/** True if a restarted replica lags so far that the others have truncated the votes for its next operation. */
const isLeftBehind = (r: RetryContext): boolean =>
  r.retry.hasRestarted
  && isSignificantProgress(r.acceptor.quorumCheckpoint - r.executor.operationsComplete, r)
  && r.membership.others.length > 0
  && r.membership.newcomers.size === 0
  && !r.membership.isRemoved(r.constants.index);

/** The time of the next progress check or retry. */
export function retryTime(r: RetryContext): number {
  const { retry: state, constants, flow } = r;
  if (isLeftBehind(r)) return Number.NEGATIVE_INFINITY;
  if (state.isIdle) return isWaiting(r) ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY;
  if (!isStuck(r)) return Math.max(state.time, state.notBefore);
  // The missing data is already arriving.
  if (flow.isReceivingLong || state.isSnapshotPending) return Number.POSITIVE_INFINITY;
  const periods = 2 ** Math.min(state.failedTries, MAX_DOUBLINGS) - 1;
  const { retryPeriod } = constants.parameters;
  const earliest = Math.max(state.time, state.notBefore, dataArrivedAt(r) + retryPeriod);
  const time = earliest + periods * retryPeriod + r.links.voteAllowanceMs;
  if (isPromiseRequestTurn(r)) return time + r.acceptor.voteBytes / STORED_BYTES_PER_MS;
  if (isStateRequestTurn(r)) return Math.max(time, state.nextStateRequestAt);
  return time + outstandingBytes(r) / STORED_BYTES_PER_MS;
}

/**
 * The last time at which data that the replica may need was in transit. Retries wait for such data, and leave a lost
 * proposal to `catchUp.ts`. A leader that sends no link reports cannot supply decisions, so a loss then yields −∞.
 */
function dataArrivedAt({
  transfers,
  links,
  acceptor,
  executor,
  election,
  constants,
}: RetryContext) {
  const { proposer: leader } = election.view;
  const cannotFetch = leader !== constants.index && links.linksOf(leader) === undefined;
  const isLost = cannotFetch && acceptor.hasGapAt(executor.operationsComplete);
  return isLost ? Number.NEGATIVE_INFINITY : transfers.blockedAt;
}

/** Total size of the batches that the replica has proposed or seen, but not executed. */
function outstandingBytes({ proposer, learner, acceptor, executor }: RetryContext): number {
  let bytes = 0;
  for (const batch of proposer.proposed.values()) bytes += batch.bytes.length;
  if (bytes > 0) return bytes;
  for (const { batch } of learner.tallies.values()) bytes += batch.bytes.length;
  if (bytes > 0 || !acceptor.hasVotedFrom(executor.operationsComplete)) return bytes;
  for (const [operation, { batch }] of acceptor.votes) {
    if (operation >= executor.operationsComplete) bytes += batch.bytes.length;
  }
  return bytes;
}

/** Checks for progress, and retries if the replica is stuck. */
export function retry(r: RetryContext, io: Io, now: number): string {
  const { retry: state, election, executor, constants, proposer } = r;
  const { parameters } = constants;
  if (isLeftBehind(r)) {
    requestSnapshot(r, io, now);
    // The protocol allows this request at any time, because it does not count as a retry.
    return 'requestDecisions';
  }
  if (state.isIdle) {
    state.isIdle = false;
    state.notBefore = boundedSum(now, parameters.retryPeriod, parameters);
    return 'idle';
  }
  const wasStuck = isStuck(r);
  state.time = boundedSum(now, parameters.retryPeriod, parameters);
  const { operationsComplete: operation } = executor;
  if (!wasStuck) {
    state.view = election.view;
    state.operation = operation;
    state.tries = 0;
    state.failedTries = 0;
    state.isIdle = !isWaiting(r);
    return 'noteProgress';
  }
  const wantsPromises = isPromiseRequestTurn(r);
  const wantsState = isStateRequestTurn(r);
  state.tries++;
  state.failedTries++;
  if (wantsPromises) {
    r.broadcast(io, marshal({ type: '1a', ballot: proposer.maxBallotSent1a }));
    return 'repeat1a';
  }
  if (wantsState) return requestSnapshot(r, io, now);
  if (proposer.proposed.size > 0) return repeat2a(r, io);
  r.broadcast(io, marshal({ type: 'voteRequest', operation }));
  return 'requestVotes';
}

function repeat2a(r: RetryContext, io: Io): string {
  const { maxBallotSent1a: ballot, proposed } = r.proposer;
  for (const [operation, batch] of proposed) {
    r.broadcast(io, marshal({ type: '2a', ballot, operation, batch }));
  }
  return 'repeat2a';
}

/** When a replica that is ahead should have begun to answer a request for its state. */
export const answerDeadline = (
  { constants, links }: Pick<RetryContext, 'constants' | 'links'>,
  now: number,
): number => now + PERIODS_BETWEEN_STATES * constants.parameters.retryPeriod + links.roundTripMs;

/**
 * Prefers, in this order: replicas with a lower `requestsVersion`, the last snapshot's sender (which can continue with
 * decisions), replicas that are ahead, and those that are alive.
 */
function requestSnapshot(r: RetryContext, io: Io, now: number): string {
  const { retry: state, election, executor, membership, links } = r;
  const leader = membership.replicas[election.view.proposer];
  const { indices, newcomers } = membership;
  const others = [...membership.others, ...newcomersAhead(r)];
  const indexOf = (other: EndPoint): number => newcomers.get(other) ?? indices.get(other) ?? -1;
  const linked = others.filter((other) => links.works(indexOf(other)));
  const reachable = linked.filter((other) => state.isAlive(indexOf(other), now));
  const ahead = reachable.filter((other) => isAhead(r, indexOf(other)));
  const supplier = ahead.filter(
    (other) => indexOf(other) === r.catchUp.supplier && state.tries <= SUPPLIER_TRIES,
  );
  // During a rollout, adopting a snapshot of the new version would make a rollback of this server impossible.
  const versionOf = (replica: EndPoint): number => r.policy?.versionOf?.(replica) ?? 1;
  const isEarlier = (other: EndPoint): boolean =>
    versionOf(other) < versionOf(r.constants.me) && state.tries <= SUPPLIER_TRIES;
  // A replica may have executed more than its last checkpoint shows, and its first heartbeat may be still to come.
  const earlier =
    [ahead, reachable, linked].find((all) => all.some(isEarlier))?.filter(isEarlier) ?? [];
  const candidates =
    [earlier, supplier, ahead, reachable].find(({ length }) => length > 0) ?? others;
  const source = state.nextStateSource(now, candidates, leader);
  const operation = executor.operationsComplete + 1;
  const msg = marshal({ type: 'appStateRequest', ballot: election.view, operation });
  if (source === undefined) return 'requestSnapshot';
  io.send(source, msg);
  // A request for decisions could go to another replica meanwhile, whose snapshot would replace this one.
  if (isAhead(r, indexOf(source)) && state.isAlive(indexOf(source), now)) {
    r.catchUp.awaited = indexOf(source);
    r.catchUp.notBefore = answerDeadline(r, now);
  }
  return 'requestSnapshot';
}
