/**
 * # The requests of a session
 *
 * Requests are queued in order of submission, and get a number when the window admits them. They are then *in flight*
 * until they are answered, fail or are abandoned. No number is reused. `seqnos.ts` maps them to those on the wire.
 *
 * A read bypasses the log only if no logged request is in flight, and logged requests wait for such reads. So requests
 * take effect in order. While a write is in flight, a new read goes through the log too. While only logged reads are in
 * flight, it waits instead: otherwise a stream of overlapping reads would never bypass the log again.
 */

import type { ListNode } from '../../client/linkedList.ts';
import { NumberedQueue } from '../../client/numberedQueue.ts';
import { WaitingRequests } from '../../client/waitingRequests.ts';
import { BACKLOGS, Limit, Probe } from '../../framework/probes.ts';
import { requestMessage } from './messages.ts';

/** The defaults of a client's options. */
export const MAX_IN_FLIGHT = new Limit(128, {
  name: 'inFlight',
  scope: 'replicaServer',
  small: [1, 2],
  goal: 'a client library has too many requests in flight',
});
export const MAX_IN_FLIGHT_BYTES = new Limit(32 * 1024 * 1024, {
  name: 'inFlightBytes',
  scope: 'replicaServer',
  small: [50, 500],
  goal: 'a client library has too many bytes in flight',
});

const OVERTAKEN = new Probe(
  'replicaRare',
  'a client library receives the reply to a later request first',
);

export interface WindowLimits {
  /** Maximum number of requests in flight. The rest are queued. */
  readonly inFlight: number;
  /** Maximum total size of the requests in flight. A single request may exceed it. */
  readonly inFlightBytes: number;
}

export type RequestFailure = 'timeout' | 'overtaken';

/** Receives a request's outcome. Either `replied` or `failed` is called, once, unless the request is abandoned. */
export interface ReplyHandler {
  /** `reply` is a view of the receive buffer, unless `isCopy`. */
  replied(reply: Uint8Array | number, isCopy?: boolean): void;
  /** The request timed out, or will never be answered: a later one was, or the servers have forgotten it. */
  failed(reason: RequestFailure): void;
  /** Called whenever the request is the oldest, and is resent for lack of a reply. It must not call the session. */
  onOverdue?(): void;
  /** Once this is aborted, the request is not admitted; its caller will abandon it. */
  readonly signal?: AbortSignal | undefined;
}

export interface SessionRequest {
  /** The encoded message. */
  message: Uint8Array;
  readonly waiter: ReplyHandler;
  /** True if the caller declared the request read-only. */
  readonly reads: boolean;
  /** True if it was admitted as a read that bypasses the log. */
  isRead: boolean;
  readonly submittedAt: number;
  /** When the request times out. */
  readonly deadline: number;
  /** The servers that it has been sent to. */
  asked: number[];
  /** The request's node in the queue. */
  entry: ListNode<this> | undefined;
  /** Its number in the session, from which `seqnos.ts` derives its sequence number. `undefined` while it is queued. */
  number: number | undefined;
  sentAt: number;
  /** How many requests were in flight when it was admitted, itself included. */
  inFlight?: number;
  /** When a later request was first seen to be answered. */
  overtakenAt: number;
}

const NEVER = Number.POSITIVE_INFINITY;

export class RequestWindow {
  readonly #limits: WindowLimits;
  readonly #waiting = new WaitingRequests<SessionRequest>();
  /** Indexed by number, from the oldest in flight. Settled requests leave `undefined`. */
  readonly #numbered = new NumberedQueue<SessionRequest | undefined>(0);
  #inFlight = 0;
  #bytesInFlight = 0;
  /** How many requests in flight bypass the log: either none or all. */
  #readsInFlight = 0;
  #writesInFlight = 0;
  /** All lower numbers in flight have been marked as overtaken. */
  #overtakenBelow = 0;
  #firstOvertaken = NEVER;
  #firstDeadline = NEVER;

  constructor(limits: WindowLimits) {
    this.#limits = limits;
    BACKLOGS.emit(() => ({
      'waiting requests': this.#waiting.length,
      'requests in flight': this.#inFlight,
      'bytes in flight': this.#bytesInFlight,
      'reads in flight': this.#readsInFlight,
      'writes in flight': this.#writesInFlight,
    }));
  }

  get waiting(): number {
    return this.#waiting.length;
  }

  get inFlight(): number {
    return this.#inFlight;
  }

  get bytesInFlight(): number {
    return this.#bytesInFlight;
  }

  /** The lowest number that may be in flight. */
  get oldest(): number {
    return this.#numbered.first;
  }

  /** The next number to assign. */
  get next(): number {
    return this.#numbered.next;
  }

  /** When to look for requests that have timed out. */
  get firstDeadline(): number {
    return this.#firstDeadline;
  }

  /** A lower bound of all `overtakenAt` times. */
  get firstOvertaken(): number {
    return this.#firstOvertaken;
  }

  /** The request in flight with this number. */
  get(number: number): SessionRequest | undefined {
    return this.#numbered.at(number);
  }

