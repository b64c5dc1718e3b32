/**
 * # The proposer
 *
 * Leads while its view lasts. In phase 1 it collects promises, and combines their votes as they
 * arrive. In phase 2 it proposes, for one operation after the other: the value of an old vote, requests
 * of clients, or an empty batch to fill a gap. It waits where the protocol would let it propose, unless
 * a later operation waits: no two operations in flight have requests of the same client, and the log
 * never grows much beyond its limit of bytes.
 *
 * Follows Impl/RSL/ProposerModel.i.dfy of IronFleet.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { FlowControl, Io } from '../framework/io.ts';
import { type AcceptorContext, truncateLog, voteFor } from './acceptor.ts';
import { isBelow, isSame } from './ballot.ts';
import { type Batch, batchOf, EMPTY_BATCH, type Request } from './batch.ts';
import { boundedSum, type Constants } from './constants.ts';
import { countOwnProposalVote, type LearnerContext } from './learner.ts';
import { type Ballot, type CachedReply, marshal, type Promise1b, type Vote } from './messages.ts';
import { letOthersWait } from './quickest.ts';
import { InFlight, RequestQueue } from './requestQueue.ts';
import type { Act } from './role.ts';
import type { Waiting } from './waiting.ts';

export class Proposer {
  phase: 0 | 1 | 2 = 0;
  readonly requestQueue: RequestQueue;
  maxBallotSent1a: Ballot;
  nextOperation = 0;
  readonly received1bs = new Map<EndPoint, Promise1b>();
  /** The places of the replicas that made them. */
  readonly promisers = new Set<number>();
  readonly highestRequested = new Map<EndPoint, number>();
  batchDeadline: number | undefined;
  readonly proposed = new Map<number, Batch>();
  /** Whether the latest votes were asked for by itself only. */
  isBrief = false;
  /** The others know that what it has proposed for operations before this one is chosen. */
  toldChosen = 0;
  /** For each operation the vote of the highest ballot that promises tell of. */
  readonly votes = new Map<number, Vote>();
  /** The highest operation of those, or −1. */
  highestVoted = -1;
  /** No promise is silent about an operation from this one on. */
  toldFrom = 0;
  readonly inFlight = new InFlight();
  /** How many requests of clients it has proposed last. */
  latestBatchSize = 0;
  /** The places of the replicas whose votes were the first to be a quorum for the latest operation. */
  quickest: ReadonlySet<number> = new Set();
  /** How many requests the batches in `proposed` have, and how many bytes. */
  requestsInFlight = 0;
  proposedBytes = 0;
  readonly #compatible: boolean;

  constructor({ index, parameters }: Constants) {
    this.maxBallotSent1a = { seqno: 0, proposer: index };
    this.requestQueue = new RequestQueue(parameters);
    this.#compatible = parameters.compatible;
  }

  /** Another view has begun, so another replica leads, or this one must start anew. */
  stepDown(): void {
    this.phase = 0;
    this.requestQueue.clear();
    this.proposed.clear();
    this.requestsInFlight = 0;
    this.proposedBytes = 0;
    this.inFlight.clear();
  }

  /** Queues a request, unless it or a later one of that client is remembered as queued. */
  queueRequest(request: Request): void {
    if (this.phase === 0) return;
    const highest = this.highestRequested.get(request.client);
    if (highest !== undefined && request.seqno <= highest) return;
    this.requestQueue.push(request);
    this.highestRequested.set(request.client, request.seqno);
  }

  /** It is this replica's turn to lead. */
  startPhase1(view: Ballot, waiting: readonly Iterable<Request>[]): void {
    this.stepDown();
    this.phase = 1;
    this.maxBallotSent1a = view;
    for (const requests of waiting) {
      for (const request of requests) this.requestQueue.push(request);
    }
    this.received1bs.clear();
    this.promisers.clear();
    this.highestRequested.clear();
    this.votes.clear();
    this.highestVoted = -1;
    this.toldFrom = 0;
    this.toldChosen = 0;
  }

  keepPromise(src: EndPoint, place: number, msg: Promise1b): void {
    this.received1bs.set(src, msg);
    this.promisers.add(place);
    if (msg.logTruncationPoint > this.toldFrom) this.toldFrom = msg.logTruncationPoint;
    for (const [operation, vote] of msg.votes) {
      const other = this.votes.get(operation);
      if (other === undefined || isBelow(other.ballot, vote.ballot)) {
        this.votes.set(operation, vote);
      }
      if (operation > this.highestVoted) this.highestVoted = operation;
    }
  }

  /** An operation is proposed; it is remembered until it is executed, if it is not yet. */
  noteProposed(operation: number, batch: Batch, operationsComplete: number): void {
    this.inFlight.note(operation, batch, operationsComplete);
    if (this.#compatible || operation < operationsComplete) return;
    this.proposed.set(operation, batch);
    this.requestsInFlight += batch.requests.length;
    this.proposedBytes += batch.bytes.length;
  }

  #forgetProposed(operation: number): void {
    const batch = this.proposed.get(operation);
    if (batch === undefined) return;
    this.proposed.delete(operation);
    this.requestsInFlight -= batch.requests.length;
    this.proposedBytes -= batch.bytes.length;
  }

  /** A batch is executed: its requests need not be remembered as queued. */
  noteExecuted(operation: number, batch: Batch): void {
    this.#forgetProposed(operation);
    this.inFlight.done(operation, batch);
    if (this.#compatible || this.highestRequested.size === 0) return;
    for (const { client, seqno } of batch.requests) this.#forgetRequested(client, seqno);
  }

  /** All operations before `operation` are executed, by others, with these replies. */
  noteSettled(operation: number, cache: ReadonlyMap<EndPoint, CachedReply>): void {
    for (const before of this.proposed.keys()) {
      if (before < operation) this.#forgetProposed(before);
    }
    this.inFlight.doneBefore(operation);
    if (this.#compatible) return;
    for (const client of this.highestRequested.keys()) {
      const settled = cache.get(client);
      if (settled !== undefined) this.#forgetRequested(client, settled.seqno);
    }
  }

  #forgetRequested(client: EndPoint, executed: number): void {
    const highest = this.highestRequested.get(client);
    if (highest !== undefined && highest <= executed) this.highestRequested.delete(client);
  }
}

