/**
 * # Failover
 *
 * Turns the failure detector's output into suspicions and the choice of the next leader. `protocol/rsl/failover.ts` has
 * the rules, and explains why they keep the service available. A *view* is a ballot, whose proposer leads. `replica.ts`
 * tests each guard (`mayChangeView`) and runs its action (`changeView`), which returns the name of the protocol's step.
 */
import type { FlowControl, Io } from '../framework/io.ts';
import { isBelow, isSame } from './ballot.ts';
import { boundedSum } from './constants.ts';
import { type ElectionContext, hasNextView, isLeading } from './election.ts';
import { Lag } from './lag.ts';
import { LINK } from './links.ts';
import type { Ballot } from './messages.ts';

/** The part of a replica that replaces a failed leader. */
export interface FailoverContext extends ElectionContext {
  readonly flow: Pick<FlowControl, 'isGone'>;
  readonly acceptor: ElectionContext['acceptor'] & {
    readonly maxBallot: Ballot;
    readonly logTruncationPoint: number;
  };
  readonly executor: ElectionContext['executor'] & { readonly maxBallotReflected: Ballot };
  nextHeartbeat: number;
}

/** True if a replica has working links to a majority, and this one has a working link to it. */
export function isQuorumConnected(
  { links, membership, executor }: ElectionContext,
  replica: number,
): boolean {
  if (links.allWork) return true;
  if (!links.works(replica)) return false;
  const linked = links.linksOf(replica);
  return linked === undefined || membership.isQuorum(executor.operationsComplete, linked);
}

/**
 * True if `replica` was never a member. A replica that restarts without its members may enter a view with such a
 * leader, whose failure no link reports. Always false while this replica lags: it would otherwise depose each new
 * member, and the changes of view would delay its retries for ever.
 */
const hasNeverJoined = (
  { membership, acceptor, executor }: FailoverContext,
  replica: number,
): boolean =>
  // Indices are assigned in order of joining, and `next` is the first unused one.
  replica >= (membership.last?.next ?? Number.POSITIVE_INFINITY)
  && acceptor.lastCheckpointed.every((checkpoint) => checkpoint <= executor.operationsComplete);

/** True if the leader's process has exited, or it is not quorum-connected as far as this replica can tell. */
export function hasLeaderFailed(r: FailoverContext): boolean {
  const { proposer: leader } = r.election.view;
  const endPoint = r.membership.replicas[leader];
  if (endPoint !== undefined && r.flow.isGone?.(endPoint) === true) return true;
  if (hasNeverJoined(r, leader)) return true;
  return r.membership.hasJoined && !isQuorumConnected(r, leader);
}

/** True if the leader has failed and this replica does not suspect it yet. */
export function maySuspectEarly(r: FailoverContext): boolean {
  const { index, parameters } = r.constants;
  if (r.election.suspectors.has(index) || parameters.compatible) return false;
  // No leader sends heartbeats to a removed replica, and a member that lags would still count its suspicion.
  return hasLeaderFailed(r) && !r.membership.isRemoved(index);
}

export function suspectEarly(r: FailoverContext, io: Io): string {
  r.election.addSuspector(r.constants.index);
  scheduleHeartbeatNow(r, io.readClock());
  return 'suspectEarly';
}

export function scheduleHeartbeatNow(
  r: Pick<FailoverContext, 'constants' | 'nextHeartbeat'>,
  now: number,
): void {
  r.nextHeartbeat = boundedSum(now, 0, r.constants.parameters);
}

/**
 * True if requests are overdue, and the leader is to blame. It is not while this replica is stalled behind it, as after
 * a partition: the operations that it lacks may contain those requests.
 */
function blamesLeader(r: FailoverContext): boolean {
  const { election, executor } = r;
  const isBehind = executor.operationsComplete < checkpointOf(r, election.view.proposer);
  return election.isOverdue && (election.hasProgressed || !isBehind);
}

/** This replica's suspicion ends with its cause. Another's ends when that replica is silent or trusts this view. */
function isStaleSuspicion(r: FailoverContext, suspector: number): boolean {
  const { constants, election, links } = r;
  if (suspector === constants.index) return !blamesLeader(r) && !hasLeaderFailed(r);
  const trusted = links.trustedViewOf(suspector);
  return (
    links.statusOf(suspector) === LINK.silent
    || (trusted !== undefined && isSame(trusted, election.view))
  );
}

/** A replica whose suspicion no longer holds, if any. Otherwise suspicions of different times would add up to a quorum. */
export function staleSuspector(r: FailoverContext): number | undefined {
  const { suspectors } = r.election;
  if (suspectors.size === 0 || r.constants.parameters.compatible) return undefined;
  for (const suspector of suspectors) if (isStaleSuspicion(r, suspector)) return suspector;
  return undefined;
}

