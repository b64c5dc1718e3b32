/**
 * # The server of the hash table
 *
 * One host of the service, on the network.
 *
 * Follows IronSHTServer/Program.cs of IronFleet, with its arguments and its output; departs from it
 * in the options that it adds, and in that it fails with an exit code.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { ServiceIdentity } from '../identity/identity.ts';
import { respSettings } from '../resp/options.ts';
import { type Surroundings, serve } from '../server/serve.ts';
import type { ServerArguments } from '../server/serverArguments.ts';
import { asOptions } from '../server/sharedOptions.ts';
import { announceStart, commonSettings, whenFilesAreThere } from '../server/start.ts';
import {
  checkStateBytes,
  defaultStateBytes,
  memoryOfProcess,
  storedStateBytes,
} from '../server/stateBudget.ts';
import type { Configuration } from './configuration.ts';
import { MAX_END_POINT_BYTES } from './messages.ts';
import { PacedHost } from './pacedHost.ts';
import { PARAMETERS, type Parameters } from './parameters.ts';
import { parseServerOptions } from './serverOptions.ts';

export type { ServerArguments as ShtServerArguments } from '../server/serverArguments.ts';

/** What a service file must say for this program to serve it. */
export const SERVICE_TYPE = 'IronSHT';

/**
 * Two names of end points, which may be long, and whatever else a message has besides entries, in
 * bytes.
 */
const OVERHEAD = 2 * MAX_END_POINT_BYTES + 1024;

/**
 * The longest delegation, in bytes, that any options of the sender allow. This host's own options do
 * not matter: a delegation that is cut off never arrives, and its keys are lost.
 */
const LONGEST_DELEGATION =
  OVERHEAD + 16 * PARAMETERS.maxDelegationKeys.most + PARAMETERS.maxDelegationBytes.most;

/**
 * A set is refused with a reason if its value is too long. If it is still longer than this, the
 * connection is closed, since the host would have to hold all of it to answer.
 */
const longestRequest = ({ maxValueBytes }: Parameters): number =>
  OVERHEAD + 4 * Math.max(maxValueBytes, 4 * 1024 * 1024);

/**
 * Runs one host until it is told to stop; gives the exit code. Throws a {@link UsageError} if the
 * arguments or the files will not do, or the server cannot listen or record.
 */
export async function runShtServer(
  { options, ...files }: ServerArguments,
  surroundings: Surroundings,
): Promise<0 | 1> {
  const warn = announceStart('IronSHTServer', options, surroundings);
  const first = parseServerOptions(options);
  const final = await whenFilesAreThere({ options, ...files }, first, surroundings);
  const stored = storedStateBytes(parseServerOptions(final).data);
  const given = parseServerOptions(final, stored ?? defaultStateBytes());
  const { parameters } = given;
  checkStateBytes(parameters.maxStoreBytes, warn, memoryOfProcess(), stored);
  const common = commonSettings(SERVICE_TYPE, files, given);
  const { service, me, data } = common;
  const configuration = configurationOf(service);
  const { administrators, aliases } = configuration;
  return serve(
    {
      ...common,
      resp: respSettings(given),
      acceptClients: true,
      longestMessage: LONGEST_DELEGATION,
      longestRequest: longestRequest(parameters),
      dataFormat: 3,
      parameters: {
        ...parameters,
        administrators,
        aliases: [...aliases],
        ...(data !== undefined && { durable: true }),
      },
      sharedOptions: asOptions(parameters, PARAMETERS),
      beforeReady: (print) => print('IronFleet program started.'),
      createHost: (_, flow, storage) =>
        new PacedHost(me.endPoint, configuration, parameters, flow, storage),
    },
    surroundings,
  );
}

/**
 * What a service file says to its hosts. The original's client names hosts by their public keys
 * where it orders keys to be moved.
 */
export function configurationOf({ servers, administrators }: ServiceIdentity) {
  const aliases = new Map<EndPoint, EndPoint>();
  for (const { publicKey, endPoint } of servers) {
    aliases.set(Buffer.from(publicKey).toString('hex'), endPoint);
  }
  return {
    hosts: servers.map(({ endPoint }) => endPoint),
    administrators: administrators?.map(({ endPoint }) => endPoint),
    aliases,
  } satisfies Configuration;
}
