/**
 * # A client in the server's own process
 *
 * Its requests wait in an inbox and take their turn there, and its replies leave with the next flush: a host cannot
 * tell it from any other client. Nothing is copied or encrypted.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Gate } from './gate.ts';
import type { Inbox, Inboxes, InboxOwner } from './inboxes.ts';

/** Called after what has happened, and never from within the client or the host. */
export interface InnerListener {
  received(message: Uint8Array): void;
  /** There is room for requests again. */
  drained(): void;
  /** The server has dropped all that waited, and does not tell what. */
  overdrawn(): void;
  /** The service refuses this client. */
  refused(reason: string): void;
}

export class InnerClient implements InboxOwner {
  readonly endPoint: EndPoint;
  readonly #inboxes: Inboxes;
  readonly #inbox: Inbox;
  readonly #listener: InnerListener;
  readonly #gate: Gate | undefined;
  #replies: Uint8Array[] = [];

  constructor(endPoint: EndPoint, inboxes: Inboxes, listener: InnerListener, gate?: Gate) {
    this.#gate = gate;
    this.endPoint = endPoint;
    this.#inboxes = inboxes;
    this.#inbox = inboxes.open(endPoint, 'client', this);
    this.#listener = listener;
  }

  /** Sends the server a request; says whether there is room for more. */
  send(message: Uint8Array): boolean {
    const messages = [message];
    this.#inboxes.put(this.#inbox, this.#gate?.pass(this.endPoint, messages, true) ?? messages, 0);
    return !this.#inboxes.isFull(this.#inbox);
  }

  /** Takes what the server sends; says whether it is the first message since the last {@link flush}. */
  take(reply: Uint8Array): boolean {
    return this.#replies.push(reply) === 1;
  }

  flush(): void {
    const replies = this.#replies;
    this.#replies = [];
    queueMicrotask(() => {
      for (const reply of replies) this.#listener.received(reply);
    });
  }

  refuse(reason: string): void {
    queueMicrotask(() => this.#listener.refused(reason));
  }

  drained(): void {
    queueMicrotask(() => this.#listener.drained());
  }

  overdrawn(): void {
    queueMicrotask(() => this.#listener.overdrawn());
  }

  close(): void {
    this.#inboxes.close(this.#inbox);
  }
}
