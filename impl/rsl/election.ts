/**
 * # The election
 *
 * Elects a leader. At the end of an epoch, a replica suspects the leader if a request from an earlier epoch is still
 * pending. When a quorum suspects the leader, the replicas move to the next view. With dynamic membership they also
 * move on when the leader is removed, and a leader starts a new ballot for a new configuration. A replica that suspects
 * the leader forwards its pending requests, because a client may not reach all replicas.
 *
 * Follows Impl/RSL/ElectionModel.i.dfy of IronFleet.
 */
import type { FlowControl, Io } from '../framework/io.ts';
import { FIRST_VIEW, isBelow, isSame } from './ballot.ts';
import type { Batch, Request } from './batch.ts';
import { boundedSum, type Constants } from './constants.ts';
import { type Ballot, type CachedReply, marshal } from './messages.ts';
import type { BackPressure } from './pendingRequests.ts';
import { PendingRequests } from './pendingRequests.ts';
import { hasPromiseQuorum, type Proposer } from './proposer.ts';
import type { ReplicaState, RequestList } from './replicaState.ts';
import { BYTES_PER_MILLISECOND } from './retry.ts';
import type { RoleContext } from './roleContext.ts';

export class Election {
  view: Ballot = FIRST_VIEW;
  readonly suspectors = new Set<number>();
  epochEnd = 0;
  epochLength: number;
  readonly waiting: PendingRequests;
  readonly #constants: Constants;

  constructor(constants: Constants, backPressure: BackPressure) {
    this.#constants = constants;
    this.epochLength = constants.parameters.baselineViewTimeout;
    this.waiting = new PendingRequests(constants.parameters.maxInteger, backPressure);
  }

  get receivedEarlier(): RequestList {
    return this.waiting.earlier;
  }

  get receivedThisEpoch(): RequestList {
    return this.waiting.new;
  }

  /** Removes the pending requests that an executed batch settles. */
  removeExecuted({ requests }: Batch): void {
    for (const { client, seqno } of requests) this.waiting.settle(client, seqno);
  }

  /** Removes the pending requests that an adopted reply cache settles. */
  removeSettled(cache: ReplicaState['executor']['replyCache']): void {
    this.waiting.forEachClient((client) => {
      const latest: CachedReply | undefined = cache.get(client);
      if (latest !== undefined) this.waiting.settle(client, latest.seqno);
    });
  }

  /** Enters a view, and starts an epoch twice as long as the last. */
  enterView(view: Ballot, now: number): void {
    const { parameters } = this.#constants;
    this.view = view;
    this.suspectors.clear();
    this.epochLength = boundedSum(this.epochLength, this.epochLength, parameters);
    this.epochEnd = boundedSum(now, this.epochLength, parameters);
    this.waiting.startEpoch();
  }

  /** Processes the view in another replica's heartbeat. Enters it and returns true if it is later than ours. */
  observeView(from: number, view: Ballot, suspicious: boolean, now: number): boolean {
    const isLater = isBelow(this.view, view);
    if (isLater) this.enterView(view, now);
    if (suspicious && isSame(view, this.view)) this.suspectors.add(from);
    return isLater;
  }

  /** Starts the next epoch. `isHealthy` is true if the leader is making progress. */
  endEpoch(isHealthy: boolean, now: number): void {
    const { index, parameters } = this.#constants;
    if (isHealthy) this.epochLength = parameters.baselineViewTimeout;
    else this.suspectors.add(index);
    this.epochEnd = boundedSum(now, this.epochLength, parameters);
    this.waiting.startEpoch();
  }
}

/** The part of a replica that the election's actions use. */
export interface ElectionContext extends RoleContext {
  readonly election: Election;
  readonly proposer: Proposer;
  readonly acceptor: { readonly lastCheckpointed: readonly number[]; readonly voteBytes: number };
}

/**
 * The local time at which to end the epoch. The protocol allows any time after `epochEnd`. A new leader re-proposes the
 * entire log and must not be replaced meanwhile, so the delay grows with the log's size.
 */
export const epochDeadline = ({ election, acceptor, constants }: ElectionContext): number =>
  constants.parameters.compatible
    ? election.epochEnd
    : election.epochEnd + Math.floor(acceptor.voteBytes / BYTES_PER_MILLISECOND);

/** Ends the epoch, and suspects the leader if a request from an earlier epoch is still pending. */
export function endEpoch(r: ElectionContext, io: Io, now: number): string {
  const { election } = r;
  const isHealthy = election.waiting.earlierCount === 0;
  if (!r.constants.parameters.compatible) forwardRequests(r, io);
  election.endEpoch(isHealthy, now);
  return isHealthy ? 'startEpoch' : 'suspect';
}

