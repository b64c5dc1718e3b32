/**
 * # A call
 *
 * A request from its caller's side: a promise, which is settled once, whatever comes first of a
 * reply, a failure, the caller's signal and the end of the client.
 */
import { MAX_REPLY_BYTES } from '../../../spec/apps/application.ts';
import type { Abortable, AbortListeners } from '../../client/abortListeners.ts';
import type { Settlement } from '../../client/caller.ts';
import {
  FateUnknownError,
  ReplyUnavailableError,
  RequestAbortedError,
  type RequestError,
  RequestTimeoutError,
} from '../../client/errors.ts';
import type { LinkedList, ListNode } from '../../client/linkedList.ts';
import type { Failure, Request, Waiter } from './requests.ts';

export type { Settlement };

/** All calls of a client, and what they need of it. */
export interface Calls {
  /** Those that are not settled. */
  readonly open: LinkedList<Call>;
  readonly aborts: AbortListeners;
  /** The caller has given up this request. */
  abandon(request: Request): void;
  /** A server as people read it. */
  nameOf(server: number): string;
  /** The servers that are not connected, each with the reason. */
  troubles(): readonly string[];
}

/** The caller's promise, and what the caller wants. */
export interface Caller extends Settlement {
  /** In milliseconds. */
  readonly timeout: number;
  readonly signal: AbortSignal | undefined;
  /** See {@link SubmitOptions.requestsVersion}. */
  readonly requestsVersion: number;
}

export class Call implements Waiter, Abortable {
  /** Nothing until it is made. */
  request: Request | undefined;
  /** Its place among those that are not settled. */
  entry: ListNode<Call> | undefined;
  readonly #calls: Calls;
  readonly #caller: Caller;

  constructor(calls: Calls, caller: Caller) {
    this.#calls = calls;
    this.#caller = caller;
  }

  get signal(): AbortSignal | undefined {
    return this.#caller.signal;
  }

  get requestsVersion(): number {
    return this.#caller.requestsVersion;
  }

  get wasSent(): boolean {
    return this.request !== undefined && this.request.asked.length > 0;
  }

  replied(reply: Uint8Array | number): void {
    if (typeof reply === 'number') {
      this.fail(new ReplyUnavailableError(reply, MAX_REPLY_BYTES));
      return;
    }
    this.#end();
    const { buffer, byteOffset, length } = Buffer.from(reply); // A short one costs less than with `new`.
    this.#caller.resolve(new Uint8Array(buffer, byteOffset, length));
  }

  failed(why: Failure): void {
    const { nameOf, troubles } = this.#calls;
    const asked = this.request?.asked ?? [];
    this.fail(
      why === 'overtaken'
        ? new FateUnknownError()
        : new RequestTimeoutError(this.#caller.timeout, asked.map(nameOf), troubles()),
    );
  }

  fail(error: RequestError): void {
    this.#end();
    this.#caller.reject(error);
  }

  abort(): void {
    if (this.request) this.#calls.abandon(this.request);
    this.fail(new RequestAbortedError(this.wasSent, this.signal?.reason));
  }

  #end(): void {
    this.#calls.open.delete(this.entry);
    if (this.signal) this.#calls.aborts.remove(this.signal, this);
  }
}
