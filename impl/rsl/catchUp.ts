/**
 * # Catching up from the log
 *
 * Keeps the *decisions* (executed batches) that another member may lack, and sends them instead of a snapshot. A
 * lagging replica requests the next ones as soon as it has executed the last. One without a link to the leader follows
 * the log of a *neighbour*, a member to which its link works. A replica also fetches if it has lost a proposal while
 * later ones keep arriving, and if it lags too far to forward requests. At `fetchTime` it runs `requestDecisions`; the
 * source answers in `supplyDecisions`, and `receiveDecisions` queues the result for the executor.
 */

import type { EndPoint } from '../../spec/framework/environment.ts';
import { CATCH_UP_COST, SNAPSHOT_GRACE } from '../../spec/rsl/parameters.ts';
import type { FlowControl, Io } from '../framework/io.ts';
import { Probe } from '../framework/probes.ts';
import type { Acceptor } from './acceptor.ts';
import { isBelow } from './ballot.ts';
import { BATCH, type Batch, type Request } from './batch.ts';
import type { Links } from './links.ts';
import { type Ballot, type Decision, type Message, marshal } from './messages.ts';
import type { Parameters } from './parameters.ts';
import { answerDeadline, type Retry } from './retry.ts';
import type { RoleContext } from './roleContext.ts';
import type { Transfers } from './transfers.ts';

const NEEDED_DROPPED = new Probe(
  'replica',
  'the catch-up log drops an operation that a replica lacks',
);

/** A batch that is copied unless it fills over half its buffer. A long log must not keep large buffers alive. */
class CompactBatch implements Batch {
  readonly bytes: Uint8Array;

  constructor({ bytes }: Batch) {
    this.bytes = 2 * bytes.length > bytes.buffer.byteLength ? bytes : new Uint8Array(bytes);
  }

  get requests(): readonly Request[] {
    return BATCH.read({ bytes: this.bytes, at: 0 })?.requests ?? [];
  }
}

interface LogEntry extends Decision {
  readonly size: number;
}

function sizeOf({ requests }: Batch): number {
  let size = CATCH_UP_COST.decision + requests.length * CATCH_UP_COST.request;
  for (const { request } of requests) size += request.length;
  return size;
}

export class CatchUp {
  /** True from the arrival of decisions until no neighbour is known to be ahead. */
  isFetching = false;
  /** The local time before which no further decisions are requested. */
  notBefore = Number.NEGATIVE_INFINITY;
  /** The index of the replica whose answer `notBefore` waits for. */
  awaited = -1;
  /** The highest operation whose proposal has arrived at a durable replica. It may still wait for the disk. */
  highestLogged = -1;
  /** After a snapshot was sent, the log has a higher size limit until this many more bytes are executed. */
  graceBytes = 0;
  /**
   * The index of the adopted snapshot's sender, until this replica has caught up. Only its log is sure to follow on.
   */
  supplier: number | undefined;
  readonly #parameters: Parameters;
  /** The log is `#entries` from `#start` on. Its operations are consecutive. */
  #entries: (LogEntry | undefined)[] = [];
  #start = 0;
  #bytes = 0;
  /** Fetched decisions that are yet to be executed, in reverse order. Each execution pops the last. */
  #fetched: Decision[] = [];

  constructor(parameters: Parameters) {
    this.#parameters = parameters;
  }

  get log(): readonly Decision[] {
    return this.#entries.filter((entry) => entry !== undefined);
  }

  get fetched(): readonly Decision[] {
    return this.#fetched.toReversed();
  }

  get nextFetched(): Decision | undefined {
    return this.#fetched.at(-1);
  }

