/**
 * # Forwarding requests to the leader
 *
 * A client may reach a follower but not the leader. The follower forwards a request once it has waited for half a view
 * timeout, and replies when it has executed it. Normally the leader has the request by then, and nothing is forwarded.
 *
 * Bulk data should cross the link only once, although its client may have sent it to several followers. So all but the
 * first follower wait twice as long for it. One that has begun to forward bulk data continues without waiting.
 *
 * A follower without a link to the leader forwards immediately, through a neighbour that has one. One that lags too far
 * to forward safely first fetches what it lacks; see `catchUp.ts`.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import { MAX_BATCH_ON_WIRE } from '../../spec/rsl/parameters.ts';
import type { Io } from '../framework/io.ts';
import type { Batch, Request } from './batch.ts';
import { type ElectionContext, forwardsAtEpochEnd, mayForwardTo } from './election.ts';
import { marshal } from './messages.ts';
import type { BackPressure } from './pendingRequests.ts';
import { STORED_BYTES_PER_MS } from './transfers.ts';

/** How often the wait doubles while the same request stays pending. */
const MAX_DOUBLINGS = 2;

export class Forwarding {
  /** For each client, the last of its requests that were forwarded and are not executed yet. */
  readonly forwarded = new Map<EndPoint, number>();
  /** True while requests are pending that came from a replica without a link to the leader. */
  isRelaying = false;
  /** After bulk data was forwarded, further requests are forwarded at once until this time, by `links.now`. */
  streamsUntil = Number.NEGATIVE_INFINITY;
  /** True if the oldest request has waited too long. */
  isDue = false;
  /** True if requests are due, but the next hop is too far ahead. */
  isBlocked = false;
  /** The replica last forwarded to. It was sent the pending requests with arrival numbers up to `sentUpTo`. */
  nextHop: number | undefined;
  sentUpTo = 0;
  /** The oldest pending request, the running time since which it waits, and how often it was forwarded. */
  oldest: Request | undefined;
  waitingSince = 0;
  tries = 0;
  /** How many bytes had been exchanged with the next hop when that wait began. */
  transferredBefore = 0;

  /** True if this replica must reply to a request that it executes. */
  owesReply(client: EndPoint, seqno: number): boolean {
    return seqno <= (this.forwarded.get(client) ?? -1);
  }

  onExecuted({ requests }: Batch): void {
    if (this.forwarded.size === 0) return;
    for (const { client, seqno } of requests) {
      if ((this.forwarded.get(client) ?? Infinity) <= seqno) this.forwarded.delete(client);
    }
  }
}

export interface ForwardingContext extends ElectionContext {
  readonly forwarding: Forwarding;
  readonly backPressure: Pick<BackPressure, 'total' | 'hasBulk'>;
}

/** The leader if the link to it works, or else a neighbour with a link to it. Returns `undefined` on the leader. */
export function nextHop({ constants, election, links, membership }: ElectionContext) {
  const { proposer: leader } = election.view;
  if (leader === constants.index) return undefined;
  if (links.works(leader)) return leader;
  for (const replica of membership.sources.values()) {
    const isNeighbour = replica !== constants.index && links.works(replica);
    if (isNeighbour && links.linksOf(replica)?.has(leader)) return replica;
  }
  return undefined;
}

/** Sets `isDue` and `isBlocked` from the oldest request's wait. Call it after each update of the links. */
export function updateForwarding(r: ForwardingContext): void {
  const { forwarding: state, election, links, constants } = r;
  const { oldest } = election.waiting;
  if (oldest === undefined) state.isRelaying = false;
  if (oldest !== state.oldest) {
    Object.assign(state, { oldest, tries: 0, isDue: false });
    restartWait(r);
  }
  const to = nextHop(r);
  if (to !== undefined && mayBeInTransit(r, to)) state.waitingSince = links.now;
  const delayMs = constants.parameters.baselineViewTimeout / 2;
  const isBulk = r.backPressure.hasBulk;
  if (isBulk && state.forwarded.size > 0) state.streamsUntil = links.now + delayMs;
  // The wait doubles with each try. For bulk data (`hasBulk`), all but the first follower begin with a doubled wait.
  const doublings = Math.max(state.tries, Number(isBulk && !isFirstFollower(r)));
  const timeoutMs =
    delayMs * 2 ** Math.min(doublings, MAX_DOUBLINGS)
    + (state.tries === 0 ? links.roundTripMs : links.voteAllowanceMs)
    + r.backPressure.total / STORED_BYTES_PER_MS;
  if (oldest !== undefined && links.now - state.waitingSince >= timeoutMs) state.isDue = true;
  state.isBlocked = state.isDue && to !== undefined && !isCloseEnough(r, to);
}