  /** Queues a request. Its bytes are copied. */
  add(
    request: Uint8Array,
    deadline: number,
    waiter: ReplyHandler,
    reads = false,
    now = 0,
  ): SessionRequest {
    const added: SessionRequest = {
      message: requestMessage(request),
      waiter,
      reads,
      isRead: false,
      submittedAt: now,
      deadline,
      asked: [],
      entry: undefined,
      number: undefined,
      sentAt: NEVER,
      inFlight: 1,
      overtakenAt: NEVER,
    };
    this.#waiting.add(added);
    this.#firstDeadline = Math.min(this.#firstDeadline, deadline);
    return added;
  }

  /**
   * Assigns numbers to the queued requests that fit in the window. Returns true if there were any. `mayRead`
   * allows reads to bypass the log.
   */
  admit(mayRead: boolean, now = 0): boolean {
    const before = this.next;
    let nextEntry: ListNode<SessionRequest> | undefined;
    for (let entry = this.#waiting.first; entry !== undefined; entry = nextEntry) {
      nextEntry = entry.after;
      const request = entry.item;
      if (request.waiter.signal?.aborted) continue;
      const bytes = this.#bytesInFlight + request.message.length;
      const count = this.#inFlight;
      if (MAX_IN_FLIGHT.hitIf(count >= this.#limits.inFlight)) break;
      if (count > 0 && MAX_IN_FLIGHT_BYTES.hitIf(bytes > this.#limits.inFlightBytes)) break;
      const isRead = mayRead && request.reads && this.#writesInFlight === 0;
      // Either all requests in flight bypass the log, or none does. A request of the other kind waits.
      if (this.#readsInFlight !== (isRead ? count : 0)) break;
      if (this.#waiting.shedIfLate(request, now)) continue;
      if (!this.#waiting.mayJoin(request, count, now)) break;
      this.#waiting.delete(request);
      request.inFlight = count + 1;
      if (!request.reads) this.#writesInFlight++;
      request.isRead = isRead;
      if (isRead) this.#readsInFlight++;
      request.number = this.next;
      this.#numbered.push(request);
      this.#inFlight++;
      this.#bytesInFlight = bytes;
    }
    return this.next > before;
  }

  /** Removes a request, whether it is queued or in flight. */
  remove(request: SessionRequest): void {
    this.#waiting.delete(request);
    const { number } = request;
    if (number === undefined || this.get(number) !== request) return;
    this.#numbered.replace(number, undefined);
    this.#inFlight--;
    this.#bytesInFlight -= request.message.length;
    if (request.isRead) this.#readsInFlight--;
    if (!request.reads) this.#writesInFlight--;
    while (this.oldest < this.next && this.get(this.oldest) === undefined) this.#numbered.shift();
  }

  /** Puts a request in flight back at the front of the queue, as if it had never been sent. */
  requeue(request: SessionRequest): void {
    this.remove(request);
    // A connection may still hold the bytes, with the old sequence number.
    request.message = new Uint8Array(request.message);
    request.asked.length = 0;
    request.number = undefined;
    request.sentAt = NEVER;
    request.overtakenAt = NEVER;
    this.#waiting.addFirst(request);
  }

  onBusy(at: number): void {
    this.#waiting.onBusy(at);
  }

  onReply(request: SessionRequest, now: number): void {
    this.#waiting.onReply(request.sentAt, now, request);
    this.remove(request);
  }

  onLateReply(now: number): void {
    this.#waiting.onLateReply(now);
  }

  clear(): void {
    this.#waiting.clear();
    while (this.oldest < this.next) this.#numbered.shift();
    this.#inFlight = 0;
    this.#bytesInFlight = 0;
    this.#readsInFlight = 0;
    this.#writesInFlight = 0;
  }

  /** Marks all requests below `number` as overtaken: it is settled, so they will not be answered. */
  overtake(number: number, now: number): void {
    for (let seqno = Math.max(this.oldest, this.#overtakenBelow); seqno < number; seqno++) {
      const request = this.get(seqno);
      if (request === undefined) continue;
      OVERTAKEN.hit();
      request.overtakenAt = now;
      this.#firstOvertaken = Math.min(this.#firstOvertaken, now);
    }
    this.#overtakenBelow = Math.max(this.#overtakenBelow, number);
  }

  /** Removes and returns the requests that timed out, or were overtaken at least `graceMs` ago. */
  expire(now: number, graceMs: number): readonly (readonly [SessionRequest, RequestFailure])[] {
    const failed: [SessionRequest, RequestFailure][] = [];
    if (now < this.#firstDeadline && now < this.#firstOvertaken + graceMs) return failed;
    this.#firstDeadline = NEVER;
    this.#firstOvertaken = NEVER;
    for (const request of [...this.#numbered, ...this.#waiting.items]) {
      if (request === undefined) continue;
      if (now >= request.overtakenAt + graceMs) failed.push([request, 'overtaken']);
      else if (now >= request.deadline) failed.push([request, 'timeout']);
      else {
        this.#firstDeadline = Math.min(this.#firstDeadline, request.deadline);
        this.#firstOvertaken = Math.min(this.#firstOvertaken, request.overtakenAt);
      }
    }
    for (const [request, reason] of failed) {
      if (reason === 'timeout') this.#waiting.onTimeout(request, request.sentAt, now);
      this.remove(request);
    }
    this.#firstDeadline = Math.max(this.#firstDeadline, now + this.#waiting.searchIntervalMs);
    return failed;
  }
}
