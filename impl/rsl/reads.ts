/**
 * # Reads
 *
 * The leader answers read-only requests from its own state, once a quorum has confirmed that it still leads. One round
 * of messages serves all reads that arrived before it. A read that cannot be answered this way becomes an ordinary
 * request. Pending reads count towards their client's back-pressure limit.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Service } from '../apps/service.ts';
import type { Io } from '../framework/io.ts';
import { BACKLOGS } from '../framework/probes.ts';
import type { AcceptorContext } from './acceptor.ts';
import { isBelow, isSame } from './ballot.ts';
import type { Request } from './batch.ts';
import { enqueueRequest, type RequestContext, retainBytes } from './clientRequests.ts';
import { boundedSum } from './constants.ts';
import { applyRequest, type ExecutorContext } from './executor.ts';
import type { Links } from './links.ts';
import { type Ballot, type Message, marshal, marshalReply } from './messages.ts';
import { type BackPressure, type ClientLoad, REQUEST_COST } from './pendingRequests.ts';
import { hasPromiseQuorum, type ProposerContext } from './proposer.ts';
import type { ReplicaAction } from './roleContext.ts';

interface Round {
  readonly ballot: Ballot;
  readonly reads: readonly Request[];
  /** The reads are answered once all operations before this one are executed. */
  readonly operation: number;
  /** Indices of the replicas that have confirmed the ballot. */
  readonly confirmedBy: Set<number>;
  /** The local time at which the round times out. */
  readonly deadline: number;
}

export class Reads {
  /** The reads for the next round. */
  waiting: readonly Request[] = NONE;
  /** How many rounds have begun. */
  rounds = 0;
  round: Round | undefined;
  /** The estimates of the replies to the waiting reads, and to those of the round. */
  #waitingReplyBytes = 0;
  #roundReplyBytes = 0;
  readonly #loads = new Map<EndPoint, ClientLoad>();
  readonly #backPressure: BackPressure;

  constructor(backPressure: BackPressure) {
    this.#backPressure = backPressure;
    BACKLOGS.emit(() => ({
      'clients with reads': this.#loads.size,
      'estimated bytes of replies to reads': this.replyBytes,
    }));
  }

  get replyBytes(): number {
    return this.#waitingReplyBytes + this.#roundReplyBytes;
  }

  add(read: Request, replyBytes = 0): void {
    this.#waitingReplyBytes += replyBytes;
    if (this.waiting === NONE) this.waiting = [];
    (this.waiting as Request[]).push(read);
    const load = this.#loads.get(read.client) ?? { requests: 0, cost: 0 };
    this.#loads.set(read.client, load);
    const cost = costOf(read);
    load.requests++;
    load.cost += cost;
    this.#backPressure.onAdded(read.client, load, cost);
  }

  start(round: Omit<Round, 'reads' | 'confirmedBy'>): void {
    this.round = { reads: this.waiting, confirmedBy: new Set(), ...round };
    this.waiting = NONE;
    this.#roundReplyBytes = this.#waitingReplyBytes;
    this.#waitingReplyBytes = 0;
    this.rounds++;
  }

  /** Ends the round, and returns its reads. */
  takeRound(): readonly Request[] {
    const reads = this.round?.reads ?? NONE;
    this.round = undefined;
    this.#roundReplyBytes = 0;
    this.#forget(reads);
    return reads;
  }

  /** Removes and returns all reads, including those of the current round. */
  takeAll(): readonly Request[] {
    const { waiting } = this;
    this.waiting = NONE;
    this.#waitingReplyBytes = 0;
    this.#forget(waiting);
    return [...this.takeRound(), ...waiting];
  }

  #forget(reads: readonly Request[]): void {
    for (const read of reads) {
      const load = this.#loads.get(read.client);
      if (load === undefined) continue;
      const cost = costOf(read);
      load.requests--;
      load.cost -= cost;
      if (load.requests === 0) this.#loads.delete(read.client);
      this.#backPressure.onRemoved(read.client, load, cost);
    }
  }
}

const NONE: readonly Request[] = [];

const costOf = ({ request }: Request): number => request.length + REQUEST_COST;

/** The part of a replica that serves reads. */
export type ReadContext = RequestContext
  & ProposerContext
  & ExecutorContext & { readonly reads: Reads; readonly links: Links };

