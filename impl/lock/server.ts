/**
 * # The lock server
 *
 * Follows Dafny/Distributed/Impl/Lock and IronLockServer/Program.cs of IronFleet, with its
 * arguments and its output; departs from it in the options that it adds, and in that it fails with
 * an exit code.
 */

import { parseKeyValues } from '../commandLine/keyValue.ts';
import { UsageError } from '../commandLine/usageError.ts';
import { type Surroundings, serve } from '../server/serve.ts';
import type { ServerArguments } from '../server/serverArguments.ts';
import { announceStart, commonSettings, whenFilesAreThere } from '../server/start.ts';
import { DEFAULT_OPTIONS, LockHost, type LockOptions } from './host.ts';
import { LONGEST_MESSAGE } from './messages.ts';
import { OPTIONS } from './serverOptions.ts';

export type { ServerArguments as LockServerArguments } from '../server/serverArguments.ts';

/** What a service file must say for this program to serve it. */
export const SERVICE_TYPE = 'IronLock';

/**
 * Runs a lock server until it is told to stop; gives the exit code. Throws a {@link UsageError} if
 * the arguments or the files will not do, or the server cannot listen or record.
 */
export async function runLockServer(
  { options, ...files }: ServerArguments,
  surroundings: Surroundings,
): Promise<0 | 1> {
  announceStart('IronLockServer', options, surroundings);
  const first = parseKeyValues(options, OPTIONS);
  const final = await whenFilesAreThere({ options, ...files }, first, surroundings);
  const given = parseKeyValues(final, OPTIONS);
  const common = commonSettings(SERVICE_TYPE, files, given);
  const { service, me, data } = common;
  const { maxEpoch, retryPeriod } = DEFAULT_OPTIONS;
  const { compatible = false, retry = retryPeriod, hold = DEFAULT_OPTIONS.hold } = given;
  const lock: LockOptions = { maxEpoch, retryPeriod: retry, compatible, hold };
  if (compatible && data !== undefined) {
    throw new UsageError(
      'Servers with compatible=true cannot keep data: they never repeat an offer, so the lock would be '
        + 'lost when one stops; leave out data= or compatible=true',
    );
  }
  const ring = service.servers.map(({ endPoint }) => endPoint);
  return serve(
    {
      ...common,
      // Locks are passed among servers only.
      acceptClients: false,
      longestMessage: LONGEST_MESSAGE,
      parameters: {
        maxEpoch,
        retryPeriod: retry,
        compatible,
        ...(data !== undefined && { durable: true }),
      },
      sharedOptions: { compatible, retry },
      createHost: (announce, _, storage) =>
        new LockHost(me.endPoint, ring, lock, announce, storage),
    },
    surroundings,
  );
}
