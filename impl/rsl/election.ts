/**
 * # The election
 *
 * Finds a leader. A request that has waited since before this epoch when it ends makes the
 * leader suspect; a quorum that suspects the leader moves on to the next view. Where members may change,
 * so do all when the leader is removed, and a leader begins a ballot of its own for new ones. A replica
 * that suspects the leader passes on what waits, for clients that do not reach all replicas.
 *
 * Follows Impl/RSL/ElectionModel.i.dfy of IronFleet.
 */
import type { FlowControl, Io } from '../framework/io.ts';
import { FIRST_VIEW, isBelow, isSame } from './ballot.ts';
import type { Batch, Request } from './batch.ts';
import { boundedSum, type Constants } from './constants.ts';
import { type Ballot, type CachedReply, marshal } from './messages.ts';
import { havePromised, type Proposer } from './proposer.ts';
import type { ReplicaState, Requests } from './replicaState.ts';
import { BYTES_PER_MILLISECOND } from './retry.ts';
import type { Knowing } from './role.ts';
import type { BackPressure } from './waiting.ts';
import { Waiting } from './waiting.ts';

export class Election {
  view: Ballot = FIRST_VIEW;
  readonly suspectors = new Set<number>();
  epochEnd = 0;
  epochLength: number;
  readonly waiting: Waiting;
  readonly #constants: Constants;

  constructor(constants: Constants, backPressure: BackPressure) {
    this.#constants = constants;
    this.epochLength = constants.parameters.baselineViewTimeout;
    this.waiting = new Waiting(constants.parameters.maxInteger, backPressure);
  }

  get receivedEarlier(): Requests {
    return this.waiting.earlier;
  }

  get receivedThisEpoch(): Requests {
    return this.waiting.new;
  }

  /** What a batch has executed waits no longer. */
  noteExecuted({ requests }: Batch): void {
    for (const { client, seqno } of requests) this.waiting.settle(client, seqno);
  }

  /** Nor does what others have executed. */
  noteSettled(cache: ReplicaState['executor']['replyCache']): void {
    this.waiting.forEachClient((client) => {
      const latest: CachedReply | undefined = cache.get(client);
      if (latest !== undefined) this.waiting.settle(client, latest.seqno);
    });
  }

  /** A new view begins, and with it an epoch that is twice as long as the last. */
  enterView(view: Ballot, now: number): void {
    const { parameters } = this.#constants;
    this.view = view;
    this.suspectors.clear();
    this.epochLength = boundedSum(this.epochLength, this.epochLength, parameters);
    this.epochEnd = boundedSum(now, this.epochLength, parameters);
    this.waiting.startEpoch();
  }

  /** Another replica's view: perhaps the same, perhaps a later one. Says whether it is entered. */
  hearView(from: number, view: Ballot, suspicious: boolean, now: number): boolean {
    const isLater = isBelow(this.view, view);
    if (isLater) this.enterView(view, now);
    if (suspicious && isSame(view, this.view)) this.suspectors.add(from);
    return isLater;
  }

  /** The epoch is over; `isWell` says whether the leader makes progress. */
  endEpoch(isWell: boolean, now: number): void {
    const { index, parameters } = this.#constants;
    if (isWell) this.epochLength = parameters.baselineViewTimeout;
    else this.suspectors.add(index);
    this.epochEnd = boundedSum(now, this.epochLength, parameters);
    this.waiting.startEpoch();
  }
}

/** What the election's actions see of a replica. */
export interface Electing extends Knowing {
  readonly election: Election;
  readonly proposer: Proposer;
  readonly acceptor: { readonly lastCheckpointed: readonly number[]; readonly voteBytes: number };
}

/**
 * When to end the epoch, by the replica's clock. The protocol lets it go on for longer: a new leader proposes the whole
 * log again, and others must not replace it while that is under way.
 */
export const epochTime = ({ election, acceptor, constants }: Electing): number =>
  constants.parameters.compatible
    ? election.epochEnd
    : election.epochEnd + Math.floor(acceptor.voteBytes / BYTES_PER_MILLISECOND);

/** The epoch is over: the leader does well if nothing old is waiting. */
export function endEpoch(r: Electing, io: Io, now: number): string {
  const { election } = r;
  const isWell = election.waiting.earlierCount === 0;
  if (!r.constants.parameters.compatible) passOn(r, io);
  election.endEpoch(isWell, now);
  return isWell ? 'startEpoch' : 'suspect';
}