/** If the service's `reads` throws, the request goes through the log, and `handleRequest` decides on it. */
export function isReadOnly(app: Service, request: Uint8Array): boolean {
  try {
    return app.reads?.(request) === true;
  } catch {
    return false;
  }
}

/** Queues a request as a read. Returns `undefined` if it has to go through the log instead. */
export function handleRead(
  r: ReadContext,
  client: EndPoint,
  { seqno, request, isRead }: Message & { type: 'request' },
): string | undefined {
  const { reads, proposer, executor, constants } = r;
  if (!isRead || proposer.phase !== 2) return undefined;
  if (reads.rounds >= constants.parameters.maxInteger) return undefined;
  if (!isReadOnly(executor.app, request)) return undefined;
  r.observer.requestReceived?.(client, seqno);
  reads.add(
    { client, seqno, request: retainBytes(request) },
    executor.app.estimateReply?.(request),
  );
  return 'receiveRead';
}

/** Whether this replica still leads in the ballot of a round, as far as it knows. */
const isLeading = ({ proposer }: ReadContext, { ballot }: Round): boolean =>
  proposer.phase === 2 && isSame(ballot, proposer.maxBallotSent1a);

/** Returns the read action that is due immediately, if any. */
export function nextReadAction(r: ReadContext): ReplicaAction<ReadContext> | undefined {
  const { round, waiting } = r.reads;
  if (round === undefined) {
    if (waiting.length === 0) return undefined;
    return r.proposer.phase === 2 ? startRound : giveUpAfterStepDown;
  }
  if (!isLeading(r, round)) return giveUpAfterStepDown;
  const { operationsComplete: next } = r.executor;
  const isConfirmed =
    next >= round.operation
    && r.policy?.mayExecute?.() !== false
    && r.membership.isQuorum(next, round.confirmedBy)
    && hasPromiseQuorum(r, next);
  return isConfirmed ? answerReads : undefined;
}

/** Requests confirmation from all members that this replica still leads. */
function startRound(r: ReadContext, io: Io): string {
  const { reads, proposer } = r;
  const { parameters } = r.constants;
  const { maxBallotSent1a: ballot, nextOperation, highestVoted } = proposer;
  const operation = Math.max(nextOperation, highestVoted + 1);
  const deadline = boundedSum(io.readClock(), parameters.retryPeriod, parameters);
  reads.start({ ballot, operation, deadline });
  r.broadcast(io, marshal({ type: 'confirm', ballot, round: reads.rounds }));
  return 'startRound';
}

/** Confirms that no higher ballot is promised. */
export function confirm(
  { acceptor }: AcceptorContext,
  io: Io,
  src: EndPoint,
  { ballot, round }: Message & { type: 'confirm' },
): string {
  if (isBelow(ballot, acceptor.maxBallot)) return 'ignore';
  io.send(src, marshal({ type: 'confirmed', ballot, round }));
  return 'confirm';
}

export function collectConfirmation(
  { reads: { rounds, round } }: ReadContext,
  from: number,
  msg: Message & { type: 'confirmed' },
): string {
  if (round === undefined || msg.round !== rounds || !isSame(msg.ballot, round.ballot)) {
    return 'ignore';
  }
  if (round.confirmedBy.has(from)) return 'ignore';
  round.confirmedBy.add(from);
  return 'collectConfirmation';
}

function answerReads(r: ReadContext, io: Io): string {
  for (const { client, seqno, request } of r.reads.takeRound()) {
    io.send(client, marshalReply(seqno, applyRequest(r, client, request)));
    r.observer.replySent?.(client, seqno);
  }
  return 'answerReads';
}

/** Reads the clock only because the protocol's action `giveUpReads` does. */
function giveUpAfterStepDown(r: ReadContext, io: Io): string {
  io.readClock();
  return giveUpReads(r);
}

/** The local time at which to give up the round. The protocol allows any time after its deadline. A round also waits for earlier proposals. */
export const roundDeadline = ({ reads, links }: ReadContext): number =>
  (reads.round?.deadline ?? Number.POSITIVE_INFINITY) + links.voteAllowanceMs;

/** Turns all pending reads into ordinary requests. */
export function giveUpReads(r: ReadContext): string {
  for (const read of r.reads.takeAll()) {
    if ((r.executor.replyCache.get(read.client)?.seqno ?? -1) < read.seqno) enqueueRequest(r, read);
  }
  return 'giveUpReads';
}
