/**
 * # The server of a replicated service
 *
 * One replica of any service, on the network. Without a data folder it deletes its private key once
 * nothing is left that could keep it from serving, because it keeps what it promises in memory only:
 * started again, it would break its promises.
 *
 * Follows Services/RSL/Program.cs of IronFleet, with its arguments and its output; departs from it
 * in the options that it adds, in that it fails with an exit code, and in that a slip in the
 * arguments does not cost the key.
 */
import { MAX_REQUEST_BYTES } from '../../spec/apps/application.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { ServiceClass } from '../apps/service.ts';
import { RateLimitedLog } from '../commandLine/rateLimitedLog.ts';
import { UsageError } from '../commandLine/usageError.ts';
import { describeEndPoint, endPointsByIndex, type ServiceIdentity } from '../identity/identity.ts';
import { deleteKeyFile } from '../identity/keyFile.ts';
import { respSettings } from '../resp/options.ts';
import { type RequestWatch, type Surroundings, serve } from '../server/serve.ts';
import type { ServerArguments } from '../server/serverArguments.ts';
import { asOptions } from '../server/sharedOptions.ts';
import { announceStart, commonSettings, whenFilesAreThere } from '../server/start.ts';
import {
  checkStateBytes,
  defaultStateBytes,
  memoryOfProcess,
  storedStateBytes,
} from '../server/stateBudget.ts';
import { storeExtension } from '../store/extension.ts';
import { BUMP_SUFFIX } from '../store/setup.ts';
import type { MembershipOptions } from './membership.ts';
import { NO_BUDGET, PARAMETERS, type ServiceParameters } from './parameters.ts';
import { type Observer, Replica } from './replica.ts';
import { beginningOf, restoreWarnings } from './restoring.ts';
import { parseServerOptions } from './serverOptions.ts';

export type { ServerArguments as RslServerArguments } from '../server/serverArguments.ts';

/** What a service file must say for a server of this class to serve it. */
export const serviceTypeOf = ({ serviceName }: ServiceClass): string => `IronRSL${serviceName}`;

/** The longest message of a client: a request of 128 MiB, its number and its length. */
const LONGEST_REQUEST = MAX_REQUEST_BYTES + 24;

/**
 * Runs one replica of a service until it is told to stop; gives the exit code. Throws a
 * {@link UsageError} if the arguments or the files will not do, or the server cannot listen or
 * record.
 */
export async function runRslServer(
  serviceClass: ServiceClass,
  { options, ...files }: ServerArguments,
  surroundings: Surroundings,
): Promise<0 | 1> {
  const type = serviceTypeOf(serviceClass);
  const warn = announceStart(`${type}Server`, options, surroundings);
  const first = parseServerOptions(options);
  const final = await whenFilesAreThere({ options, ...files }, first, surroundings);
  const stored = storedStateBytes(parseServerOptions(final).data);
  const given = parseServerOptions(
    final,
    serviceClass.limitedTo === undefined ? NO_BUDGET : (stored ?? defaultStateBytes()),
  );
  const limited = withBudget(serviceClass, given.parameters, stored, warn);
  const common = commonSettings(type, files, given);
  const { service, me, data } = common;
  const { parameters, progress = false, safeguard = true } = given;
  const replicas = endPointsByIndex(service);
  const members = membersOf(service, parameters);
  const place = replicas.indexOf(me.endPoint);
  const isFounder = place < (members?.founders ?? replicas.length);
  const extension = storeExtension(serviceClass, service, parameters);
  const suffix = extension && BUMP_SUFFIX;
  const beginning = beginningOf(limited, type, given, isFounder, suffix);
  const hasChangedMembers = service.change !== undefined;
  for (const warning of restoreWarnings(given, { hasChangedMembers, suffix })) warn(warning);
  const { restored } = beginning;
  const longestMessage = longestMessageOf(parameters);
  return serve(
    {
      ...common,
      resp: respSettings(given),
      acceptClients: true,
      longestMessage,
      longestRequest: LONGEST_REQUEST,
      dataFormat: 3,
      parameters: data === undefined ? parameters : { ...parameters, durable: true },
      members,
      sharedOptions: { ...asOptions(parameters, PARAMETERS), ...(restored && { restored }) },
      requestsVersion: serviceClass.requestsVersion,
      quorum: Math.floor(service.servers.length / 2) + 1,
      heartbeatMs: parameters.heartbeatPeriod,
      createExtension: extension && ((transport) => extension(transport, restored)),
      beforeReady: (print) => {
        // A replica that is told to stop before it has served may keep its key.
        if (surroundings.signal.aborted || data !== undefined) return;
        if (safeguard) deleteKeyFile(files.privateKeyFile);
        (safeguard ? DELETED : DANGER).forEach(print);
      },
      createHost: (announce, flow, storage, requests) => {
        const warnings = new RateLimitedLog(announce);
        const stateTooLarge = (why: string): void =>
          warnings.line(
            'WARNING - A replica has fallen behind and cannot catch up, because the state of the '
              + `service is too large to be handed over: ${why}`,
          );
        const leads = (): void => announce(LEADS);
        const telling = progress ? tellingOf(service, announce) : undefined;
        const observer = { ...bothOf(telling, requests), stateTooLarge, leads };
        return new Replica(me.endPoint, replicas, parameters, beginning.serviceClass, {
          flow,
          observer,
          longestMessage,
          members,
          ...(storage && { storage }),
        });
      },
    },
    surroundings,
  );
}

