/**
 * # The clients of a user's own system, for real
 *
 * Runs them against its servers for a while, and records what they see.
 */

import { setTimeout as pause } from 'node:timers/promises';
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
import type { AskingClient, ServedClients } from './serving.ts';

const OPTIONS = {
  clients: wholeNumber(1, 1_000),
  duration: seconds(0),
  rate: wholeNumber(1, 1_000_000),
  seed: wholeNumber(0, 2 ** 32),
  history: typedPath,
  overwrite: flag,
};

/**
 * Runs until its time is up or it is told to stop; gives the exit code: 1 if nothing was answered.
 * Throws a {@link UsageError} if the arguments or the files will not do, or no server is reached.
 */
export async function runClients(
  serviceType: string,
  asking: ServedClients,
  args: readonly string[],
  { stdout, signal }: Surroundings,
): Promise<0 | 1> {
  const [serviceFile = '', ...options] = positionalsFirst(
    args,
    ['service file'],
    Object.keys(OPTIONS),
  );
  const given = parseKeyValues(options, OPTIONS);
  const { clients = asking.count, duration = 10, rate, seed = 1 } = given;
  const { history, overwrite = false } = given;
  const service = readServiceIdentity(serviceFile);
  requireServiceType(service, serviceType);
  const writer =
    history === undefined ? undefined : HistoryWriter.create(history, serviceType, overwrite);
  const everyMs = rate === undefined ? 0 : (1_000 * clients) / rate;
  const connected: AskingClient[] = [];
  let answered = 0;
  const run = async (client: AskingClient, number: number, end: AbortSignal): Promise<void> => {
    const random = new Random(seed + number);
    const submit = (request: Uint8Array): Promise<Uint8Array> => client.ask(request);
    for (let id = 1; !end.aborted; id++) {
      const request = asking.request(id, random);
      const next = performance.now() + everyMs;
      await (writer?.record(`${number}`, request, submit) ?? submit(request));
      answered++;
      if (next > performance.now()) await pause(next - performance.now());
    }
  };
  try {
    while (connected.length < clients && !signal.aborted) {
      connected.push(await asking.connect(service));
    }
    const limits = duration === 0 ? [] : [abortAfter(duration * 1_000)];
    const end = AbortSignal.any([signal, ...limits]);
    const ended = new Promise((resolve) => end.addEventListener('abort', resolve));
    // A request without an answer at the end is given up: it may have taken effect.
    await Promise.race([ended, Promise.all(connected.map((each, at) => run(each, at + 1, end)))]);
  } finally {
    writer?.finish();
    for (const client of connected) client.close();
  }
  stdout.write(`${showCount(answered)} requests of ${clients} clients were answered\n`);
  return answered > 0 ? 0 : 1;
}

/** How long to try to reach the first server, and to wait for an answer, in milliseconds. */
const CONNECT_MS = 10_000;
const RETRY_MS = 200;

interface Pending {
  readonly request: Uint8Array;
  readonly resolve: (reply: Uint8Array) => void;
}

/**
 * A client of servers that asks one at a time, one server after another, until it is answered. For
 * systems whose hosts answer in any way that `answers` recognises; RSL and SHT have clients of their own.
 */
export class ServerClient implements AskingClient {
  readonly #network: ClientNetwork;
  readonly #answers: (reply: Uint8Array, request: Uint8Array) => boolean;
  #pending: Pending | undefined;
  /** The server that answered last, or is asked next. */
  #server = 0;
  #cancelRetry = (): void => {};

  private constructor(
    network: (received: (server: number, reply: Uint8Array) => void) => ClientNetwork,
    answers: (reply: Uint8Array, request: Uint8Array) => boolean,
  ) {
    this.#answers = answers;
    this.#network = network((server, reply) => this.#receive(server, reply));
  }

  /** Connects with the servers. Throws a {@link UsageError} if none can be reached. */
  static async connect(
    service: ServiceIdentity,
    answers: (reply: Uint8Array, request: Uint8Array) => boolean,
  ): Promise<ServerClient> {
    const me = await transientIdentity(service);
    const first = new FirstConnections(systemTimers);
    const note = (): void => first.notifyChange();
    const client = new ServerClient((received) => {
      const listener = {
        connected: note,
        disconnected: note,
        drained() {},
        refused: note,
        received,
      };
      return new ServerLinks(service, me, systemTimers, listener);
    }, answers);
    try {
      await first.wait(service.friendlyName, client.#network, CONNECT_MS, undefined);
    } catch (error) {
      client.close();
      throw new UsageError((error as Error).message);
    }
    return client;
  }

  /** Gives the answer, however long it takes. */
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
    if (pending === undefined || !this.#answers(reply, pending.request)) return;
    this.#cancelRetry();
    this.#pending = undefined;
    this.#server = server;
    pending.resolve(reply);
  }
}
