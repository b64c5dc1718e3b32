/**
 * # A client in the server's own process
 *
 * Its requests are queued in an inbox and its replies are delivered on the next flush, so to the host it looks like any
 * other client. Nothing is copied or encrypted.
 */
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { Gate } from '../connection/gate.ts';
import type { Inbox, Inboxes, InboxOwner } from '../flow/inboxes.ts';

/** Event callbacks. Always asynchronous: never called from within the client or the host. */
export interface InProcessListener {
  received(message: Uint8Array): void;
  /** The inbox can accept requests again. */
  drained(): void;
  /** The server dropped all queued requests, without identifying them. */
  overdrawn(): void;
  /** The client's requests wait for data in transit between servers. */
  busy?(): void;
  /** The service rejects this client. */
  refused(reason: string): void;
  /** The newest signed service file, which other clients receive in hellos. */
  receivedMembers?(file: string): void;
  /** The terms in the server's hello have changed. */
  onHello?(): void;
}

export class InProcessClient implements InboxOwner {
  readonly endPoint: EndPoint;
  readonly #inboxes: Inboxes;
  readonly #inbox: Inbox;
  readonly #listener: InProcessListener;
  readonly #gate: Gate | undefined;
  #replies: Uint8Array[] = [];

  constructor(endPoint: EndPoint, inboxes: Inboxes, listener: InProcessListener, gate?: Gate) {
    this.#gate = gate;
    this.endPoint = endPoint;
    this.#inboxes = inboxes;
    this.#inbox = inboxes.open(endPoint, 'client', this);
    this.#listener = listener;
  }

  /** Sends a request to the server. Returns false if the inbox is now full. */
  send(message: Uint8Array): boolean {
    const messages = [message];
    this.#inboxes.put(this.#inbox, this.#gate?.pass(this.endPoint, messages, true) ?? messages, 0);
    return !this.#inboxes.isFull(this.#inbox);
  }

  /** Queues a reply from the server. Returns true if it is the first since the last {@link flush}. */
  queueReply(reply: Uint8Array): boolean {
    return this.#replies.push(reply) === 1;
  }

  flush(): void {
    const replies = this.#replies;
    this.#replies = [];
    queueMicrotask(() => {
      for (const reply of replies) this.#listener.received(reply);
    });
  }

  announceMembers(file: string | undefined): void {
    if (file !== undefined) queueMicrotask(() => this.#listener.receivedMembers?.(file));
  }

  announceTerms(): void {
    queueMicrotask(() => this.#listener.onHello?.());
  }

  reportBusy(): void {
    this.#listener.busy?.();
  }

  reject(reason: string): void {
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
