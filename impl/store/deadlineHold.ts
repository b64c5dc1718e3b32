/**
 * # Requests wait while their keys are past their deadlines
 *
 * A key with a deadline expires only after a `wallTick`; see `spec/apps/storeTime.ts`. So a client's request stays in its inbox
 * while it names a key whose deadline was before the request's arrival. Later deadlines do not delay it further. The leader
 * ticks without a pause meanwhile. A tick expires a limited number of keys, so the server has the awaited ones expired first.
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
import type { ByteString } from '../apps/fields.ts';
import { MAX_LIST_LENGTH } from '../apps/messages.ts';
import { monotonicClock } from '../framework/hostRunner.ts';
import type { ReceivedPacket } from '../framework/io.ts';
import type { ClientTurns } from '../network/flow/inboxes.ts';
import type { Batch } from '../rsl/batch.ts';
import { isRequest, parse } from '../rsl/messages.ts';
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

/** An `expireOverdue` takes no further key once it has this many bytes of them. */
const MAX_KEYS_BYTES = 1024 * 1024;

const NEVER = Number.POSITIVE_INFINITY;

interface Arrival {
  /** By the wall clock. */
  readonly at: number;
  /** The server's own requests from this sequence number on were sent after the arrival. */
  readonly barrier: number;
}

interface Waiting extends Arrival {
  readonly message: Uint8Array;
  /** The keys that it names, and `undefined` for a range or a count. It is decoded only if some key is overdue. */
  keys?: readonly (ByteString | undefined)[];
}

type OwnRequests = Pick<LocalRequests, 'endPoint' | 'nextSeqno' | 'isBusy' | 'send'>;

export class DeadlineHold implements ClientTurns {
  /** Clients are not told that the server is busy. If it is cut off, they must try the others. */
  readonly isPacing = false;
  readonly #requests: OwnRequests;
  readonly #readiness: Pick<Readiness, 'hasCaughtUp'>;
  readonly #replica: () => Replica | undefined;
  readonly #held = new Map<EndPoint, Waiting & { release(): void }>();
  /** Lacks the messages that had no reason to wait when they arrived. */
  readonly #arrivals = new WeakMap<Uint8Array, Arrival>();
  /** The message for which `mustWait` has last returned true. */
  #waiting: Waiting = { at: 0, barrier: 0, message: new Uint8Array() };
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
    if (replica !== undefined && !this.#mayHold(replica)) return;
    const arrival = this.#arrivalNow();
    for (const message of messages) this.#arrivals.set(message, arrival);
  }

