/**
 * # Requests that wait to be sent
 *
 * The queue of the RSL and SHT clients. If requests arrive faster than they are answered, a plain queue grows until
 * each is sent just before its deadline. All are then executed, and all time out. So once that has happened, the queue
 * *sheds* those with too little time left: they are never sent, and time out at their deadlines. Requests also wait here
 * instead of in an overloaded service; see `congestionWindow.ts`.
 *
 * In an outage, requests time out in the same way. But the service is then silent, and may be quick when it returns. So
 * the time that a request has spent in an outage never counts.
 */
import { REPORT_INTERVAL_MS } from '../network/peers/progressReports.ts';
import { CongestionWindow } from './congestionWindow.ts';
import type { Sample } from './fixedLatency.ts';
import { LinkedList, type ListNode } from './linkedList.ts';

interface Waiting<Request> {
  readonly submittedAt?: number;
  /** A request without one is never shed. */
  readonly deadline?: number;
  /** True if it overtakes the others, and is neither shed nor held back. */
  readonly isUrgent?: boolean;
  /** The request's node in the queue. */
  entry?: ListNode<Request> | undefined;
  /** How many requests were in flight when it left the queue, itself included. */
  readonly inFlight?: number;
}

/** A request is sent only with this multiple of the expected time left. */
const SAFETY_FACTOR = 3;

/**
 * A silence of this many timeouts counts as an outage. After a late reply it must be longer, because an overloaded
 * service replies only after each batch.
 */
const OUTAGE_TIMEOUTS = { normal: 0.5, afterLateReply: 2 };

/** The search for expired requests visits at most this many per millisecond, on average. */
const VISITS_PER_MS = 1000;

export class WaitingRequests<Request extends Waiting<Request>> {
  readonly #queue = new LinkedList<Request>();
  readonly #shed = new Set<Request>();
  readonly #window = new CongestionWindow();
  #lastUrgent: ListNode<Request> | undefined;
  /** The expected time from sending a request to its reply, while the service is overloaded. Otherwise 0. */
  #replyMs = 0;
  #repliedAt = Number.NEGATIVE_INFINITY;
  #wasReplyLate = false;
  #busyAt = Number.NEGATIVE_INFINITY;
  /** Only requests sent from this time on can raise `#replyMs`. It is infinite during an outage. */
  #measuredFrom = Number.NEGATIVE_INFINITY;

  get length(): number {
    return this.#queue.length + this.#shed.size;
  }

  get first(): ListNode<Request> | undefined {
    return this.#queue.first;
  }

