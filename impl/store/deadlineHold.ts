/**
 * # Requests wait while a key is past its deadline
 *
 * A key with a deadline expires only at a `wallTick`; see `spec/apps/storeTime.ts`. So a client's request stays in its inbox
 * until no key is left whose deadline was before the request's arrival. Later deadlines do not delay it further. The leader
 * ticks without a pause meanwhile.
 *
 * A leader proposes requests in the order in which it has received them, even as a follower. Its tick could not overtake
 * them, so followers hold requests, too. A follower may not even have received an acknowledged deadline. So it first sends a
 * no-op through the log, as a *barrier*, and executes up to that. The no-op also lets it replace a dead leader, which replicas
 * do only while a request is pending.
 *
 * A store that has never had a deadline needs no barrier, once the server has caught up after its start. Its first deadline
 * may exist only in votes when a leader fails, so those count as well.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import { monotonicClock } from '../framework/hostRunner.ts';
import type { ReceivedPacket } from '../framework/io.ts';
import type { ClientTurns } from '../network/flow/inboxes.ts';
import type { Batch } from '../rsl/batch.ts';
import { isRequest } from '../rsl/messages.ts';
import type { Replica } from '../rsl/replica.ts';
import { type LocalRequests, NO_OP } from './localRequests.ts';
import type { StoreStateMachine } from './machine/store.ts';
import { decodeRequest } from './machine/storeMessages.ts';
import type { Readiness } from './readiness.ts';

/** A follower whose wall clock is further ahead of the leader's ticks subtracts the difference. */
const MAX_SKEW_MS = 500;

/** It does so only if the ticks stay behind for this long, because a new leader first repeats old ones. */
const SKEW_CONFIRMATION_MS = 500;

const NO_OP_INTERVAL_MS = 100;

const NEVER = Number.POSITIVE_INFINITY;

interface Arrival {
  /** By the wall clock. */
  readonly at: number;
  /** The server's own requests from this sequence number on were sent after the arrival. */
  readonly barrier: number;
}

type OwnRequests = Pick<LocalRequests, 'endPoint' | 'nextSeqno' | 'isBusy' | 'send'>;

export class DeadlineHold implements ClientTurns {
  /** Clients are not told that the server is busy. If it is cut off, they must try the others. */
  readonly isPacing = false;
  readonly #requests: OwnRequests;
  readonly #readiness: Pick<Readiness, 'hasCaughtUp'>;
  readonly #replica: () => Replica | undefined;
  readonly #held = new Map<EndPoint, Arrival & { release(): void }>();
  /** Lacks the messages that had no reason to wait when they arrived. */
  readonly #arrivals = new WeakMap<Uint8Array, Arrival>();
  /** The arrival of the message for which `mustWait` has last returned true. */
  #waiting: Arrival = { at: 0, barrier: 0 };
  /** How many operations the replica had executed when it started. */
  #recovered: number | undefined;
  /** True once it has executed more, and has caught up with a quorum. */
  #hasCaughtUp = false;
  #noOpSentAt = Number.NEGATIVE_INFINITY;
  /** The store's wall clock at the last check. */
  #wall: number | undefined;
  readonly #skew = new ClockSkew();

  constructor(
    requests: OwnRequests,
    readiness: Pick<Readiness, 'hasCaughtUp'>,
    replica: () => Replica | undefined,
  ) {
    this.#requests = requests;
    this.#readiness = readiness;
    this.#replica = replica;
  }

  /** True while a request waits for a key of this server's store to expire. */
  get isWaitingForTick(): boolean {
    const replica = this.#held.size > 0 ? this.#replica() : undefined;
    if (replica === undefined) return false;
    const { firstDeadline } = timeOf(replica).deadlines;
    return this.#held.values().some(({ at }) => firstDeadline < at);
  }

  noteArrival(messages: readonly Uint8Array[]): void {
    const replica = this.#replica();
    const mayWait = !replica || timeOf(replica).deadlines.size > 0 || this.#needsBarrier(replica);
    if (!mayWait) return;
    const arrival = this.#arrivalNow();
    for (const message of messages) this.#arrivals.set(message, arrival);
  }