/** What the proposer's actions see of a replica: also which view it is in, and what waits. */
export interface Proposing extends AcceptorContext, LearnerContext {
  readonly executor: LearnerContext['executor'] & { readonly maxBallotReflected: Ballot };
  readonly proposer: Proposer;
  readonly flow: FlowControl;
  readonly election: { readonly view: Ballot; readonly waiting: Waiting };
  readonly observer: {
    /** From now on this replica leads. */
    leads?(): void;
  };
}

/** It is this replica's turn to lead, and it has not tried yet. */
export const mayStartPhase1 = (r: Proposing): boolean =>
  r.election.view.proposer === r.constants.index
  && isBelow(r.proposer.maxBallotSent1a, r.election.view)
  && r.membership.hasJoined;

/** 1a: asks everyone to promise. */
export function startPhase1(r: Proposing, io: Io): string {
  const { view, waiting } = r.election;
  r.journal?.write({ type: 'startPhase1', ballot: view });
  r.proposer.startPhase1(view, [waiting.earlier, waiting.new]);
  r.broadcast(io, marshal({ type: '1a', ballot: view }));
  return 'startPhase1';
}

/** Keeps a promise, and truncates the log as the replica that made it has. */
export function collectPromise(r: Proposing, src: EndPoint, from: number, msg: Promise1b): string {
  const { proposer } = r;
  const isAskedFor = proposer.phase === 1 && isSame(msg.ballot, proposer.maxBallotSent1a);
  if (!isAskedFor || proposer.received1bs.has(src)) return 'ignore';
  truncateLog(r, msg.logTruncationPoint);
  proposer.keepPromise(src, from, msg);
  return 'collectPromise';
}

type Promised = Pick<Proposing, 'proposer' | 'membership'>;

/** Whether a quorum for an operation has promised. */
export const havePromised = ({ proposer, membership }: Promised, operation: number): boolean =>
  membership.isQuorum(operation, proposer.promisers);

export const mayStartPhase2 = (r: Proposing): boolean =>
  r.proposer.phase === 1 && havePromised(r, r.executor.operationsComplete);

/** From now on it proposes. */
export function startPhase2(r: Proposing, io: Io): string {
  const { logTruncationPoint } = r.acceptor;
  const { proposer, membership, executor } = r;
  proposer.phase = 2;
  // What other members were to decide is executed here.
  const from = membership.configurationAt(executor.operationsComplete)?.from ?? 0;
  proposer.nextOperation = Math.max(logTruncationPoint, from);
  const ballot = proposer.maxBallotSent1a;
  r.broadcast(io, marshal({ type: 'startingPhase2', ballot, logTruncationPoint }));
  r.observer.leads?.();
  return 'startPhase2';
}

/** While batches that are voted for or in flight have more bytes, no more are proposed. */
export const MAX_LOG_BYTES = 64 * 1024 * 1024;

/** Whether the next operation may be proposed at all. */
function mayPropose(r: Proposing): boolean {
  const { proposer: p, acceptor, election } = r;
  const { parameters } = r.constants;
  return (
    p.phase === 2
    && isSame(election.view, p.maxBallotSent1a)
    && havePromised(r, p.nextOperation)
    && p.nextOperation >= p.toldFrom
    && p.nextOperation
      < boundedSum(acceptor.logTruncationPoint, parameters.maxLogLength, parameters)
  );
}

/** Whether a batch that may be proposed had better wait. */
function isHeldBack({ proposer, acceptor, executor }: Proposing): boolean {
  return (
    acceptor.voteBytes + proposer.proposedBytes > MAX_LOG_BYTES
    || proposer.inFlight.blocksNextBatch(proposer.requestQueue, executor.operationsComplete)
  );
}

