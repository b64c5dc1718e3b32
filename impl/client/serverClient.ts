/**
 * # A client of any servers
 *
 * Sends one request at a time, and retries the servers in turn until one replies. Works for any system whose replies a
 * predicate can recognise. RSL and SHT have dedicated clients.
 */

import { awakeTimers } from '../framework/pauses.ts';
import type { Credentials } from '../identity/certificate.ts';
import type { ServiceIdentity } from '../identity/identity.ts';
import { transientIdentity } from '../identity/transientIdentity.ts';
import type { TableLayout } from '../network/wire/messageLayout.ts';
import { UsageError } from '../support/usageError.ts';
import { AbortListeners } from './abortListeners.ts';
import type { ConnectionOptions, SubmitOptions } from './caller.ts';
import { proofFor } from './clientKey.ts';
import {
  ClientClosedError,
  ClientRefusedError,
  RequestAbortedError,
  RequestTimeoutError,
  RequestTooLongError,
} from './errors.ts';
import { connectionErrors, FirstConnections } from './firstConnections.ts';
import type { NetworkListener } from './network.ts';
import { ServerLinks } from './serverLinks.ts';

const CONNECT_TIMEOUT_MS = 10_000;

/** How long to wait for a reply before the next server is tried. */
const RETRY_MS = 200;

type ReplyPredicate = (reply: Uint8Array, request: Uint8Array) => boolean;

export interface ServerClientOptions
  extends Pick<ConnectionOptions, 'connectTimeout' | 'signal' | 'log' | 'key'> {
  /** Servers that would misread these messages reject the client. */
  readonly messages?: TableLayout | undefined;
}

interface PendingRequest {
  readonly request: Uint8Array;
  /** The names of the servers that it was sent to. */
  readonly contacted: Set<string>;
  resolve(reply: Uint8Array): void;
  reject(error: unknown): void;
  abort(): void;
}

export class ServerClient {
  readonly #network: ServerLinks;
  readonly #isReplyTo: ReplyPredicate;
  readonly #firstConnections = new FirstConnections(awakeTimers);
  readonly #abortListeners = new AbortListeners();
  /** In order of submission. Only the first is in flight. */
  readonly #pending = new Set<PendingRequest>();
  /** The index of the server that replied last, or that is being tried. */
  #server = 0;
  #isClosed = false;
  #cancelRetry = (): void => {};

