/**
 * # Redis commands on a replicated store
 *
 * The server submits the commands to its own service, through a few clients that all connections share. Each client
 * merges concurrent commands; see `impl/rsl/client/callMerging.ts`. Reads have a client of their own, so that they need
 * not wait for writes.
 *
 * A connection's commands take effect in order, because it changes its client only while it has none in flight.
 */

import { GAUGES } from '../framework/probes.ts';
import type { Merger } from '../rsl/client/callMerging.ts';
import type { RslClient } from '../rsl/client/client.ts';
import { requestMessage } from '../rsl/client/messages.ts';
import { STORE_MERGER } from '../store/client/mergedRequests.ts';
import { outdatedErrorOf } from '../store/client/storeRequests.ts';
import {
  decodeReply,
  encodeRequest,
  isReadOnly,
  type StoreReply,
  type StoreRequest,
  type UserRequest,
} from '../store/machine/storeMessages.ts';
import { needsDowngrade } from './downgrade.ts';
import {
  errorFromException,
  type Keyspace,
  type KeyspaceOwner,
  type StoreFeatures,
} from './keyspace.ts';
import { ErrorReply } from './replies.ts';

/** Clients of the service, in the server's own process. */
export interface StoreClients {
  /** For read-only requests. */
  readonly reader: RslClient;
  /** Extra clients for writes. A write takes an idle one if there is one. */
  readonly singles: readonly RslClient[];
  /** The client for writes while none of `singles` is idle. */
  readonly writer: RslClient;
}

export const INVALID_REPLY = new ErrorReply('ERR the service returned an invalid reply');

/** A service of type `IronRSLStore`. */
export class StoreKeyspace implements KeyspaceOwner {
  readonly hasTransactions: boolean = true;
  readonly store: StoreFeatures | undefined;
  readonly #clients: StoreClients;

  constructor(clients: StoreClients, store?: StoreFeatures) {
    this.store = store;
    this.#clients = clients;
    const writers = [...clients.singles, clients.writer];
    GAUGES.emit(() => ({
      'pending Redis writes': writers.reduce((sum, each) => sum + each.waiting + each.inFlight, 0),
    }));
  }

  connect(signal?: AbortSignal): Keyspace {
    return new StoreConnection(
      this.#clients,
      this.hasTransactions ? STORE_MERGER : undefined,
      signal,
    );
  }

  messageFor(request: StoreRequest): Uint8Array | undefined {
    const mayBeLong = isReadOnly(request) || ['batch', 'transaction'].includes(request.type);
    return mayBeLong ? requestMessage(encodeRequest(request)) : undefined;
  }

  close(): void {
    const { reader, singles, writer } = this.#clients;
    for (const client of [reader, ...singles, writer]) client.close();
  }
}

interface Command {
  readonly request: StoreRequest;
  readonly reads: boolean;
  readonly done: Parameters<Keyspace['execute']>[1];
}

class StoreConnection implements Keyspace {
  readonly #clients: StoreClients;
  readonly #merger: Merger | undefined;
  readonly #signal: AbortSignal | undefined;
  /** The commands that have no client yet. */
  #waiting: Command[] = [];
  #inFlight = 0;
  /** The client that has this connection's commands in flight. */
  #client: RslClient;

  constructor(clients: StoreClients, merger: Merger | undefined, signal: AbortSignal | undefined) {
    this.#clients = clients;
    this.#merger = merger;
    this.#signal = signal;
    this.#client = clients.reader;
  }

  execute(request: StoreRequest, done: Command['done'], user?: string): void {
    const command = { request: asUser(user, request), reads: isReadOnly(request), done };
    if (this.#waiting.push(command) === 1) queueMicrotask(this.#dispatch);
  }

  /** Runs in a microtask, because clients are not re-entrant, and so that it sees a whole pipeline. */
  readonly #dispatch = (): void => {
    const { reader, singles, writer } = this.#clients;
    const commands = this.#waiting;
    const reads = commands.every((command) => command.reads);
    if (this.#inFlight === 0)
      this.#client = reads ? reader : (singles.find(({ inFlight }) => inFlight === 0) ?? writer);
    else if (this.#client === reader && !reads) return; // The last read in flight dispatches these commands again.
    this.#waiting = [];
    for (const command of commands) this.#submit(command);
  };

  #submit({ request, reads, done }: Command): void {
    const settle: typeof done = (reply) => {
      this.#inFlight--;
      if (this.#inFlight === 0 && this.#waiting.length > 0) queueMicrotask(this.#dispatch);
      done(reply);
    };
    // A service without transactions cannot merge writes, which would then take a round trip each. So they are
    // pipelined instead, and may lose their replies.
    const isPipelined = this.#merger === undefined && this.#client !== this.#clients.reader;
    const merging = isPipelined ? undefined : { merger: this.#merger, stream: this };
    this.#inFlight++;
    this.#client.request(
      encodeRequest(request),
      {
        resolve: (reply) => settle(this.#decode(request, reply)),
        reject: (error) => settle(errorFromException(error)),
      },
      { reads, merging, signal: this.#signal },
    );
  }

  #decode(request: StoreRequest, bytes: Uint8Array): StoreReply | ErrorReply {
    const reply = decodeReply(bytes);
    if (reply === undefined) return INVALID_REPLY;
    const error = outdatedErrorOf(request, reply, this.#client);
    return error === undefined || needsDowngrade(request) ? reply : errorFromException(error);
  }
}

const asUser = (user: string | undefined, request: StoreRequest): StoreRequest =>
  user === undefined ? request : { type: 'as', user, request: request as UserRequest };