  mustWait({ src, bytes }: ReceivedPacket): boolean {
    const replica = this.#replica();
    if (replica === undefined) return false;
    const voted = this.#firstVotedDeadline(replica);
    if (voted === NEVER && !this.#mayHold(replica)) return false;
    if (src === this.#requests.endPoint || !isRequest(bytes)) return false;
    this.#waiting = { ...(this.#arrivals.get(bytes) ?? this.#arrivalNow()), message: bytes };
    return !this.#mayPass(replica, this.#waiting, voted);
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
    const voted = this.#firstVotedDeadline(replica);
    for (const [client, held] of this.#held) {
      if (!this.#mayPass(replica, held, voted)) continue;
      this.#held.delete(client);
      held.release();
    }
    if (this.#held.size > 0 && !replica.leads) this.#keepNoOpPending(replica);
  }

  /** Sends a request to expire the overdue keys that clients wait for. Returns false if there are none. */
  expireAwaitedKeys(): boolean {
    const replica = this.#replica();
    const keys: ByteString[] = [];
    let bytes = 0;
    for (const key of this.#held.values().flatMap((held) => held.keys ?? [])) {
      if (keys.length === MAX_LIST_LENGTH || bytes >= MAX_KEYS_BYTES) break;
      if (key === undefined || !replica || !timeOf(replica).isOverdue(key)) continue;
      keys.push(key);
      bytes += key.length;
    }
    if (keys.length > 0) this.#requests.send({ type: 'expireOverdue', keys });
    return keys.length > 0;
  }

  #arrivalNow(): Arrival {
    return { at: Date.now(), barrier: this.#requests.nextSeqno };
  }

  #mayHold(replica: Replica): boolean {
    return timeOf(replica).deadlines.size > 0 || this.#needsBarrier(replica);
  }

  #mayPass(replica: Replica, waiting: Waiting, voted: number): boolean {
    // The wall clock may have been set back since the arrival.
    const at = Math.min(waiting.at, Date.now());
    if (voted < at || this.#seesExpiredKey(replica, waiting, at)) return false;
    const executed = replica.executor.replyCache.get(this.#requests.endPoint)?.seqno ?? -1;
    return executed >= waiting.barrier || !this.#needsBarrier(replica);
  }

  /** True if the request would see a key whose deadline is before `at`, by this server's wall clock. */
  #seesExpiredKey(replica: Replica, waiting: Waiting, at: number): boolean {
    const time = timeOf(replica);
    const { firstDeadline } = time.deadlines;
    if (firstDeadline >= at) return false;
    const leaderAt = replica.leads ? at : at - this.#skew.ms;
    waiting.keys ??= keysIn(waiting.message);
    return waiting.keys.some((key) =>
      key === undefined
        ? Math.max(firstDeadline, time.wall) < leaderAt
        : time.isOverdue(key) || (time.deadlineOf(key) ?? NEVER) < leaderAt,
    );
  }

  #needsBarrier(replica: Replica): boolean {
    if (replica.leads) return false;
    const { wall, deadlines } = timeOf(replica);
    return !this.#hasCaughtUp || wall > 0 || deadlines.size > 0;
  }

  /** The earliest deadline that may be acknowledged but is not executed here, by this server's wall clock. */
  #firstVotedDeadline({ executor, proposer, acceptor, leads }: Replica): number {
    const next = executor.operationsComplete;
    if (!leads)
      return acceptor.hasVotedFrom(next)
        ? deadlineInVotes(acceptor.votes, next) + this.#skew.ms
        : NEVER;
    // The promises omit some operations that this leader lacks.
    if (next < proposer.maxTruncationPoint) return Number.NEGATIVE_INFINITY;
    // Its own proposals are not acknowledged before it has executed them, so only those of earlier leaders count.
    return proposer.highestVoted >= next ? deadlineInVotes(proposer.votes, next) : NEVER;
  }

  #keepNoOpPending({ election }: Replica): void {
    const requests = this.#requests;
    const now = monotonicClock();
    const isDue = now >= this.#noOpSentAt + NO_OP_INTERVAL_MS;
    if (!isDue || requests.isBusy || election.waiting.countOf(requests.endPoint) > 0) return;
    this.#noOpSentAt = now;
    if (!this.expireAwaitedKeys()) requests.send(NO_OP);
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
    DEADLINES.get(batch)
    ?? batch.requests
      .flatMap(({ request }) => leavesOf(decodeRequest(request)))
      .reduce((first, leaf) => Math.min(first, leaf.deadline ?? NEVER), NEVER);
  DEADLINES.set(batch, deadline);
  return deadline;
}

function keysIn(message: Uint8Array): readonly (ByteString | undefined)[] {
  const parsed = parse(message, false);
  const request = parsed?.type === 'request' ? decodeRequest(parsed.request) : undefined;
  return leavesOf(request).map((leaf) => leaf.key);
}

type Request = ReturnType<typeof decodeRequest>;

interface Leaf {
  readonly type: string;
  readonly key?: ByteString;
  readonly deadline?: number;
}

/** Returns the operations, conditions and other requests that contain no further ones. */
function leavesOf(request: Request): readonly Leaf[] {
  if (request === undefined) return [];
  switch (request.type) {
    case 'transaction':
      return [...request.conditions, ...request.operations, ...request.otherwise];
    case 'batch':
      return [...request.watched, ...request.requests.flatMap(leavesOf)];
    case 'as':
      return leavesOf(request.request);
    case 'each':
      return request.requests
        .map((part) => decodeRequest(part))
        .filter(isPart)
        .flatMap(leavesOf);
    default:
      return [request];
  }
}

/** The store rejects an `each` inside another one. */
const isPart = (request: Request): boolean =>
  (request?.type === 'as' ? request.request : request)?.type !== 'each';