/** What is to be done at once about the next operation. */
export function nextProposal(r: Proposing): Act<Proposing> | undefined {
  const { proposer: p } = r;
  if (!mayPropose(r)) return undefined;
  if (p.highestVoted >= p.nextOperation) {
    if (p.votes.has(p.nextOperation)) return proposeVoted;
    return p.requestQueue.length === 0 ? fillGap : proposeBatch;
  }
  const { isFull } = p.requestQueue;
  const { compatible } = r.constants.parameters;
  // Each operation in flight has at least as many requests as all before it, so there are not many short ones.
  const isWorthIt = !compatible && p.requestQueue.length >= p.requestsInFlight;
  // Other members count from a later operation on. One at a time is filled in, so that no request
  // waits for many.
  const isBeforeChange = r.membership.isBeforeChange(p.nextOperation);
  if (p.requestQueue.length === 0) {
    return isBeforeChange && p.proposed.size === 0 ? fillGap : undefined;
  }
  if ((isFull || isWorthIt) && !isHeldBack(r)) return proposeBatch;
  return isFull || isBeforeChange || p.batchDeadline !== undefined ? undefined : startBatchTimer;
}

/**
 * When a batch that is not full is to be proposed all the same, by the replica's clock; ∞ if there
 * is none. If something is to be done at once, it means nothing.
 */
export function batchTime(r: Proposing): number {
  const { batchDeadline, requestQueue } = r.proposer;
  if (batchDeadline === undefined || requestQueue.length === 0) return Number.POSITIVE_INFINITY;
  return mayPropose(r) && !isHeldBack(r) ? batchDeadline : Number.POSITIVE_INFINITY;
}

/**
 * Whether votes may go to this leader only: all members must know such proposals, and it must not have promised
 * a higher ballot.
 */
const asksBriefly = ({ constants, membership, flow, proposer, acceptor }: Proposing) =>
  !constants.parameters.compatible
  && !isBelow(proposer.maxBallotSent1a, acceptor.maxBallot)
  && membership.others.length > 0
  && membership.others.every((other) => flow.takesChosen?.(other) === true);

/** What it has proposed for operations before this one is chosen: see the protocol. */
const chosenBefore = ({ proposer, executor }: Proposing): number =>
  isBelow(proposer.maxBallotSent1a, executor.maxBallotReflected) ? 0 : executor.operationsComplete;

function propose(r: Proposing, io: Io, batch: Batch): void {
  const { proposer, constants, membership } = r;
  const { maxBallotSent1a: ballot, nextOperation: operation } = proposer;
  proposer.isBrief = asksBriefly(r);
  proposer.nextOperation++;
  proposer.noteProposed(operation, batch, r.executor.operationsComplete);
  if (!proposer.isBrief) {
    r.broadcast(io, marshal({ type: '2a', ballot, operation, batch }));
    return;
  }
  const chosen = chosenBefore(r);
  proposer.toldChosen = Math.max(proposer.toldChosen, chosen);
  const proposal = { type: '2a', ballot, operation, batch, chosen } as const;
  const bytes = marshal(proposal);
  if (r.journal === undefined) {
    // Nothing has to be on disk first, so it votes at once.
    voteFor(r, proposal);
    countOwnProposalVote(r, constants.index, { ballot, operation, batch });
    for (const replica of membership.recipients)
      if (replica !== constants.me) io.send(replica, bytes);
  } else {
    r.broadcast(io, bytes);
  }
  letOthersWait(r);
}

/** Whether others are to be told what is chosen, if no proposal does it. */
export const mayTellChosen = (r: Proposing): boolean =>
  r.proposer.phase === 2 && r.proposer.isBrief && chosenBefore(r) > r.proposer.toldChosen;

export function tellChosen(r: Proposing, io: Io): string {
  const operation = chosenBefore(r);
  r.proposer.toldChosen = operation;
  r.broadcast(io, marshal({ type: 'chosen', ballot: r.proposer.maxBallotSent1a, operation }));
  return 'tellChosen';
}

/** 2a for an operation that has been voted on: its value may be chosen, so it must not change. */
function proposeVoted(r: Proposing, io: Io): string {
  propose(r, io, r.proposer.votes.get(r.proposer.nextOperation)?.batch ?? EMPTY_BATCH);
  return 'proposeVoted';
}

/** 2a with what clients ask for. */
export function proposeBatch(r: Proposing, io: Io, now = io.readClock()): string {
  const { proposer, constants } = r;
  const { requestQueue } = proposer;
  const batch = batchOf(requestQueue.takeBatch());
  proposer.latestBatchSize = batch.requests.length;
  const { maxBatchDelay } = constants.parameters;
  proposer.batchDeadline =
    requestQueue.length > 0 ? boundedSum(now, maxBatchDelay, constants.parameters) : undefined;
  propose(r, io, batch);
  return 'proposeBatch';
}

/** 2a with nothing in it: a later operation waits, and there is nothing to ask for. */
function fillGap(r: Proposing, io: Io): string {
  r.proposer.batchDeadline = undefined;
  propose(r, io, EMPTY_BATCH);
  return 'fillGap';
}

/** The first request of a batch that is not full: others have a little while to join it. */
function startBatchTimer({ proposer, constants: { parameters } }: Proposing, io: Io): string {
  proposer.batchDeadline = boundedSum(io.readClock(), parameters.maxBatchDelay, parameters);
  return 'startBatchTimer';
}