/** True if this replica is the first in the list of members, apart from the leader and those that it cannot reach. */
function isFirstFollower({ membership, election, links, constants }: ElectionContext): boolean {
  const isFollower = (replica: number): boolean =>
    replica !== election.view.proposer && links.works(replica);
  return [...membership.members].find(isFollower) === constants.index;
}

function restartWait(r: ForwardingContext): void {
  r.forwarding.waitingSince = r.links.now;
  r.forwarding.transferredBefore = r.transfers.of(nextHop(r) ?? -1).bytes;
}

/** The pending requests cross the link twice: forwarded, and in a proposal. */
const CROSSINGS = 2;

/**
 * True if the data in transit may be the pending requests: since the wait began, the link has carried less than they
 * need. So short requests do not wait for other clients' data, and a long one is not sent while it is on its way back.
 * A negative difference means that the two counts are not comparable, as after a change of the next hop.
 */
function mayBeInTransit(r: ForwardingContext, to: number): boolean {
  const { forwarding: state, transfers, backPressure } = r;
  const transferred = transfers.of(to).bytes - state.transferredBefore;
  return transfers.isActive(to) && transferred >= 0 && transferred < CROSSINGS * backPressure.total;
}

/**
 * True if a replica is so little ahead that it cannot have executed a request and evicted the reply. Each operation
 * caches at most `MAX_BATCH_ON_WIRE` replies, and fewer than `maxCachedReplies` must have been added.
 */
function isCloseEnough(r: ElectionContext, replica: number): boolean {
  const { maxCachedReplies } = r.constants.parameters;
  return mayForwardTo(r, replica, Math.floor((maxCachedReplies - 1) / MAX_BATCH_ON_WIRE));
}

/** Call for a request that another replica has forwarded. */
export function onForwarded(
  { forwarding, election, links }: ForwardingContext,
  from: number,
): void {
  if (links.linksOf(from)?.has(election.view.proposer) === false) forwarding.isRelaying = true;
}

/**
 * The guard of `forwardPending`. Overdue requests are forwarded. Those that were overdue before (`tries > 0`) are
 * forwarded to a new next hop. If requests need not wait (`isEager`), all that the next hop lacks are forwarded.
 */
export function mayForward(r: ForwardingContext): boolean {
  const { forwarding: state, election, links } = r;
  const { waiting } = election;
  const isEager =
    state.isRelaying || links.now < state.streamsUntil || !links.works(election.view.proposer);
  if (waiting.isEmpty || !(isEager || state.isDue || state.tries > 0)) return false;
  const to = nextHop(r);
  if (to === undefined || !isCloseEnough(r, to)) return false;
  return state.isDue || to !== state.nextHop || (isEager && waiting.newest > state.sentUpTo);
}

/** Forwards the requests that the next hop lacks, or all if the oldest has waited too long. */
export function forwardPending(r: ForwardingContext, io: Io): string {
  const { forwarding: state, election, membership } = r;
  const to = nextHop(r);
  const recipient = membership.replicas[to ?? -1] ?? '';
  const after = state.isDue || to !== state.nextHop ? 0 : state.sentUpTo;
  for (const request of election.waiting.arrivedAfter(after)) {
    state.forwarded.set(request.client, request.seqno);
    io.send(recipient, marshal({ type: 'passedRequest', request }));
  }
  if (after === 0) restartWait(r);
  if (state.isDue) state.tries++;
  Object.assign(state, { nextHop: to, sentUpTo: election.waiting.newest, isDue: false });
  state.isBlocked = false;
  return 'forwardPending';
}

/** True if the epoch's end would forward a request to which this replica would not reply. */
export function mustTakeOverReplies(r: ForwardingContext): boolean {
  if (r.election.view.proposer === r.constants.index || !forwardsAtEpochEnd(r)) return false;
  const pending = r.election.waiting.arrivedAfter(0);
  return pending.some(({ client, seqno }) => !r.forwarding.owesReply(client, seqno));
}

/** Undertakes to reply to all pending requests, because `endEpoch` is about to forward them. */
export function takeOverReplies({ forwarding, election }: ForwardingContext): string {
  for (const { client, seqno } of election.waiting.arrivedAfter(0)) {
    if (!forwarding.owesReply(client, seqno)) forwarding.forwarded.set(client, seqno);
  }
  return 'takeOverReplies';
}
