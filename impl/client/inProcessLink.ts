/**
 * # A client's link to the server in the same process
 *
 * Replaces `serverLink.ts` when a server submits Redis commands to its own service. Messages go straight to the
 * server's inbox. If the server drops queued messages, the client sees a broken connection.
 */
import type { Timers } from '../framework/timers.ts';
import type { Clients } from '../network/clients.ts';
import type { TransferProgress } from '../network/flow/socketWriter.ts';
import type { InProcessClient } from '../network/peers/inProcessClient.ts';
import type { NetworkListener } from './network.ts';
import type { ClientLink } from './serverLinks.ts';

/** Delay before a rejected client tries again. */
const REJECTED_RETRY_MS = 5000;

export class InProcessLink implements ClientLink {
  /** Why the link is down, or `undefined` while it is connected. */
  connectionError: string | undefined = 'still connecting';
  hasFailed = false;
  readonly #index: number;
  readonly #timers: Timers;
  readonly #listener: NetworkListener;
  readonly #clients: Clients;
  readonly #client: InProcessClient;
  #cancelConnect: () => void;
  #isClosed = false;
  #busyAt = Number.NEGATIVE_INFINITY;

  /** `client` is the client's own end point. */
  constructor(
    clients: Clients,
    client: string,
    index: number,
    timers: Timers,
    listener: NetworkListener,
    onServiceFile?: (file: string) => void,
  ) {
    this.#index = index;
    this.#timers = timers;
    this.#listener = listener;
    this.#clients = clients;
    this.#client = clients.join(client, {
      received: (message) => {
        if (this.connectionError === undefined) listener.received(index, message);
      },
      receivedMembers: (file) => {
        if (!this.#isClosed) onServiceFile?.(file);
      },
      onHello: () => {
        if (this.connectionError === undefined) listener.onHello?.(index);
      },
      drained: () => listener.drained(index),
      busy: () => {
        this.#busyAt = timers.now();
      },
      overdrawn: () => this.#disconnect('the server was overloaded', 0),
      refused: (reason) => this.#disconnect(reason, REJECTED_RETRY_MS),
    });
    this.#cancelConnect = timers.after(0, () => this.#connect());
  }

  send(message: Uint8Array): boolean {
    return this.connectionError !== undefined || this.#client.send(message);
  }

  get hello(): ClientLink['hello'] {
    return this.#clients.terms;
  }

  get movement(): TransferProgress {
    return { at: this.#busyAt, msPerByte: 0, isReported: true };
  }

  abandon(below: number): void {
    this.#clients.abandon(this.#client.endPoint, below);
  }

  /** Sends no hello, because the server's is available locally. */
  sendHello(): boolean {
    return this.connectionError === undefined;
  }

  /** An in-process link cannot stall, so it never needs redialling. */
  dial(): void {}

  retire(): void {}

  close(): void {
    this.#isClosed = true;
    this.#cancelConnect();
    this.connectionError = 'the client is closed';
    this.#client.close();
  }

  #connect(): void {
    this.connectionError = undefined;
    this.hasFailed = false;
    this.#listener.onHello?.(this.#index);
    this.#listener.connected(this.#index);
  }

  #disconnect(reason: string, retryMs: number): void {
    if (this.connectionError !== undefined) return;
    this.connectionError = reason;
    this.hasFailed = true;
    this.#listener.disconnected(this.#index);
    this.#cancelConnect = this.#timers.after(retryMs, () => this.#connect());
  }
}