/** What a replica prints when it begins to lead. */
export const LEADS = 'This replica leads now';

const DELETED = [
  'Deleted private key file after reading it since RSL servers should never run twice.',
];

const DANGER = [
  '  *** DANGER:  safeguard=false keeps the private key file. If this server is ***',
  '  *** ever started again, it will break the promises that it has made, and   ***',
  '  *** replicas may part. Do this for tests only.                             ***',
];

/** The class with the budget that it is given. Throws a {@link UsageError} where it takes none. */
function withBudget(
  serviceClass: ServiceClass,
  { maxStateBytes }: ServiceParameters,
  stored: number | undefined,
  warn: (warning: string) => void,
): ServiceClass {
  if (maxStateBytes === NO_BUDGET) return serviceClass;
  if (serviceClass.limitedTo === undefined) {
    throw new UsageError(
      `storebytes= cannot be used with ${serviceClass.serviceName}: its class has no method limitedTo, `
        + 'so its state has no limit',
    );
  }
  checkStateBytes(maxStateBytes, warn, memoryOfProcess(), stored);
  return serviceClass.limitedTo(maxStateBytes);
}

/**
 * How the members of a service may change: by the orders of its administrators, if TLS tells who they are
 * and no server is an original.
 */
export function membersOf(
  { administrators = [], change, servers, useSsl }: ServiceIdentity,
  { compatible }: Pick<ServiceParameters, 'compatible'>,
): MembershipOptions | undefined {
  if (administrators.length === 0 || !useSsl || compatible) return undefined;
  return {
    founders: change?.founders ?? servers.length,
    administrators: administrators.map(({ endPoint }) => endPoint),
  };
}

/** Has both hear of requests and replies. */
const bothOf = (telling: Observer | undefined, requests: RequestWatch | undefined): Observer =>
  requests === undefined
    ? { ...telling }
    : {
        ...telling,
        requestReceived(client, seqno) {
          requests.requestReceived(client, seqno);
          telling?.requestReceived?.(client, seqno);
        },
        replySent(client, seqno) {
          requests.replySent(client, seqno);
          telling?.replySent?.(client, seqno);
        },
      };

/** Prints a line for each request and each reply. */
function tellingOf(service: ServiceIdentity, print: (line: string) => void): Observer {
  const tell = (what: string) => (client: EndPoint, seqno: number) =>
    print(`${what} client ${describeEndPoint(service, client)} with sequence number ${seqno}`);
  return {
    requestReceived: tell('Received request from'),
    replySent: tell('Sending reply to'),
    cachedReplySent: tell('Sending cached reply to'),
  };
}

const MEBIBYTE = 2 ** 20;

/**
 * Enough for a promise with a whole log, which may hold 64 MiB when the longest batch is added to
 * it. The state of a service without a budget must do with it.
 */
const USUAL = 512 * MEBIBYTE;

/** Node 20 has no longer arrays than 4 GiB. */
const LONGEST = 4095 * MEBIBYTE;

/** Enough for what a state has beside its budget: the latest changes and the users of a store. */
const BESIDE_BUDGET = 32 * MEBIBYTE;

/** What a reply takes besides its bytes: the name of its client, and some numbers. */
const REPLY_COST = 64;

/**
 * The longest message that a replica accepts. It is usually the state that is handed to a replica
 * that lags behind, with the replies that go with it: if that did not fit, the replica could never
 * catch up.
 *
 * In bytes. Throws a {@link UsageError} where a state that is within its budget would not fit.
 */
export function longestMessageOf(parameters: ServiceParameters): number {
  const { maxStateBytes, maxCachedBytes, maxCachedReplies } = parameters;
  if (maxStateBytes === NO_BUDGET) return USUAL;
  const others = maxCachedBytes + maxCachedReplies * REPLY_COST + MEBIBYTE;
  const whole = maxStateBytes + others;
  if (whole <= LONGEST) return Math.min(Math.max(whole + BESIDE_BUDGET, USUAL), LONGEST);
  throw new UsageError(
    `storebytes=${maxStateBytes} is more than a replica that lags behind can be handed at once: `
      + `give all servers storebytes=${Math.floor((LONGEST - others) / MEBIBYTE)}MiB or less`,
  );
}