/**
 * If a request has waited too long, forwards all pending requests to the leader, and the oldest to the other replicas,
 * so that they suspect the leader too. With dynamic membership, the leader gets them even if none is overdue. Replicas
 * that are ahead are skipped, because they may have executed some already.
 */
function forwardRequests(r: ElectionContext, io: Io): void {
  const { constants, election, membership, acceptor, executor } = r;
  const { operationsComplete } = executor;
  const { earlier, earlierCount, new: latest } = election.waiting;
  const pending = [...earlier, ...latest];
  if (earlierCount === 0 && !membership.mayChange) return;
  const oldest = earlierCount > 0 ? pending.slice(0, 1) : [];
  const leader = membership.replicas[election.view.proposer];
  const messages = new Map<Request, Uint8Array>();
  const messageOf = (request: Request): Uint8Array => {
    const message = messages.get(request) ?? marshal({ type: 'passedRequest', request });
    messages.set(request, message);
    return message;
  };
  for (const replica of membership.recipients) {
    const checkpoint = acceptor.lastCheckpointed[membership.indices.get(replica) ?? 0] ?? 0;
    if (replica === constants.me || checkpoint > operationsComplete) continue;
    for (const request of replica === leader ? pending : oldest) {
      io.send(replica, messageOf(request));
    }
  }
}

/** The part of a replica used by the actions that only speed up failover. */
interface FastFailoverContext extends ElectionContext {
  readonly flow: Pick<FlowControl, 'isGone'>;
  nextHeartbeat: number;
}

function scheduleHeartbeatNow(r: FastFailoverContext, now: number): void {
  r.nextHeartbeat = boundedSum(now, 0, r.constants.parameters);
}

/** True if the leader's process has exited and this replica does not suspect it yet. */
export function maySuspectEarly(r: FastFailoverContext): boolean {
  const { index, parameters } = r.constants;
  const { suspectors, view } = r.election;
  if (suspectors.has(index) || parameters.compatible) return false;
  const leader = r.membership.replicas[view.proposer];
  return leader !== undefined && r.flow.isGone?.(leader) === true;
}

export function suspectEarly(r: FastFailoverContext, io: Io): string {
  r.election.suspectors.add(r.constants.index);
  scheduleHeartbeatNow(r, io.readClock());
  return 'suspectEarly';
}

/** Called before shutdown. A leader enters the next view, so that the others follow without a timeout. */
export function handOver(r: FastFailoverContext, io: Io): string {
  const { index, parameters } = r.constants;
  if (!isLeading(r) || parameters.compatible || !hasNextView(r)) return 'idle';
  const next = r.membership.nextView(r.election.view);
  if (next.proposer === index) return 'idle';
  const now = io.readClock();
  r.election.enterView(next, now);
  r.proposer.stepDown();
  scheduleHeartbeatNow(r, now);
  return 'handOver';
}

const isLeading = ({ proposer, election }: ElectionContext): boolean =>
  proposer.phase === 2 && isSame(election.view, proposer.maxBallotSent1a);

const hasNextView = ({ election, constants }: ElectionContext): boolean =>
  election.view.seqno < constants.parameters.maxInteger;

/** True if a next view exists, and either a quorum suspects the leader or the leader has been removed. */
export const mayChangeView = ({
  election: { view, suspectors },
  executor,
  membership,
  constants,
}: ElectionContext): boolean =>
  (membership.isQuorum(executor.operationsComplete, suspectors)
    || membership.isRemoved(view.proposer))
  && view.seqno < constants.parameters.maxInteger;

export function changeView(r: ElectionContext, io: Io): string {
  r.election.enterView(r.membership.nextView(r.election.view), io.readClock());
  r.proposer.stepDown();
  return 'changeView';
}

/**
 * True if this replica leads and is a voter for the next operation, but its promises are not a quorum of that
 * operation's configuration.
 */
export function mayLeadAnew(r: ElectionContext): boolean {
  const { proposer, membership, constants } = r;
  return (
    membership.mayChange
    && isLeading(r)
    && !hasPromiseQuorum(r, proposer.nextOperation)
    && membership.configurationAt(proposer.nextOperation)?.voters.includes(constants.index) === true
    && hasNextView(r)
  );
}

/** Starts a higher ballot with the same leader, to collect promises from the new members. */
export function leadAnew(r: ElectionContext, io: Io): string {
  const { election, constants } = r;
  const view = { seqno: election.view.seqno + 1, proposer: constants.index };
  election.enterView(view, io.readClock());
  r.proposer.stepDown();
  return 'leadAnew';
}
