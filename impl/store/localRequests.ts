/**
 * # A server's requests to its own replica
 *
 * An in-process client sends them, one at a time. They are never retried: the caller checks the state again, and sends
 * whichever request is needed then.
 */
import { randomBytes } from 'node:crypto';
import {
  decodeManagementReply,
  encodeManagement,
  type ManagementRequest,
} from '../../spec/apps/storeMessages.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Clients } from '../network/clients.ts';
import type { InProcessClient } from '../network/peers/inProcessClient.ts';
import { readReply, requestMessage, setSeqno } from '../rsl/client/messages.ts';

/** Only a leader replies, so requests to a follower time out. */
const REPLY_TIMEOUT_MS = 2_000;

/** A tick that is always stale. Replicas replace a leader only while a request is pending, and this one suffices. */
export const NO_OP = { type: 'tick', from: 0, to: 0, seen: 0 } as const;

export class LocalRequests {
  readonly #client: InProcessClient;
  #seqno = -1;
  #firstSeqno = 0;
  #pending:
    | { readonly done: (isStored: boolean) => void; readonly timer: NodeJS.Timeout }
    | undefined;

  constructor(clients: Pick<Clients, 'join' | 'terms'>) {
    this.#client = clients.join(randomBytes(32).toString('hex'), {
      received: (message) => {
        const { seqno, reply = 0 } = readReply(message) ?? {};
        if (seqno !== this.#seqno || typeof reply === 'number') return;
        const answer = decodeManagementReply(Buffer.from(reply).toString('latin1'));
        this.#settle(answer?.type === 'stored');
      },
      onHello: () => {
        this.#firstSeqno = clients.terms?.firstSeqno ?? 0;
      },
      drained() {},
      overdrawn() {},
      refused() {},
    });
  }

  get endPoint(): EndPoint {
    return this.#client.endPoint;
  }

  /** Later requests have at least this sequence number. */
  get nextSeqno(): number {
    return this.#seqno + 1;
  }

  /** True while a reply is outstanding. */
  get isBusy(): boolean {
    return this.#pending !== undefined;
  }

  /** Sends a request without waiting for a reply. */
  send(request: ManagementRequest): void {
    this.sendBytes(Buffer.from(encodeManagement(request), 'latin1'));
  }

  /** The same for any service. */
  sendBytes(request: Uint8Array): void {
    const message = requestMessage(request);
    this.#seqno = Math.max(this.nextSeqno, this.#firstSeqno);
    setSeqno(message, this.#seqno);
    this.#client.send(message);
  }

  /** Sends a request. `done` receives true if it is known to have taken effect. */
  submit(request: ManagementRequest, done: (isStored: boolean) => void): void {
    this.#pending = { done, timer: setTimeout(() => this.#settle(false), REPLY_TIMEOUT_MS) };
    this.send(request);
  }

  close(): void {
    clearTimeout(this.#pending?.timer);
    this.#pending = undefined;
  }

  #settle(isStored: boolean): void {
    const pending = this.#pending;
    this.close();
    pending?.done(isStored);
  }
}