  /** Adds an executed decision. Drops those before `needed`, and the oldest ones beyond the size limit. */
  onExecuted({ ballot, operation, batch }: Decision, needed: number): void {
    this.#fetched.pop();
    const entries = this.#entries;
    const size = sizeOf(batch);
    entries.push({ ballot, operation, batch, size });
    this.#bytes += size;
    this.graceBytes = Math.max(0, this.graceBytes - size);
    const factor = this.graceBytes > 0 ? SNAPSHOT_GRACE.limit : 1;
    for (let oldest = entries[this.#start]; oldest !== undefined; oldest = entries[this.#start]) {
      if (oldest.operation >= needed && this.#bytes <= factor * this.#parameters.maxCatchUpBytes)
        break;
      NEEDED_DROPPED.hitIf(oldest.operation >= needed);
      this.#bytes -= oldest.size;
      entries[this.#start++] = undefined;
    }
    // Compacts the entry that is now `maxLogLength` operations old. There is one only while a member lags.
    const index = entries.length - 1 - this.#parameters.maxLogLength;
    const aged = index < this.#start ? undefined : entries[index];
    if (aged !== undefined) entries[index] = { ...aged, batch: new CompactBatch(aged.batch) };
    if (2 * this.#start < entries.length) return;
    this.#entries = entries.slice(this.#start);
    this.#start = 0;
  }

  /** The decisions from an operation on that fit into one message. Empty if the log lacks that operation. */
  messageFrom(operation: number): readonly Decision[] {
    const offset = operation - (this.#entries[this.#start]?.operation ?? Number.POSITIVE_INFINITY);
    const maxBytes = Math.floor(this.#parameters.maxCatchUpBytes / CATCH_UP_COST.messagesPerLog);
    const decisions: Decision[] = [];
    let bytes = 0;
    while (offset >= 0) {
      const entry = this.#entries[this.#start + offset + decisions.length];
      bytes += entry?.size ?? 0;
      if (entry === undefined || (bytes > maxBytes && decisions.length > 0)) break;
      decisions.push(entry);
    }
    return decisions;
  }

  onFetched(decisions: readonly Decision[]): void {
    this.#fetched = decisions.toReversed();
    this.isFetching = true;
  }

  onStateSupplied(): void {
    const { compatible, maxCatchUpBytes } = this.#parameters;
    if (!compatible) this.graceBytes = SNAPSHOT_GRACE.duration * maxCatchUpBytes;
  }

  /** Fetches what the sender of a snapshot has executed since. */
  follow(supplier: number | undefined): void {
    this.supplier = supplier;
    this.isFetching = true;
  }

  /** Called when a snapshot is adopted. */
  clear(): void {
    this.#entries = [];
    this.#start = 0;
    this.#bytes = 0;
    this.graceBytes = 0;
    this.#fetched = [];
    this.notBefore = Number.NEGATIVE_INFINITY;
  }
}

/** The part of a replica that catches up, or helps another one to. */
export interface CatchUpContext extends RoleContext {
  readonly catchUp: CatchUp;
  readonly links: Links;
  readonly retry: Retry;
  readonly flow: FlowControl;
  readonly transfers: Transfers;
  readonly acceptor: Pick<Acceptor, 'lastCheckpointed' | 'hasGapAt'>;
  readonly election: { readonly view: Ballot };
  readonly learner: { readonly tallies: { has(operation: number): boolean } };
  readonly forwarding: {
    readonly forwarded: { readonly size: number };
    readonly isBlocked: boolean;
  };
  readonly executor: RoleContext['executor'] & { readonly maxBallotReflected: Ballot };
}

/** The first operation that another member may lack. */
export function firstNeeded({
  constants,
  membership,
  acceptor,
}: Pick<CatchUpContext, 'constants' | 'membership'> & {
  readonly acceptor: { readonly lastCheckpointed: readonly number[] };
}): number {
  let first = Number.POSITIVE_INFINITY;
  for (const member of membership.members) {
    if (member !== constants.index) first = Math.min(first, acceptor.lastCheckpointed[member] ?? 0);
  }
  return first;
}

/**
 * Answers a request for the state with decisions. Returns `undefined` if that takes a snapshot, as when the log lacks
 * them or with `compatible=true`.
 */
export function supplyDecisions(
  r: CatchUpContext,
  io: Io,
  src: EndPoint,
  { ballot, operation }: Message & { type: 'appStateRequest' },
): string | undefined {
  // `operation - 1` is the first operation that the requester lacks. One that has executed nothing gets a snapshot.
  const isAllowed = operation > 1 && !isBelow(ballot, r.executor.maxBallotReflected);
  if (!isAllowed || r.constants.parameters.compatible) return undefined;
  if (r.policy?.needsSnapshot?.(src)) return undefined;
  const decisions = r.catchUp.messageFrom(operation - 1);
  if (decisions.length === 0) return undefined;
  io.send(src, marshal({ type: 'decisions', decisions }));
  return 'supplyDecisions';
}

export function receiveDecisions(
  { catchUp, executor, membership, retry }: CatchUpContext,
  { decisions }: Message & { type: 'decisions' },
): string {
  catchUp.notBefore = Number.NEGATIVE_INFINITY;
  retry.onDecisionsReceived();
  const first = decisions.findIndex(({ operation }) => operation === executor.operationsComplete);
  if (first < 0 || !membership.hasJoined) return 'ignore';
  catchUp.onFetched(decisions.slice(first));
  return 'receiveDecisions';
}

/** How many operations a replica has announced as executed. */
const checkpointOf = ({ acceptor }: CatchUpContext, replica: number): number =>
  acceptor.lastCheckpointed[replica] ?? 0;

/**
 * The neighbour to fetch from, among those that keep a log: their heartbeats have a report. The supplier ranks first
 * while it is ahead. The others rank by their checkpoints, which are doubled so that a link to the leader only breaks
 * ties. A leader whose link is busy with proposals ranks as if it were just one operation ahead.
 */
function bestSource(r: CatchUpContext): number | undefined {
  const { links, transfers, executor } = r;
  const { proposer: leader } = r.election.view;
  const rank = (replica: number): number => {
    if (replica === r.catchUp.supplier && isAhead(r, replica)) return Number.POSITIVE_INFINITY;
    const isBusy = replica === leader && transfers.of(leader).isReceiving && isAhead(r, leader);
    if (isBusy) return 2 * (executor.operationsComplete + 1);
    return 2 * checkpointOf(r, replica) + Number(links.linksOf(replica)?.has(leader));
  };
  let best: number | undefined;
  for (const replica of r.membership.sources.values()) {
    if (links.heartbeatOf(replica)?.report === undefined) continue;
    if (best === undefined || rank(replica) > rank(best)) best = replica;
  }
  return best;
}

const isAhead = (r: CatchUpContext, replica: number): boolean =>
  checkpointOf(r, replica) > r.executor.operationsComplete;

/**
 * The local time at which to request decisions, or ∞. A replica fetches from a source that is ahead if it is cut off
 * from the leader or its voters, has lost a proposal, lags too far to forward, or is fetching already. One that is cut
 * off also polls while it owes replies, because checkpoints are announced late. As a side effect, this ends the
 * catch-up when there is nothing to fetch.
 */
export function fetchTime(r: CatchUpContext): number {
  const { catchUp, links, flow } = r;
  if (r.policy?.mayExecute?.() === false) return Number.POSITIVE_INFINITY;
  const isCutOff = !links.works(r.election.view.proposer) || lacksVoters(r);
  const isNeeded = hasLostProposal(r) || lagsTooFarToForward(r);
  if (!isCutOff && !catchUp.isFetching && !isNeeded) return Number.POSITIVE_INFINITY;
  const source = bestSource(r);
  const isPolling = isCutOff && r.forwarding.forwarded.size > 0;
  if (source === undefined || !(isPolling || isAhead(r, source))) {
    catchUp.isFetching = false;
    // Without any source, the links are down, and the replica may still lag.
    if (source !== undefined) catchUp.supplier = undefined;
    return Number.POSITIVE_INFINITY;
  }
  // A replica that has executed nothing would get a snapshot. Requesting one is left to `retry.ts`, unless a proposal
  // is lost while retries wait for data in transit. Nothing is requested while a snapshot may be arriving.
  const needsSnapshot = r.executor.operationsComplete === 0 && !hasLostProposal(r);
  if (needsSnapshot || flow.isReceivingLong || r.retry.isSnapshotPending) {
    return Number.POSITIVE_INFINITY;
  }
  // The best source changes with every heartbeat, and each would send the same decisions.
  const mayBeArriving = [source, catchUp.awaited].some((each) => r.transfers.of(each).isReceiving);
  return (
    catchUp.notBefore + (mayBeArriving ? ARRIVAL_PERIODS * r.constants.parameters.retryPeriod : 0)
  );
}

/** True if this follower counts votes itself, but reaches no quorum among the replicas that the leader reaches. */
function lacksVoters({
  links,
  learner,
  executor,
  election,
  membership,
  constants,
}: CatchUpContext): boolean {
  const { operationsComplete: next } = executor;
  const { proposer: leader } = election.view;
  if (links.allWork || leader === constants.index || !learner.tallies.has(next)) return false;
  const voters = links.linksOf(leader);
  if (voters === undefined) return false;
  return !membership.isQuorum(next, new Set([...voters].filter((voter) => links.works(voter))));
}

/** While data arrives from the source, a request is repeated only after this many retry periods. */
const ARRIVAL_PERIODS = 100;

/** Proposals arrive in order, so a gap is a loss. It is left to retries, unless they wait for data in transit. */
const hasLostProposal = ({ transfers, acceptor, executor }: CatchUpContext): boolean =>
  transfers.isBlocking && acceptor.hasGapAt(executor.operationsComplete);

/**
 * A follower with a slow disk stays behind for as long as the load lasts. Fetched decisions need not wait for the disk.
 * Nothing is fetched whose proposals are still in transit.
 */
function lagsTooFarToForward(r: CatchUpContext): boolean {
  if (!r.forwarding.isBlocked) return false;
  const { proposer: leader } = r.election.view;
  return (
    !r.transfers.of(leader).isReceiving || r.catchUp.highestLogged + 1 >= checkpointOf(r, leader)
  );
}

/** How often per heartbeat period a replica polls a neighbour that is not known to be ahead. */
const POLLS_PER_PERIOD = 4;

export function requestDecisions(r: CatchUpContext, io: Io, now: number): string {
  const { heartbeatPeriod } = r.constants.parameters;
  const source = bestSource(r) ?? -1;
  // A neighbour that is ahead will answer, maybe with a snapshot. Another one answers only if it has executed more.
  r.catchUp.awaited = source;
  r.retry.hasRestarted = false;
  r.catchUp.notBefore = isAhead(r, source)
    ? answerDeadline(r, now)
    : now + Math.ceil(heartbeatPeriod / POLLS_PER_PERIOD) + r.links.roundTripMs;
  const operation = r.executor.operationsComplete + 1;
  const request = marshal({ type: 'appStateRequest', ballot: r.election.view, operation });
  io.send(r.membership.replicas[source] ?? '', request);
  return 'requestDecisions';
}
