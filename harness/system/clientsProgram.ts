/**
 * # Real clients of a user-defined system
 *
 * Runs clients against the system's servers for some time, and records their history.
 */

import { setTimeout as pause } from 'node:timers/promises';
import { ServiceUnreachableError } from '../../impl/client/errors.ts';
import { FirstConnections } from '../../impl/client/firstConnections.ts';
import type { ClientNetwork } from '../../impl/client/network.ts';
import { ServerLinks } from '../../impl/client/serverLinks.ts';
import { showCount } from '../../impl/commandLine/counts.ts';
import {
  flag,
  parseKeyValues,
  positionalsFirst,
  wholeNumber,
} from '../../impl/commandLine/keyValue.ts';
import { seconds } from '../../impl/commandLine/quantity.ts';
import { typedPath } from '../../impl/commandLine/typedPath.ts';
import { UsageError } from '../../impl/commandLine/usageError.ts';
import { abortAfter, systemTimers } from '../../impl/framework/timers.ts';
import {
  readServiceIdentity,
  requireServiceType,
  type ServiceIdentity,
} from '../../impl/identity/identity.ts';
import { transientIdentity } from '../../impl/identity/transientIdentity.ts';
import type { Surroundings } from '../../impl/server/serve.ts';
import { HistoryWriter } from '../evidence/history/writer.ts';
import { Random } from '../simulation/random.ts';

/** Creates the clients of a system's servers, and their encoded requests. */
export interface ClientWorkload {
  readonly count: number;
  request(id: number, random: Random): Uint8Array;
  connect(service: ServiceIdentity): Promise<ConnectedClient>;
}

/** A client that sends one request at a time and resolves to the reply. */
export interface ConnectedClient {
  ask(request: Uint8Array): Promise<Uint8Array>;
  close(): void;
}

const OPTIONS = {
  clients: wholeNumber(1, 1_000),
  duration: seconds(0),
  rate: wholeNumber(1, 1_000_000),
  seed: wholeNumber(0, 2 ** 32),
  history: typedPath,
  overwrite: flag,
};

/**
 * Runs until the duration has passed or the signal aborts. Returns the exit code: 1 if no request was answered. Throws
 * a {@link UsageError} if the arguments or files are invalid, or no server is reachable.
 */
export async function runClients(
  serviceType: string,
  workload: ClientWorkload,
  args: readonly string[],
  { stdout, signal }: Surroundings,
): Promise<0 | 1> {
  const [serviceFile = '', ...options] = positionalsFirst(
    args,
    ['service file'],
    Object.keys(OPTIONS),
  );
  const parsed = parseKeyValues(options, OPTIONS);
  const { clients = workload.count, duration = 10, rate, seed = 1 } = parsed;
  const { history, overwrite = false } = parsed;
  const service = readServiceIdentity(serviceFile);
  requireServiceType(service, serviceType);
  const writer =
    history === undefined ? undefined : HistoryWriter.create(history, serviceType, overwrite);
  const intervalMs = rate === undefined ? 0 : (1_000 * clients) / rate;
  const connected: ConnectedClient[] = [];
  let answered = 0;
  const run = async (
    client: ConnectedClient,
    number: number,
    stopSignal: AbortSignal,
  ): Promise<void> => {
    const random = new Random(seed + number);
    const submit = (request: Uint8Array): Promise<Uint8Array> => client.ask(request);
    for (let id = 1; !stopSignal.aborted; id++) {
      const request = workload.request(id, random);
      const nextAt = performance.now() + intervalMs;
      await (writer?.record(`${number}`, request, submit) ?? submit(request));
      answered++;
      if (nextAt > performance.now()) await pause(nextAt - performance.now());
    }
  };
  try {
    while (connected.length < clients && !signal.aborted) {
      connected.push(await workload.connect(service));
    }
    const limits = duration === 0 ? [] : [abortAfter(duration * 1_000)];
    const stopSignal = AbortSignal.any([signal, ...limits]);
    const stopped = new Promise((resolve) => stopSignal.addEventListener('abort', resolve));
    // Requests that are still pending at the end are abandoned. They may have taken effect.
    await Promise.race([
      stopped,
      Promise.all(connected.map((each, index) => run(each, index + 1, stopSignal))),
    ]);
  } catch (error) {
    throw error instanceof ServiceUnreachableError ? new UsageError(error.message) : error;
  } finally {
    writer?.finish();
    for (const client of connected) client.close();
  }
  stdout.write(`${showCount(answered)} requests of ${clients} clients were answered\n`);
  return answered > 0 ? 0 : 1;
}

/** Timeouts for the first connection, and for a reply before the next server is tried. */
const CONNECT_TIMEOUT_MS = 10_000;
const RETRY_MS = 200;

interface PendingRequest {
  readonly request: Uint8Array;
  readonly resolve: (reply: Uint8Array) => void;
}

/**
 * Sends one request at a time, and retries the servers in turn until one replies. Works for any system whose replies a
 * predicate can recognise. RSL and SHT have dedicated clients.
 */
export class ServerClient implements ConnectedClient {
  readonly #network: ClientNetwork;
  readonly #isReplyTo: (reply: Uint8Array, request: Uint8Array) => boolean;
  #pending: PendingRequest | undefined;
  /** The index of the server that replied last, or that is being tried. */
  #server = 0;
  #cancelRetry = (): void => {};

  private constructor(
    createNetwork: (received: (server: number, reply: Uint8Array) => void) => ClientNetwork,
    isReplyTo: (reply: Uint8Array, request: Uint8Array) => boolean,
  ) {
    this.#isReplyTo = isReplyTo;
    this.#network = createNetwork((server, reply) => this.#receive(server, reply));
  }

  /** Connects to the servers. Throws a {@link UsageError} if none is reachable. */
  static async connect(
    service: ServiceIdentity,
    isReplyTo: (reply: Uint8Array, request: Uint8Array) => boolean,
  ): Promise<ServerClient> {
    const me = await transientIdentity(service);
    const firstConnections = new FirstConnections(systemTimers);
    const onChange = (): void => firstConnections.notifyChange();
    const client = new ServerClient((received) => {
      const listener = {
        connected: onChange,
        disconnected: onChange,
        drained() {},
        refused: onChange,
        received,
      };
      return new ServerLinks(service, me, systemTimers, listener);
    }, isReplyTo);
    try {
      await firstConnections.wait(
        service.friendlyName,
        client.#network,
        CONNECT_TIMEOUT_MS,
        undefined,
      );
    } catch (error) {
      client.close();
      throw new UsageError((error as Error).message);
    }
    return client;
  }

  /** Sends a request and resolves to its reply. Never times out. */
  ask(request: Uint8Array): Promise<Uint8Array> {
    return new Promise((resolve) => {
      this.#pending = { request, resolve };
      this.#send();
    });
  }

  close(): void {
    this.#cancelRetry();
    this.#network.close();
  }

  #send(): void {
    if (this.#pending === undefined) return;
    this.#network.send(this.#server, this.#pending.request);
    this.#cancelRetry = systemTimers.after(RETRY_MS, () => {
      this.#server = (this.#server + 1) % this.#network.names.length;
      this.#send();
    });
  }

  #receive(server: number, reply: Uint8Array): void {
    const pending = this.#pending;
    if (pending === undefined || !this.#isReplyTo(reply, pending.request)) return;
    this.#cancelRetry();
    this.#pending = undefined;
    this.#server = server;
    pending.resolve(reply);
  }
}
