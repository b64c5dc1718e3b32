/**
 * # Requests of a server to its own replica
 *
 * They are those of a client in the server's process, one at a time. None is sent again: the caller looks at the state,
 * and makes the request that is needed then.
 */
import { randomBytes } from 'node:crypto';
import {
  decodeManagementReply,
  encodeManagement,
  type ManagementRequest,
} from '../../spec/apps/storeMessages.ts';
import type { InProcessClient } from '../network/inProcessClient.ts';
import type { Transport } from '../network/transport.ts';
import { readReply, requestMessage, setSeqno } from '../rsl/client/messages.ts';

/** How long a reply is waited for, in milliseconds. Only a replica that leads sends one. */
const REPLY_MS = 2_000;

/** A tick that is stale at any time. Replicas replace a leader only while a request waits, and this one is enough. */
export const NO_OP = { type: 'tick', from: 0, to: 0, seen: 0 } as const;

export class OwnRequests {
  readonly #client: InProcessClient;
  #seqno = -1;
  #pending:
    | { readonly done: (isStored: boolean) => void; readonly timer: NodeJS.Timeout }
    | undefined;

  constructor(transport: Pick<Transport, 'join'>) {
    this.#client = transport.join(randomBytes(32).toString('hex'), {
      received: (message) => {
        const { seqno, reply = 0 } = readReply(message) ?? {};
        if (seqno !== this.#seqno || typeof reply === 'number') return;
        const answer = decodeManagementReply(Buffer.from(reply).toString('latin1'));
        this.#settle(answer?.type === 'stored');
      },
      drained() {},
      overdrawn() {},
      refused() {},
    });
  }

  /** Whether a reply is waited for. */
  get isBusy(): boolean {
    return this.#pending !== undefined;
  }

  /** Sends a request, and waits for no reply. */
  send(request: ManagementRequest): void {
    const message = requestMessage(Buffer.from(encodeManagement(request), 'latin1'));
    setSeqno(message, ++this.#seqno);
    this.#client.send(message);
  }

  /** `done` is told whether the request is known to have taken effect. */
  ask(request: ManagementRequest, done: (isStored: boolean) => void): void {
    this.#pending = { done, timer: setTimeout(() => this.#settle(false), REPLY_MS) };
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