  mustWait({ src, bytes }: ReceivedPacket): boolean {
    const replica = this.#replica();
    if (replica === undefined) return false;
    const deadline = this.#firstDeadline(replica);
    if (deadline === NEVER && !this.#needsBarrier(replica)) return false;
    if (src === this.#requests.endPoint || !isRequest(bytes)) return false;
    this.#waiting = this.#arrivals.get(bytes) ?? this.#arrivalNow();
    return !this.#mayPass(replica, this.#waiting, deadline);
  }

  enqueue(client: EndPoint, release: () => void): void {
    this.#held.get(client)?.release();
    this.#held.set(client, { ...this.#waiting, release });
  }

  /** Releases the clients that need not wait any more. Call after the replica has started or taken steps. */
  check(): void {
    const replica = this.#replica();
    if (replica === undefined) return;
    const { operationsComplete } = replica.executor;
    this.#recovered ??= operationsComplete;
    this.#hasCaughtUp ||=
      operationsComplete > this.#recovered && this.#readiness.hasCaughtUp(replica);
    const { wall } = timeOf(replica);
    // The ticks that a lagging replica executes are old.
    if (wall !== (this.#wall ?? wall) && this.#readiness.hasCaughtUp(replica))
      this.#skew.observe(wall);
    this.#wall = wall;
    if (this.#held.size === 0) return;
    const deadline = this.#firstDeadline(replica);
    for (const [client, held] of this.#held) {
      if (!this.#mayPass(replica, held, deadline)) continue;
      this.#held.delete(client);
      held.release();
    }
    if (this.#held.size > 0 && !replica.leads) this.#keepNoOpPending(replica);
  }

  #arrivalNow(): Arrival {
    return { at: Date.now(), barrier: this.#requests.nextSeqno };
  }

  #mayPass(replica: Replica, { at, barrier }: Arrival, deadline: number): boolean {
    // The wall clock may have been set back since the arrival.
    if (deadline < Math.min(at, Date.now())) return false;
    const executed = replica.executor.replyCache.get(this.#requests.endPoint)?.seqno ?? -1;
    return executed >= barrier || !this.#needsBarrier(replica);
  }

  #needsBarrier(replica: Replica): boolean {
    if (replica.leads) return false;
    const { wall, deadlines } = timeOf(replica);
    return !this.#hasCaughtUp || wall > 0 || deadlines.size > 0;
  }

  /** The earliest deadline that a key may have, by this server's wall clock. */
  #firstDeadline(replica: Replica): number {
    const { executor, proposer, acceptor, leads } = replica;
    const next = executor.operationsComplete;
    const { deadlines, wall } = timeOf(replica);
    const { firstDeadline } = deadlines;
    // Keys are left that the leader's clock has passed, too.
    if (firstDeadline < wall && !leads) return firstDeadline;
    if (!leads) {
      const voted = acceptor.hasVotedFrom(next) ? deadlineInVotes(acceptor.votes, next) : NEVER;
      return Math.min(firstDeadline, voted) + this.#skew.ms;
    }
    // The promises omit some operations that this leader lacks.
    if (next < proposer.maxTruncationPoint) return Number.NEGATIVE_INFINITY;
    // Its own proposals are not acknowledged before it has executed them, so only those of earlier leaders count.
    const promised = proposer.highestVoted >= next ? deadlineInVotes(proposer.votes, next) : NEVER;
    return Math.min(firstDeadline, promised);
  }

  #keepNoOpPending({ election }: Replica): void {
    const requests = this.#requests;
    const now = monotonicClock();
    const isDue = now >= this.#noOpSentAt + NO_OP_INTERVAL_MS;
    if (!isDue || requests.isBusy || election.waiting.countOf(requests.endPoint) > 0) return;
    this.#noOpSentAt = now;
    requests.send(NO_OP);
  }
}

/** How far this server's wall clock is ahead of the leader's, if that would delay requests for long. */
class ClockSkew {
  ms = 0;
  #aheadSince: number | undefined;

  /** `wall` is the leader's clock in a tick that was just executed. */
  observe(wall: number): void {
    const skew = Date.now() - wall;
    const now = monotonicClock();
    this.#aheadSince = skew > MAX_SKEW_MS ? (this.#aheadSince ?? now) : undefined;
    this.ms = now - (this.#aheadSince ?? now) >= SKEW_CONFIRMATION_MS ? skew : 0;
  }
}

const timeOf = ({ executor }: Replica) => (executor.app as StoreStateMachine).time;

/** So that each batch is decoded once. */
const DEADLINES = new WeakMap<Batch, number>();

/** The earliest deadline that the votes from this operation on would set. */
function deadlineInVotes(
  votes: ReadonlyMap<number, { readonly batch: Batch }>,
  from: number,
): number {
  let first = NEVER;
  for (const [operation, { batch }] of votes)
    if (operation >= from) first = Math.min(first, deadlineInBatch(batch));
  return first;
}

function deadlineInBatch(batch: Batch): number {
  const deadline =
    DEADLINES.get(batch) ?? earliest(batch.requests.map(({ request }) => decodeRequest(request)));
  DEADLINES.set(batch, deadline);
  return deadline;
}

type Request = ReturnType<typeof decodeRequest>;

const earliest = (requests: readonly Request[]): number =>
  requests.reduce((first, request) => Math.min(first, deadlineIn(request)), NEVER);

function deadlineIn(request: Request): number {
  switch (request?.type) {
    case 'expireAt':
      return request.deadline;
    case 'transaction':
      return earliest([...request.operations, ...request.otherwise]);
    case 'batch':
      return earliest(request.requests);
    case 'as':
      return deadlineIn(request.request);
    case 'each':
      return earliest(request.requests.map((part) => decodeRequest(part)).filter(isPart));
    default:
      return NEVER;
  }
}

/** The store rejects an `each` inside another one. */
const isPart = (request: Request): boolean =>
  (request?.type === 'as' ? request.request : request)?.type !== 'each';
