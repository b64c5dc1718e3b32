/**
 * # Real clients of a user-defined system
 *
 * Runs clients against the system's servers for some time, and records their history.
 */

import { setTimeout as pause } from 'node:timers/promises';
import {
  ClientRefusedError,
  RequestTooLongError,
  ServiceUnreachableError,
} from '../../../impl/client/errors.ts';
import { abortAfter } from '../../../impl/framework/timers.ts';
import {
  readServiceIdentity,
  requireServiceType,
  type ServiceIdentity,
} from '../../../impl/identity/identity.ts';
import type { Surroundings } from '../../../impl/server/serve.ts';
import { showCount } from '../../../impl/support/counts.ts';
import {
  flag,
  parseKeyValues,
  positionalsFirst,
  wholeNumber,
} from '../../../impl/support/keyValue.ts';
import { seconds } from '../../../impl/support/quantity.ts';
import { typedPath } from '../../../impl/support/typedPath.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { HistoryWriter } from '../../histories/writer.ts';
import { Random } from '../../simulator/random.ts';

/** Creates the clients of a system's servers, and their encoded requests. */
export interface ClientWorkload {
  readonly count: number;
  request(id: number, random: Random): Uint8Array;
  /** `key` is the path of a private key file. */
  connect(service: ServiceIdentity, key: string | undefined): Promise<ConnectedClient>;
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
  key: typedPath,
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
      connected.push(await workload.connect(service, parsed.key));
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
    const isUsageError =
      error instanceof ServiceUnreachableError
      || error instanceof ClientRefusedError
      || error instanceof RequestTooLongError;
    throw isUsageError ? new UsageError(error.message) : error;
  } finally {
    writer?.finish();
    for (const client of connected) client.close();
  }
  stdout.write(`${showCount(answered)} requests of ${clients} clients were answered\n`);
  return answered > 0 ? 0 : 1;
}
