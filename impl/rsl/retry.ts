/**
 * # Trying again
 *
 * A replica that has something outstanding, and sees nothing move for a retry period, repeats what
 * it has said or asks for what it has missed: first votes, then a whole state.
 *
 * The protocol lets it try at any time from `time` on. It does so later each time in a row, and
 * later the more bytes have to come: what is only slow would be made slower by being sent again. When
 * a replica is heard again that was silent, because it was down for instance, it tries at once. Where
 * nothing is outstanding it does not look again until something is.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { FlowControl, Io } from '../framework/io.ts';
import type { Acceptor } from './acceptor.ts';
import { isSame, NO_BALLOT } from './ballot.ts';
import { boundedSum, type Constants } from './constants.ts';
import type { Election } from './election.ts';
import type { Learner } from './learner.ts';
import { type Ballot, marshal } from './messages.ts';
import type { Proposer } from './proposer.ts';
import type { Knowing } from './role.ts';

/** From this try on the waiting grows no more: 31 retry periods besides the usual one. */
export const MOST_DOUBLINGS = 5;
/** A replica that was not heard for more heartbeat periods than this was silent. */
export const MOST_MISSED_HEARTBEATS = 5;
/** How many retry periods there are at least between a replica's asking for states. */
export const PERIODS_BETWEEN_STATES = 10;
/** What is taken to come through within a millisecond: 10 MB a second. */
export const BYTES_PER_MILLISECOND = 10_000;

export class Retry {
  time = 0;
  view: Ballot = NO_BALLOT;
  operation = 0;
  tries = 0;
  /** How often it has tried since a silent replica was heard again. */
  triesInVain = 0;
  readonly #silence: number;
  /** When each replica was last heard, by its index. */
  readonly #heardAt: number[];
  readonly #leastBetweenStates: number;
  /** How often a state has been asked for since one has come. */
  #asked = 0;
  /** When one was asked for last. */
  #askedAt = Number.NEGATIVE_INFINITY;
  #stateBytes = 0;
  /** Whether a state has come that this replica receives once it is on disk. */
  isStateOnItsWay = false;
  /** Whether nothing was outstanding at the latest look. */
  isAtRest = false;
  /** Not to try before this time, a retry period after something has become outstanding. */
  earliest = 0;

  constructor({ replicas, parameters }: Constants) {
    this.#leastBetweenStates = PERIODS_BETWEEN_STATES * parameters.retryPeriod;
    this.#silence = MOST_MISSED_HEARTBEATS * parameters.heartbeatPeriod;
    this.#heardAt = replicas.map(() => Number.NEGATIVE_INFINITY);
  }