export function withdrawSuspicion(r: FailoverContext): string {
  r.election.suspectors.delete(staleSuspector(r) ?? -1);
  return 'withdrawSuspicion';
}

/** The views after the current one in which each voter leads next, in order. */
function nextViews({ election, membership }: ElectionContext): readonly Ballot[] {
  const views = [membership.nextView(election.view)];
  for (;;) {
    const view = membership.nextView(views.at(-1) ?? election.view);
    if (views.some(({ proposer }) => proposer === view.proposer)) return views;
    views.push(view);
  }
}

const checkpointOf = ({ acceptor }: ElectionContext, replica: number): number =>
  acceptor.lastCheckpointed[replica] ?? 0;

/** The time within which a replica that has caught up executes an operation, and announces that. */
export const lagTimeoutMs = ({ constants, links }: ElectionContext): number =>
  constants.parameters.baselineViewTimeout + links.voteAllowanceMs + 2 * links.disk.ms;

/** Updates each member's lag from its checkpoints. Call it after each update of the links. */
export function updateLags(r: ElectionContext): void {
  const { links } = r;
  const { lags } = r.election;
  const latest = Math.max(...r.acceptor.lastCheckpointed);
  for (const replica of r.membership.sources.values()) {
    const lag = lags[replica] ?? new Lag();
    lags[replica] = lag;
    if (links.works(replica))
      lag.update(checkpointOf(r, replica), latest, links.now, lagTimeoutMs(r));
    else lag.reset();
  }
}

/** True if a replica is so far behind another one that it would have to catch up before it could answer. */
function isLagging(r: ElectionContext, replica: number): boolean {
  const distance = Math.max(...r.acceptor.lastCheckpointed) - checkpointOf(r, replica);
  if (distance > 2 * r.constants.parameters.maxLogLength) return true;
  return distance > 0 && r.election.lags[replica]?.isBehind === true;
}

const isOutvoted = ({ policy, membership }: ElectionContext, replica: number): boolean =>
  policy?.isOutvoted?.(membership.replicas[replica] ?? '') === true;

/** The view of the best successor. That is an outvoted replica only if no other has caught up. */
function bestSuccessorView(r: ElectionContext): Ballot | undefined {
  const views = nextViews(r);
  const agreeing = views.filter(({ proposer }) => !isOutvoted(r, proposer));
  const best = bestViewAmong(r, agreeing);
  return best !== undefined && !isLagging(r, best.proposer) ? best : bestViewAmong(r, views);
}

/** The first of these views whose leader is new and quorum-connected, and has executed as much as any such replica. */
function bestViewAmong(r: ElectionContext, views: readonly Ballot[]): Ballot | undefined {
  let best: Ballot | undefined;
  for (const view of views) {
    const { proposer } = view;
    if (proposer === r.election.view.proposer || !isQuorumConnected(r, proposer)) continue;
    if (best === undefined || checkpointOf(r, proposer) > checkpointOf(r, best.proposer))
      best = view;
  }
  return best;
}

/** The view to enter next. The leader stays only if it is quorum-connected, and no successor has caught up with it. */
function bestNextView(r: ElectionContext): Ballot | undefined {
  const { proposer: leader } = r.election.view;
  const best = bestSuccessorView(r);
  if (best !== undefined && !isLagging(r, best.proposer)) return best;
  const again = isQuorumConnected(r, leader) ? viewLedBy(r, leader) : undefined;
  const isAhead = best === undefined || checkpointOf(r, leader) > checkpointOf(r, best.proposer);
  return (isAhead ? again : undefined) ?? best;
}

/** The view to hand over to if this leader has not executed up to the truncation point, and its successor has. */
function viewWithState(r: FailoverContext): Ballot | undefined {
  const { logTruncationPoint } = r.acceptor;
  if (r.executor.operationsComplete >= logTruncationPoint || !isLeading(r)) return undefined;
  // The successor may have been removed in an operation that this replica lacks, and then hands back at once.
  if (r.election.yieldedAt === r.executor.operationsComplete) return undefined;
  const view =
    hasNextView(r) && !r.constants.parameters.compatible ? bestSuccessorView(r) : undefined;
  return view && checkpointOf(r, view.proposer) >= logTruncationPoint ? view : undefined;
}

export const mayYieldLeadership = (r: FailoverContext): boolean => viewWithState(r) !== undefined;

/** Hands over instead of fetching the state, during which no request would be answered. */
export function yieldLeadership(r: FailoverContext, io: Io): string {
  enterView(r, viewWithState(r) ?? r.election.view, io.readClock());
  r.election.yieldedAt = r.executor.operationsComplete;
  return 'nominate';
}

/**
 * True if a quorum suspects the leader at the same time. An earlier suspicion counts only once it is repeated: the link
 * to its sender may have failed since, which is noticed only after a timeout.
 */
