/**
 * # Reads
 *
 * The leader answers requests that change nothing from its own state, once a quorum has confirmed that it
 * still leads: one round of messages for all reads that came before it. What cannot be answered so
 * becomes an ordinary request. Until then reads count as what their client has waiting.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Io } from '../framework/io.ts';
import type { AcceptorContext } from './acceptor.ts';
import { isBelow, isSame } from './ballot.ts';
import type { Request } from './batch.ts';
import { enqueueRequest, type RequestContext, retainBytes } from './clientRequests.ts';
import { boundedSum } from './constants.ts';
import { applyRequest, type ExecutorContext } from './executor.ts';
import { type Ballot, type Message, marshal, marshalReply } from './messages.ts';
import { havePromised, type Proposing } from './proposer.ts';
import type { Act } from './role.ts';
import { type BackPressure, type Load, REQUEST_COST } from './waiting.ts';

interface Round {
  readonly ballot: Ballot;
  readonly reads: readonly Request[];
  /** They are answered when all operations before this one are executed. */
  readonly operation: number;
  /** The places of the replicas that have confirmed the ballot. */
  readonly confirmedBy: Set<number>;
  /** When it has taken too long. */
  readonly deadline: number;
}

export class Reads {
  /** Those that the next round will serve. */
  waiting: readonly Request[] = NONE;
  /** How many rounds have begun. */
  rounds = 0;
  round: Round | undefined;
  readonly #loads = new Map<EndPoint, Load>();
  readonly #backPressure: BackPressure;

  constructor(backPressure: BackPressure) {
    this.#backPressure = backPressure;
  }

  add(read: Request): void {
    if (this.waiting === NONE) this.waiting = [];
    (this.waiting as Request[]).push(read);
    const load = this.#loads.get(read.client) ?? { requests: 0, cost: 0 };
    this.#loads.set(read.client, load);
    const cost = costOf(read);
    load.requests++;
    load.cost += cost;
    this.#backPressure.added(read.client, load, cost);
  }

  start(round: Omit<Round, 'reads' | 'confirmedBy'>): void {
    this.round = { ...round, reads: this.waiting, confirmedBy: new Set() };
    this.waiting = NONE;
    this.rounds++;
  }

  /** Ends the round, and gives its reads. */
  takeRound(): readonly Request[] {
    const reads = this.round?.reads ?? NONE;
    this.round = undefined;
    this.#forget(reads);
    return reads;
  }

  /** Gives all reads. */
  takeAll(): readonly Request[] {
    const { waiting } = this;
    this.waiting = NONE;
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
      this.#backPressure.removed(read.client, load, cost);
    }
  }
}

const NONE: readonly Request[] = [];

const costOf = ({ request }: Request): number => request.length + REQUEST_COST;

/** What is seen of a replica that answers reads. */
export type Reading = RequestContext & Proposing & ExecutorContext & { readonly reads: Reads };

/** Takes a request as a read, if its client asks for that and it is possible. */
export function hearRead(
  r: Reading,
  client: EndPoint,
  { seqno, request, isRead }: Message & { type: 'request' },
): string | undefined {
  const { reads, proposer, executor, constants } = r;
  if (!isRead || proposer.phase !== 2) return undefined;
  if (reads.rounds >= constants.parameters.maxInteger) return undefined;
  if (executor.app.reads?.(request) !== true) return undefined;
  r.observer.requestReceived?.(client, seqno);
  reads.add({ client, seqno, request: retainBytes(request) });
  return 'receiveRead';
}

/** Whether this replica still leads in the ballot of a round, as far as it knows. */
const isLeading = ({ proposer }: Reading, { ballot }: Round): boolean =>
  proposer.phase === 2 && isSame(ballot, proposer.maxBallotSent1a);

/** What is to be done at once about reads. */
export function nextForReads(r: Reading): Act<Reading> | undefined {
  const { round, waiting } = r.reads;
  if (round === undefined) {
    if (waiting.length === 0) return undefined;
    return r.proposer.phase === 2 ? startRound : passReads;
  }
  if (!isLeading(r, round)) return passReads;
  const { operationsComplete: next } = r.executor;
  const isConfirmed =
    next >= round.operation
    && r.membership.isQuorum(next, round.confirmedBy)
    && havePromised(r, next);
  return isConfirmed ? answerReads : undefined;
}

/** Asks all members whether this replica still leads. */
function startRound(r: Reading, io: Io): string {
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
  { reads: { rounds, round } }: Reading,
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

function answerReads(r: Reading, io: Io): string {
  for (const { client, seqno, request } of r.reads.takeRound()) {
    io.send(client, marshalReply(seqno, applyRequest(r, client, request)));
    r.observer.replySent?.(client, seqno);
  }
  return 'answerReads';
}

/** Another replica leads. */
function passReads(r: Reading, io: Io): string {
  io.readClock();
  return giveUpReads(r);
}

/** All reads become ordinary requests. */
export function giveUpReads(r: Reading): string {
  for (const read of r.reads.takeAll()) {
    if ((r.executor.replyCache.get(read.client)?.seqno ?? -1) < read.seqno) enqueueRequest(r, read);
  }
  return 'giveUpReads';
}