  /** A copy of all requests, including those that were shed. */
  get items(): readonly Request[] {
    return [...this.#shed, ...this.#queue.items];
  }

  /** The minimum interval between two searches for expired requests. */
  get searchIntervalMs(): number {
    return Math.floor(this.length / VISITS_PER_MS);
  }

  /** An urgent request goes ahead of the others, but behind the previous urgent one. */
  add(request: Request): void {
    if (this.length === 0) this.#replyMs = 0;
    if (request.isUrgent) {
      const previous = this.#lastUrgent?.isListed ? this.#lastUrgent : undefined;
      request.entry = this.#queue.addAfter(previous, request);
      this.#lastUrgent = request.entry;
    } else request.entry = this.#queue.add(request);
  }

  addFirst(request: Request): void {
    request.entry = this.#queue.addAfter(undefined, request);
  }

  delete(request: Request): void {
    this.#queue.delete(request.entry);
    if (this.#shed.size > 0) this.#shed.delete(request);
  }

  /** Removes and returns the requests that were not shed. */
  takeQueued(): readonly Request[] {
    const { items } = this.#queue;
    this.#queue.clear();
    return items;
  }

  clear(): void {
    this.#queue.clear();
    this.#shed.clear();
  }

  /** Sheds the request if it has used up most of its time and is unlikely to be answered in the rest. */
  shedIfLate(request: Request, now: number): boolean {
    if (request.isUrgent) return false;
    const { submittedAt = now, deadline = Number.POSITIVE_INFINITY } = request;
    const leftMs = deadline - now;
    if (leftMs >= Math.min(SAFETY_FACTOR * this.#replyMs, now - submittedAt)) return false;
    this.#queue.delete(request.entry);
    this.#shed.add(request);
    return true;
  }

  /** True if the request may be sent in addition to those in flight. Only an overloaded service limits that. */
  mayJoin(request: Request, inFlight: number, now: number): boolean {
    return request.isUrgent === true || this.#window.admits(inFlight, timeoutOf(request), now);
  }

  /** A timeout shows an outage if the service has been silent, and otherwise overload. */
  onTimeout(request: Request, sentAt: number, now: number): void {
    const { submittedAt = 0 } = request;
    const silence = this.#wasReplyLate ? OUTAGE_TIMEOUTS.afterLateReply : OUTAGE_TIMEOUTS.normal;
    if (now - this.#repliedAt > silence * (now - submittedAt)) {
      this.#replyMs = 0;
      this.#measuredFrom = Number.POSITIVE_INFINITY;
      this.#window.reset();
    } else if (sentAt >= this.#measuredFrom && sentAt <= now) {
      const sample = this.#sampleOf(request, sentAt, now);
      this.#window.onTimeout(sample, now);
      this.#onOverload(sample, now);
    }
  }

  /**
   * Records a reply that `answered` requests share. `#replyMs` falls at once, but rises only once in a round trip, so
   * that the slow replies after a short outage hardly change it.
   */
  onReply(sentAt: number, now: number, request: Waiting<Request> = {}, answered = 1): void {
    const inFlightMs = now - sentAt;
    const sample = this.#sampleOf(request, sentAt, now);
    // A server that reports that it is busy has no outage, so a slow reply shows overload before any timeout.
    // But reports outlast their cause, so they say nothing about a reply that is quicker than their interval.
    const isSlow = inFlightMs >= Math.max(sample.timeoutMs / SAFETY_FACTOR, REPORT_INTERVAL_MS);
    if (sample.isBusy && isSlow) this.#onOverload(sample, now);
    this.#onSignOfLife(now);
    this.#wasReplyLate = false;
    this.#window.onReply(sample, answered, now);
    if (inFlightMs <= this.#replyMs) {
      this.#replyMs = inFlightMs;
    } else if (this.#replyMs > 0 && sentAt >= this.#measuredFrom) {
      this.#replyMs = Math.min(inFlightMs, SAFETY_FACTOR * this.#replyMs);
      this.#measuredFrom = now;
    }
  }

  /** A reply to a request that has ended still shows that there is no outage. */
  onLateReply(now: number): void {
    this.#onSignOfLife(now);
    this.#wasReplyLate = true;
  }

  /**
   * Records when a server last reported `busy`, which rules out an outage. Call it before a slow reply or a timeout.
   */
  onBusy(at: number): void {
    if (at <= this.#busyAt) return;
    this.#busyAt = at;
    this.#window.onBusy(at);
    if (at > this.#repliedAt) this.#onSignOfLife(at);
  }

  #onSignOfLife(at: number): void {
    this.#repliedAt = at;
    this.#measuredFrom = Math.min(this.#measuredFrom, at);
  }

  #sampleOf(request: Waiting<Request>, sentAt: number, now: number): Sample {
    const { inFlight = 1, submittedAt = sentAt } = request;
    return {
      waitedMs: sentAt - submittedAt,
      tookMs: now - sentAt,
      timeoutMs: timeoutOf(request),
      inFlight,
      isBusy: this.#busyAt > sentAt,
    };
  }

  #onOverload(sample: Sample, now: number): void {
    this.#replyMs = Math.max(this.#replyMs, sample.tookMs);
    this.#window.onOverload(sample, now);
  }
}

const timeoutOf = ({
  submittedAt = 0,
  deadline = Number.POSITIVE_INFINITY,
}: Waiting<unknown>): number => deadline - submittedAt;