function isSuspectedByQuorum({ election, executor, membership, constants }: ElectionContext) {
  const { suspectors, unconfirmed } = election;
  if (!membership.isQuorum(executor.operationsComplete, suspectors)) return false;
  if (unconfirmed.size === 0 || constants.parameters.compatible) return true;
  const confirmed = [...suspectors].filter((suspector) => !unconfirmed.has(suspector));
  return membership.isQuorum(executor.operationsComplete, new Set(confirmed));
}

/**
 * True if a next view exists, and either a quorum suspects the leader or the leader has been removed. A replica that
 * is not quorum-connected leaves the change to others: they might never learn of its view, until it deposed their leader.
 */
export function mayChangeView(r: ElectionContext): boolean {
  const isOver = isSuspectedByQuorum(r) || r.membership.isRemoved(r.election.view.proposer);
  if (!isOver || !hasNextView(r)) return false;
  return isQuorumConnected(r, r.constants.index) && bestNextView(r) !== undefined;
}

function enterView({ election, proposer }: ElectionContext, view: Ballot, now: number): void {
  election.enterView(view, now);
  proposer.stepDown();
}

/** Enters the best next view. The step is `changeView` for the very next one, and `nominate` if it skips. */
export function changeView(r: ElectionContext, io: Io): string {
  const next = r.membership.nextView(r.election.view);
  const view = r.constants.parameters.compatible ? next : (bestNextView(r) ?? next);
  enterView(r, view, io.readClock());
  return isSame(view, next) ? 'changeView' : 'nominate';
}

/**
 * Called before shutdown. A leader enters a later view, so that the others follow without a timeout. As in
 * `changeView`, the step is `nominate` if it skips views.
 */
export function handOver(r: FailoverContext, io: Io): string {
  const { index, parameters } = r.constants;
  if (!isLeading(r) || parameters.compatible || !hasNextView(r)) return 'idle';
  const next = r.membership.nextView(r.election.view);
  if (next.proposer === index) return 'idle';
  const best = bestSuccessorView(r) ?? next;
  const now = io.readClock();
  if (!isSame(best, next)) {
    enterView(r, best, now);
    return 'nominate';
  }
  enterView(r, next, now);
  scheduleHeartbeatNow(r, now);
  return 'handOver';
}

/** The first view after the current one in which this replica leads. `undefined` if it is not a voter. */
const viewLedBy = (r: ElectionContext, replica: number | undefined): Ballot | undefined =>
  nextViews(r).find(({ proposer }) => proposer === replica);

/** Returns why this replica cannot hand over to that one now, or `undefined` if it can. */
export function transferObstacle(r: ElectionContext, successor: number): string | undefined {
  if (r.constants.parameters.compatible) return 'the servers run with compatible=true';
  if (!isLeading(r) || !hasNextView(r)) return 'this server does not lead';
  if (successor === r.constants.index) return 'that server leads already';
  if (viewLedBy(r, successor) === undefined) return 'that server does not vote';
  if (isOutvoted(r, successor)) return 'that server has diverged from the majority';
  if (!r.links.works(successor)) return 'the leader does not reach that server';
  if (!isQuorumConnected(r, successor)) return 'that server does not reach a majority';
  return isLagging(r, successor) ? 'that server has not caught up' : undefined;
}

/** Hands over to `successor`, unless that has become impossible since the request. */
export function transferLeadership(r: ElectionContext, io: Io): string {
  const { successor = -1 } = r.election;
  r.election.successor = undefined;
  const view = viewLedBy(r, successor);
  if (view === undefined || transferObstacle(r, successor) !== undefined) return 'idle';
  enterView(r, view, io.readClock());
  return 'nominate';
}

/** True if this replica has promised a ballot above its view. The leader of that view gets no more of its votes. */
export const mayFollowPromise = ({ election, acceptor, constants }: FailoverContext): boolean =>
  isBelow(election.view, acceptor.maxBallot) && !constants.parameters.compatible;

export function followPromise(r: FailoverContext, io: Io): string {
  enterView(r, r.acceptor.maxBallot, io.readClock());
  return 'followPromise';
}

/** True if the epoch is longer than the first, although the leader has made progress. */
export const mayResetEpoch = ({ election, executor, constants }: FailoverContext): boolean =>
  election.epochLength > constants.parameters.baselineViewTimeout
  && isSame(executor.maxBallotReflected, election.view)
  && !constants.parameters.compatible;

export function resetEpoch(
  { election, constants: { parameters } }: FailoverContext,
  io: Io,
): string {
  election.epochLength = parameters.baselineViewTimeout;
  const end = boundedSum(io.readClock(), election.epochLength, parameters);
  election.epochEnd = Math.min(election.epochEnd, end);
  return 'resetEpoch';
}
