/**
 * # The requests of a session
 *
 * They wait for their turn in the order in which they were made, get a number when it has come, and
 * are *in flight* from then on until they are answered, fail or are abandoned. No number is used
 * twice.
 *
 * Reads need no place in the log, but only while nothing else is in flight; and what does need one waits
 * for them. So requests take effect in their order.
 */
import { LinkedList, type ListNode } from '../../client/linkedList.ts';
import { NumberedQueue } from '../../client/numberedQueue.ts';
import { requestMessage, setNumber } from './messages.ts';

export interface RequestLimits {
  /** How many requests may be in flight at once; others wait for their turn. */
  readonly inFlight: number;
  /** How many bytes of them; one alone may be longer. */
  readonly inFlightBytes: number;
}

export type Failure = 'timeout' | 'overtaken';

/** The maker of a request. One of the two is called, once, unless the request is abandoned. */
export interface Waiter {
  /** The bytes are a view of what the network gave. */
  replied(reply: Uint8Array | number): void;
  /** No reply will come: it took too long, or a later request has been answered. */
  failed(why: Failure): void;
  /** Once this is aborted, the request is not begun any more; it will be abandoned. */
  readonly signal?: AbortSignal | undefined;
}

export interface Request {
  /** As it is sent. */
  readonly message: Uint8Array;
  readonly waiter: Waiter;
  /** Whether it changes nothing, as its caller says. */
  readonly reads: boolean;
  /** Whether it needs no place in the log. */
  isRead: boolean;
  /** When its caller gives up. */
  readonly deadline: number;
  /** The servers that it has been sent to. */
  readonly asked: number[];
  /** Its place among those that wait for their turn. */
  entry: ListNode<Request> | undefined;
  /** Not yet any while it waits for its turn. */
  number: number | undefined;
  sentAt: number;
  /** When a later request was first seen to be answered. */
  overtakenAt: number;
}

const NEVER = Number.POSITIVE_INFINITY;

export class Requests {
  readonly #limits: RequestLimits;
  readonly #waiting = new LinkedList<Request>();
  /** From the oldest on; nothing in place of those that are settled. */
  readonly #numbered = new NumberedQueue<Request | undefined>(0);
  #inFlight = 0;
  #bytesInFlight = 0;
  /** How many need no place in the log: none, or all. */
  #readsInFlight = 0;
  /** All lower numbers in flight have been marked as overtaken. */
  #overtakenBelow = 0;
  #firstOvertaken = NEVER;
  #firstDeadline = NEVER;

  constructor(limits: RequestLimits) {
    this.#limits = limits;
  }

  get waiting(): number {
    return this.#waiting.length;
  }

  get inFlight(): number {
    return this.#inFlight;
  }

  /** How many bytes their messages have. */
  get bytesInFlight(): number {
    return this.#bytesInFlight;
  }

  /** No lower number is in flight. */
  get oldest(): number {
    return this.#numbered.first;
  }

  /** The number that is given next. */
  get next(): number {
    return this.#numbered.next;
  }

  /** No deadline is earlier. */
  get firstDeadline(): number {
    return this.#firstDeadline;
  }

  /** No request was overtaken earlier. */
  get firstOvertaken(): number {
    return this.#firstOvertaken;
  }

  /** The request in flight with this number. */
  get(number: number): Request | undefined {
    return this.#numbered.at(number);
  }

  /** Has a request wait for its turn. Its bytes are copied. */
  add(request: Uint8Array, deadline: number, waiter: Waiter, reads = false): Request {
    const added: Request = {
      message: requestMessage(request),
      waiter,
      reads,
      isRead: false,
      deadline,
      asked: [],
      entry: undefined,
      number: undefined,
      sentAt: NEVER,
      overtakenAt: NEVER,
    };
    added.entry = this.#waiting.add(added);
    this.#firstDeadline = Math.min(this.#firstDeadline, deadline);
    return added;
  }

  /**
   * Gives numbers to those whose turn has come; says whether there were any. `mayRead` says whether some
   * may do without a place in the log.
   */
  admit(mayRead: boolean): boolean {
    const before = this.next;
    let after: ListNode<Request> | undefined;
    for (let entry = this.#waiting.first; entry !== undefined; entry = after) {
      after = entry.after;
      const request = entry.item;
      if (request.waiter.signal?.aborted) continue;
      const bytes = this.#bytesInFlight + request.message.length;
      const count = this.#inFlight;
      if (count >= this.#limits.inFlight) break;
      if (count > 0 && bytes > this.#limits.inFlightBytes) break;
      const isRead = mayRead && request.reads && this.#readsInFlight === count;
      if (!isRead && this.#readsInFlight > 0) break;
      this.#waiting.delete(entry);
      request.isRead = isRead;
      if (isRead) this.#readsInFlight++;
      request.number = this.next;
      setNumber(request.message, request.number);
      this.#numbered.push(request);
      this.#inFlight++;
      this.#bytesInFlight = bytes;
    }
    return this.next > before;
  }

  /** Takes a request out, wherever it is. */
  remove(request: Request): void {
    this.#waiting.delete(request.entry);
    const { number } = request;
    if (number === undefined || this.get(number) !== request) return;
    this.#numbered.replace(number, undefined);
    this.#inFlight--;
    this.#bytesInFlight -= request.message.length;
    if (request.isRead) this.#readsInFlight--;
    while (this.oldest < this.next && this.get(this.oldest) === undefined) this.#numbered.shift();
  }

  /** Takes all out. */
  clear(): void {
    this.#waiting.clear();
    while (this.oldest < this.next) this.#numbered.shift();
    this.#inFlight = 0;
    this.#bytesInFlight = 0;
    this.#readsInFlight = 0;
  }

  /** The request with this number is settled, so those with lower ones will not be answered. */
  overtake(number: number, now: number): void {
    for (let at = Math.max(this.oldest, this.#overtakenBelow); at < number; at++) {
      const request = this.get(at);
      if (request === undefined) continue;
      request.overtakenAt = now;
      this.#firstOvertaken = Math.min(this.#firstOvertaken, now);
    }
    this.#overtakenBelow = Math.max(this.#overtakenBelow, number);
  }

  /** Takes out those whose time is up, and those that were overtaken `graceMs` ago. */
  expire(now: number, graceMs: number): readonly (readonly [Request, Failure])[] {
    const failed: [Request, Failure][] = [];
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
    for (const [request] of failed) this.remove(request);
    return failed;
  }
}
