/**
 * # Requests that wait to be sent
 *
 * The queue of the RSL and SHT clients. If requests arrive faster than they are answered, a plain queue grows until
 * each is sent just before its deadline. All are then executed, and all time out. So once that has happened, the queue
 * *sheds* those with too little time left: they are never sent, and time out at their deadlines.
 */
import { LinkedList, type ListNode } from './linkedList.ts';

interface Waiting<Request> {
  readonly submittedAt?: number;
  /** A request without one is never shed. */
  readonly deadline?: number;
  /** The request's node in the queue. */
  entry?: ListNode<Request> | undefined;
}

/** A request is sent only with this multiple of the expected time left. */
const SAFETY_FACTOR = 3;

/** The search for expired requests visits at most this many per millisecond, on average. */
const VISITS_PER_MS = 1000;

export class WaitingRequests<Request extends Waiting<Request>> {
  readonly #queue = new LinkedList<Request>();
  readonly #shed = new Set<Request>();
  /** How long a reply takes at least, while the client is overloaded. Otherwise 0. */
  #replyMs = 0;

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

  add(request: Request): void {
    if (this.length === 0) this.#replyMs = 0;
    request.entry = this.#queue.add(request);
  }

  addFirst(request: Request): void {
    request.entry = this.#queue.addFirst(request);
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
    const { submittedAt = now, deadline = Number.POSITIVE_INFINITY } = request;
    const leftMs = deadline - now;
    if (leftMs >= Math.min(SAFETY_FACTOR * this.#replyMs, now - submittedAt)) return false;
    this.#queue.delete(request.entry);
    this.#shed.add(request);
    return true;
  }

  /** A timeout shows overload only if the request has spent most of its time in this queue. An outage does not. */
  onTimeout({ submittedAt = 0 }: Request, sentAt: number, now: number): void {
    const inFlightMs = now - sentAt;
    if (inFlightMs < sentAt - submittedAt) this.#replyMs = Math.max(this.#replyMs, inFlightMs);
  }

  /** A request was answered after this long in flight. */
  onReply(inFlightMs: number): void {
    if (this.#replyMs > 0) this.#replyMs = Math.min(inFlightMs, SAFETY_FACTOR * this.#replyMs);
  }
}