  private constructor(
    service: ServiceIdentity,
    me: Credentials,
    proof: string | undefined,
    isReplyTo: ReplyPredicate,
    { log, messages }: ServerClientOptions,
  ) {
    this.#isReplyTo = isReplyTo;
    const onChange = (): void => this.#firstConnections.notifyChange();
    // A server may send before it has compared `messages` with its own. Its replies count once its hello accepts them.
    const accepting = new Set<number>();
    const listener: NetworkListener = {
      connected: onChange,
      failed: onChange,
      drained() {},
      onHello: (server) => {
        if (this.#network.helloOf(server)?.refusal === undefined) accepting.add(server);
      },
      disconnected(server) {
        accepting.delete(server);
        onChange();
      },
      isWaitingFor: (server) => server === this.#server && this.#pending.size > 0,
      received: (server, reply) => {
        if (messages === undefined || accepting.has(server)) this.#receive(server, reply);
      },
    };
    this.#network = new ServerLinks(service, me, awakeTimers, listener, log, undefined, {
      messages,
      proof,
    });
  }

  /** Connects to the servers. Throws a ServiceUnreachableError if none accepts the client. */
  static async open(
    service: ServiceIdentity,
    isReplyTo: ReplyPredicate,
    options: ServerClientOptions = {},
  ): Promise<ServerClient> {
    const { connectTimeout = CONNECT_TIMEOUT_MS, signal } = options;
    const me = await transientIdentity(service);
    const proof = proofFor(service, me, options.key);
    signal?.throwIfAborted();
    const client = new ServerClient(service, me, proof, isReplyTo, options);
    try {
      await client.#firstConnections.wait(service, client.#network, connectTimeout, signal);
    } catch (error) {
      client.close();
      throw error;
    }
    return client;
  }

  /** Like {@link open}, for commands: it throws a {@link UsageError}. */
  static connect(
    ...args: [service: ServiceIdentity, isReplyTo: ReplyPredicate, options?: ServerClientOptions]
  ): Promise<ServerClient> {
    return ServerClient.open(...args).catch((error: Error) => {
      throw new UsageError(error.message);
    });
  }

  /** Sends a request after all earlier ones have ended, and resolves to its reply. By default it never times out. */
  ask(
    request: Uint8Array,
    { timeout = Infinity, signal }: SubmitOptions = {},
  ): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      if (this.#isClosed) throw new ClientClosedError(false);
      if (signal?.aborted) throw new RequestAbortedError(false, signal.reason);
      const ending =
        <Result>(settle: (result: Result) => void) =>
        (result: Result): void => {
          cancelTimeout();
          if (signal) this.#abortListeners.remove(signal, pending);
          this.#remove(pending);
          settle(result);
        };
      const pending: PendingRequest = {
        request,
        contacted: new Set(),
        resolve: ending(resolve),
        reject: ending(reject),
        abort: () =>
          pending.reject(new RequestAbortedError(pending.contacted.size > 0, signal?.reason)),
      };
      const cancelTimeout = awakeTimers.after(timeout, () => this.#timeOut(pending, timeout));
      if (signal) this.#abortListeners.add(signal, pending);
      this.#pending.add(pending);
      if (this.#pending.size === 1) this.#send();
    });
  }

  /** Closes all connections. Pending requests fail. */
  close(): void {
    this.#isClosed = true;
    for (const { reject, contacted } of this.#pending)
      reject(new ClientClosedError(contacted.size > 0));
    this.#network.close();
  }

  get #first(): PendingRequest | undefined {
    return this.#pending.values().next().value;
  }

  #timeOut(pending: PendingRequest, afterMs: number): void {
    const whyUnsent = pending === this.#first ? undefined : 'because an earlier request is pending';
    const unreachable = connectionErrors(this.#network);
    pending.reject(
      new RequestTimeoutError(afterMs, [...pending.contacted], unreachable, whyUnsent),
    );
  }

  #remove(pending: PendingRequest): void {
    const wasFirst = pending === this.#first;
    this.#pending.delete(pending);
    if (!wasFirst) return;
    this.#cancelRetry();
    // Deferred, because the same signal or `close` may be about to end the next request.
    if (this.#pending.size > 0) queueMicrotask(() => this.#send());
  }

  #send(): void {
    this.#cancelRetry();
    const pending = this.#first;
    if (pending === undefined) return;
    const network = this.#network;
    const server = this.#nextConnected();
    const error = pending.contacted.size === 0 && this.#fatalError(pending, server);
    if (error) {
      pending.reject(error);
      return;
    }
    if (server !== undefined) {
      this.#server = server;
      pending.contacted.add(network.names[server] as string);
      network.send(server, pending.request);
    }
    this.#cancelRetry = awakeTimers.after(RETRY_MS, () => {
      this.#server = (this.#server + 1) % network.names.length;
      this.#send();
    });
  }

  #nextConnected(): number | undefined {
    const { names } = this.#network;
    return names
      .map((_, offset) => (this.#server + offset) % names.length)
      .find((server) => this.#network.connectionError(server) === undefined);
  }

  /** Returns an error if waiting would not help. */
  #fatalError({ request }: PendingRequest, server = this.#server): Error | undefined {
    if (this.#network.isRefused) return new ClientRefusedError(connectionErrors(this.#network));
    const limit = this.#network.helloOf(server)?.longestRequest ?? Infinity;
    return request.length > limit ? new RequestTooLongError(request.length, limit) : undefined;
  }

  #receive(server: number, reply: Uint8Array): void {
    const pending = this.#first;
    if (pending === undefined || pending.contacted.size === 0) return;
    try {
      if (!this.#isReplyTo(reply, pending.request)) return;
      this.#server = server;
      pending.resolve(reply);
    } catch (error) {
      pending.reject(error);
    }
  }
}