  /** A heartbeat of a replica has come. */
  noteHeard(from: number, now: number): void {
    if (now - (this.#heardAt[from] ?? now) > this.#silence) this.triesInVain = 0;
    this.#heardAt[from] = now;
  }

  /** Whether a replica was heard lately. */
  isAlive(place: number, now: number): boolean {
    return now - (this.#heardAt[place] ?? now) <= this.#silence;
  }

  /** Which of these to ask for a state: one after the other, the leader last, for it has most to do. */
  nextToAsk(
    now: number,
    others: readonly EndPoint[],
    leader: EndPoint | undefined,
  ): EndPoint | undefined {
    this.#askedAt = now;
    const isLeader = (replica: EndPoint): boolean => replica === leader;
    const inTurn = [...others.filter((other) => !isLeader(other)), ...others.filter(isLeader)];
    return inTurn[this.#asked++ % inTurn.length];
  }

  /** A state of so many bytes has come, so the next may have as many. */
  noteState(bytes: number): void {
    this.#stateBytes = bytes;
    this.isStateOnItsWay = false;
    this.#asked = 0;
  }

  /** From when on a state may be asked for. */
  get stateTime(): number {
    // Each try sets `time` beyond itself. If it is not, the clock was set back: then never mind.
    if (this.#askedAt > this.time) return this.time;
    const bytesTake = this.#stateBytes / BYTES_PER_MILLISECOND;
    return this.#askedAt + Math.max(this.#leastBetweenStates, bytesTake);
  }
}

/** What these actions see of a replica: all roles, of which they change none. */
interface Retrying extends Knowing {
  readonly retry: Retry;
  readonly proposer: Proposer;
  readonly election: Election;
  readonly acceptor: Acceptor;
  readonly learner: Learner;
  readonly flow: FlowControl;
}

/**
 * It knows of something that it has not executed yet, or waits for promises. A replica that is removed
 * need not go on.
 */
function isWaiting(r: Retrying): boolean {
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

/** It waits, and nothing has moved since it looked last. */
function isStuck(r: Retrying): boolean {
  const { retry: latest, election, executor } = r;
  const { operationsComplete: operation } = executor;
  const hasMoved = latest.operation !== operation || !isSame(latest.view, election.view);
  return !hasMoved && isWaiting(r);
}

/** It tries one thing and then the other, if there is another replica. */
const isSecondTry = ({ retry: latest, membership }: Retrying): boolean =>
  latest.tries % 2 === 1 && membership.others.length > 0;

/** When to look whether anything has moved, or to try something. */
export function retryTime(r: Retrying): number {
  const { retry: latest, constants, proposer, flow } = r;
  if (latest.isAtRest) return isWaiting(r) ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY;
  if (!isStuck(r)) return Math.max(latest.time, latest.earliest);
  // What it needs is coming.
  if (flow.isReceivingLong || latest.isStateOnItsWay) return Number.POSITIVE_INFINITY;
  const periods = 2 ** Math.min(latest.triesInVain, MOST_DOUBLINGS) - 1;
  const { retryPeriod } = constants.parameters;
  const time = Math.max(latest.time, latest.earliest) + periods * retryPeriod;
  if (proposer.phase === 1) return time + r.acceptor.voteBytes / BYTES_PER_MILLISECOND;
  if (isSecondTry(r)) return Math.max(time, latest.stateTime);
  return time + outstandingBytes(r) / BYTES_PER_MILLISECOND;
}

/** How many bytes the batches have that it has proposed, or knows of, and has not executed. */
function outstandingBytes({ proposer, learner, acceptor, executor }: Retrying): number {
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

/** Looks whether anything has moved, and if not, though something should, tries something. */
export function retry(r: Retrying, io: Io, now: number): string {
  const { retry: latest, election, executor, constants, proposer } = r;
  const { parameters } = constants;
  if (latest.isAtRest) {
    latest.isAtRest = false;
    latest.earliest = boundedSum(now, parameters.retryPeriod, parameters);
    return 'idle';
  }
  const wasStuck = isStuck(r);
  latest.time = boundedSum(now, parameters.retryPeriod, parameters);
  const { operationsComplete: operation } = executor;
  if (!wasStuck) {
    latest.view = election.view;
    latest.operation = operation;
    latest.tries = 0;
    latest.triesInVain = 0;
    latest.isAtRest = !isWaiting(r);
    return 'noteProgress';
  }
  const isSecond = isSecondTry(r);
  latest.tries++;
  latest.triesInVain++;
  if (proposer.phase === 1) {
    r.broadcast(io, marshal({ type: '1a', ballot: proposer.maxBallotSent1a }));
    return 'repeat1a';
  }
  if (isSecond) return askForState(r, io, now);
  if (proposer.proposed.size > 0) return repeat2a(r, io);
  r.broadcast(io, marshal({ type: 'voteRequest', operation }));
  return 'askForVotes';
}

function repeat2a(r: Retrying, io: Io): string {
  const { maxBallotSent1a: ballot, proposed } = r.proposer;
  for (const [operation, batch] of proposed) {
    r.broadcast(io, marshal({ type: '2a', ballot, operation, batch }));
  }
  return 'repeat2a';
}

function askForState(
  { retry: latest, election, executor, membership }: Retrying,
  io: Io,
  now: number,
): string {
  const leader = membership.replicas[election.view.proposer];
  const { others, places } = membership;
  // Of those that a joining replica knows, some may have been removed long ago.
  const alive = others.filter((other) => latest.isAlive(places.get(other) ?? -1, now));
  const answering = membership.hasJoined || alive.length === 0 ? others : alive;
  const ask = latest.nextToAsk(now, answering, leader);
  const operation = executor.operationsComplete + 1;
  const msg = marshal({ type: 'appStateRequest', ballot: election.view, operation });
  if (ask !== undefined) io.send(ask, msg);
  return 'askForState';
}