/**
 * If a request has waited too long, the leader is sent all that wait, and the others the oldest, so that they
 * suspect the leader, too. Where members may change, the leader is sent them at once. A replica that is
 * ahead is sent none: it may have executed some already.
 */
function passOn(r: Electing, io: Io): void {
  const { constants, election, membership, acceptor, executor } = r;
  const { operationsComplete } = executor;
  const { earlier, earlierCount, new: latest } = election.waiting;
  const all = [...earlier, ...latest];
  if (earlierCount === 0 && !membership.mayChange) return;
  const old = earlierCount > 0 ? all.slice(0, 1) : [];
  const leader = membership.replicas[election.view.proposer];
  const messages = new Map<Request, Uint8Array>();
  const messageOf = (request: Request): Uint8Array => {
    const message = messages.get(request) ?? marshal({ type: 'passedRequest', request });
    messages.set(request, message);
    return message;
  };
  for (const replica of membership.spokenTo) {
    const checkpoint = acceptor.lastCheckpointed[membership.places.get(replica) ?? 0] ?? 0;
    if (replica === constants.me || checkpoint > operationsComplete) continue;
    for (const request of replica === leader ? all : old) {
      io.send(replica, messageOf(request));
    }
  }
}

/** What is seen of a replica in the steps that only save time. */
interface Hastening extends Electing {
  readonly flow: Pick<FlowControl, 'isGone'>;
  nextHeartbeat: number;
}

/** The others are told at once. */
function hastenHeartbeat(r: Hastening, now: number): void {
  r.nextHeartbeat = boundedSum(now, 0, r.constants.parameters);
}

/** Whether the leader's process has ended, and this replica does not suspect it yet. */
export function maySuspectEarly(r: Hastening): boolean {
  const { index, parameters } = r.constants;
  const { suspectors, view } = r.election;
  if (suspectors.has(index) || parameters.compatible) return false;
  const leader = r.membership.replicas[view.proposer];
  return leader !== undefined && r.flow.isGone?.(leader) === true;
}

export function suspectEarly(r: Hastening, io: Io): string {
  r.election.suspectors.add(r.constants.index);
  hastenHeartbeat(r, io.readClock());
  return 'suspectEarly';
}

/** The replica is about to stop: if it leads, it begins the next view for the others. */
export function handOver(r: Hastening, io: Io): string {
  const { index, parameters } = r.constants;
  if (!leads(r) || parameters.compatible || !isFollowed(r)) return 'idle';
  const next = r.membership.nextView(r.election.view);
  if (next.proposer === index) return 'idle';
  const now = io.readClock();
  r.election.enterView(next, now);
  r.proposer.stepDown();
  hastenHeartbeat(r, now);
  return 'handOver';
}

const leads = ({ proposer, election }: Electing): boolean =>
  proposer.phase === 2 && isSame(election.view, proposer.maxBallotSent1a);

const isFollowed = ({ election, constants }: Electing): boolean =>
  election.view.seqno < constants.parameters.maxInteger;

/** Whether there is a next view, and a quorum wants it or the leader is no member any more. */
export const mayChangeView = ({
  election: { view, suspectors },
  executor,
  membership,
  constants,
}: Electing): boolean =>
  (membership.isQuorum(executor.operationsComplete, suspectors)
    || membership.isRemoved(view.proposer))
  && view.seqno < constants.parameters.maxInteger;

export function changeView(r: Electing, io: Io): string {
  r.election.enterView(r.membership.nextView(r.election.view), io.readClock());
  r.proposer.stepDown();
  return 'changeView';
}

/**
 * Whether this replica leads, and the next operation is to be decided by other members than those that have
 * promised its ballot, itself among them.
 */
export function mayLeadAnew(r: Electing): boolean {
  const { proposer, membership, constants } = r;
  return (
    membership.mayChange
    && leads(r)
    && !havePromised(r, proposer.nextOperation)
    && membership.of(proposer.nextOperation)?.voters.includes(constants.index) === true
    && isFollowed(r)
  );
}

/** It begins a ballot of its own, and asks these, too. */
export function leadAnew(r: Electing, io: Io): string {
  const { election, constants } = r;
  const view = { seqno: election.view.seqno + 1, proposer: constants.index };
  election.enterView(view, io.readClock());
  r.proposer.stepDown();
  return 'leadAnew';
}
