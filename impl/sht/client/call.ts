/**
 * # A call to the hash table
 *
 * A get or a set as its caller sees it: an operation that is settled once. The call is sent to the presumed owner of
 * the key, and follows redirects one host at a time. A redirect means that the call had no effect, so there is at most
 * one host at which a set can take effect. A get may be abandoned at one host and sent to another: see `router.ts`.
 */
import type { Abortable } from '../../client/abortListeners.ts';
import {
  ClientRefusedError,
  formatStoreLimit,
  RequestAbortedError,
  type RequestError,
  RequestTimeoutError,
} from '../../client/errors.ts';
import type { ListNode } from '../../client/linkedList.ts';
import { REASONS } from '../messages.ts';
import { AnswerLostError, CutOffError, RefusedError, UnansweredError } from './errors.ts';
import { KIND, kindOf, type ShtReply, valueIn } from './messages.ts';
import type { QueuedRequest, RequestRejection, ShtOutcome } from './requestQueue.ts';

/** The part of the client that a call needs. */
export interface ShtCallContext {
  /** Returns the display name of a host. */
  nameOf(host: number): string;
  storeBytesOf?(host: number): number | undefined;
  /** Lists the disconnected hosts, each with the reason. */
  connectionErrors(): readonly string[];
  /** Returns the index of the host that the call is waiting for. */
  presumedOwnerOf?(call: ShtCall): number;
  /** Called when the call's current host redirects it to the end point `owner`. */
  redirected(call: ShtCall, owner: string): void;
  /** Called when the call is settled. */
  ended(call: ShtCall): void;
}

/** One of the two functions is called, once. */
export interface CallSettlement {
  /** Called when the call has taken effect. The reply's bytes belong to a message and must be copied. */
  readonly replied: (reply: ShtReply) => void;
  readonly reject: (error: RequestError) => void;
  /** For a deletion: called instead of `replied` if the host reports that the key was missing. */
  readonly missing?: () => void;
}

/** The request and the options of a call. */
export interface ShtCallSpec {
  readonly key: bigint;
  readonly content: Uint8Array;
  /** In milliseconds. It expires at `deadline`. */
  readonly timeout: number;
  readonly deadline: number;
  readonly signal: AbortSignal | undefined;
}

export class ShtCall implements QueuedRequest, Abortable {
  readonly key: bigint;
  readonly content: Uint8Array;
  readonly deadline: number;
  readonly signal: AbortSignal | undefined;
  sentAt: number | undefined;
  isShed = false;
  wasSentSingly = false;
  entry: ListNode<QueuedRequest> | undefined;
  /** The call's entry in the client's list of unsettled calls. */
  openEntry: ListNode<ShtCall> | undefined;
  /** The index of the host that the call was last routed to. */
  host = 0;
  /** True while the call is waiting or in flight in the session with `host`. */
  isQueued = false;
  /** The number of calls that the client made before this one. */
  serial = 0;
  /** How often it was redirected. */
  redirects = 0;
  /** True until the call is settled. */
  isOpen = true;
  readonly #context: ShtCallContext;
  readonly #settlement: CallSettlement;
  readonly #timeout: number;
  /** True while the call has a sequence number at `host` but no answer. */
  #isInFlight = false;

  constructor(context: ShtCallContext, settlement: CallSettlement, spec: ShtCallSpec) {
    this.key = spec.key;
    this.content = spec.content;
    this.deadline = spec.deadline;
    this.signal = spec.signal;
    this.#timeout = spec.timeout;
    this.#context = context;
    this.#settlement = settlement;
  }

  get submittedAt(): number {
    return Number.isFinite(this.deadline) ? this.deadline - this.#timeout : 0;
  }

  get reportsMissing(): boolean {
    return this.#settlement.missing !== undefined;
  }

  /** True if the call may have taken effect, or still may. */
  get isInFlight(): boolean {
    return this.#isInFlight;
  }

  get isWrite(): boolean {
    return kindOf(this.content) !== KIND.get;
  }

  /** True if the call may be sent to another host, because no write would then take effect twice or out of order. */
  get isMovable(): boolean {
    if (this.isShed) return false;
    return !this.#isInFlight || !this.isWrite;
  }

  /** Called when the call has been taken out of the session with `host`. */
  abandoned(): void {
    this.isQueued = false;
    this.#isInFlight = false;
  }

  sent(): void {
    this.#isInFlight = true;
  }

  ended(outcome: ShtOutcome): void {
    this.isQueued = false;
    this.#isInFlight = false;
    if (!this.isOpen) return;
    if (outcome.type === 'reply' || outcome.type === 'done') {
      this.#markSettled();
      const { missing } = this.#settlement;
      if (missing && outcome.type === 'reply' && !this.wasSentSingly) missing();
      else this.#settlement.replied(outcome);
      return;
    }
    const host = this.#context.nameOf(this.host);
    switch (outcome.type) {
      case 'redirect':
        this.redirects++;
        this.#context.redirected(this, outcome.owner);
        break;
      case 'refusal': {
        const { reason } = outcome;
        const limit =
          reason === 'the store is full' ? this.#context.storeBytesOf?.(this.host) : undefined;
        this.fail(new RefusedError(host, reason, 'not executed', formatStoreLimit(limit)));
        break;
      }
      case 'unanswered':
        this.fail(new UnansweredError(host));
        break;
      case 'lost':
        this.fail(new AnswerLostError(host));
        break;
      case 'cutOff':
        this.fail(new CutOffError(host, this.content.length));
        break;
      case 'status':
        throw new Error('unexpected status in reply to a get or a set');
    }
  }

  refused(rejection: RequestRejection): void {
    const host = this.#context.nameOf(this.host);
    // Neither a host that redirected the call nor one that rejects the client has executed it.
    const fate = this.#isInFlight || this.redirects > 0 ? 'not executed' : 'never sent';
    this.#isInFlight = false;
    if (rejection.why === 'the client is refused') {
      this.fail(new ClientRefusedError([`${host}: ${rejection.reason}`], fate));
      return;
    }
    const length = valueIn(this.content)?.length;
    const detail = `, it has ${length} bytes and the limit is ${rejection.longest}`;
    this.fail(new RefusedError(host, REASONS[0], fate, detail));
  }

  timedOut(): void {
    const sentTo = this.#isInFlight ? [this.#context.nameOf(this.host)] : [];
    const owner = this.#context.nameOf(this.#context.presumedOwnerOf?.(this) ?? this.host);
    const whyUnsent = `while waiting for ${owner}, the last known owner of key ${this.key}`;
    this.fail(
      new RequestTimeoutError(this.#timeout, sentTo, this.#context.connectionErrors(), whyUnsent),
    );
  }

  abort(): void {
    this.fail(new RequestAbortedError(this.#isInFlight, this.signal?.reason));
  }

  /** Has no effect on a call that is already settled. */
  fail(error: RequestError): void {
    if (!this.isOpen) return;
    this.#markSettled();
    this.#settlement.reject(error);
  }

  #markSettled(): void {
    this.isOpen = false;
    this.#context.ended(this);
  }
}
