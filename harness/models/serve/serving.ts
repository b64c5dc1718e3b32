/**
 * # Described systems as servers
 *
 * The implementation of a description can run on real servers. They record traces, which are checked against the same
 * description.
 */

import type { ServerClient, ServerClientOptions } from '../../../impl/client/serverClient.ts';
import type { Storage } from '../../../impl/framework/durable.ts';
import { NO_FLOW_CONTROL } from '../../../impl/framework/io.ts';
import type { HostAdapter, RunningHost } from '../../../impl/framework/runningHost.ts';
import type { ServiceIdentity } from '../../../impl/identity/identity.ts';
import { layoutOf } from '../../../impl/network/wire/messageLayout.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { z } from '../../../impl/zod.ts';
import type {
  SettingValue,
  SettingValues,
} from '../../../protocol/framework/described/handlers.ts';
import type { ClientSpec } from '../../../refinement/framework/clientCalls.ts';
import type { CallModel } from '../../../refinement/framework/linearizability.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { Messages } from '../../../spec/framework/support/messages.ts';
import { forRecordedStates, plainValueOf } from '../../traces/deltaDecoder.ts';
import { type TracedService, tracedService } from '../../traces/tracedService.ts';
import { showView } from '../compile/checkedFunctions.ts';
import { isAnswer, randomRequest } from '../compile/clients.ts';
import { type CompiledSystem, formatLiveness } from '../compile/compiledSystem.ts';
import { type CrashRules, crashRulesOf } from '../compile/failureModel.ts';
import { fixedHostCount } from '../compile/roles.ts';
import type { WireFormat } from '../compile/wireFormat.ts';
import { hostComparison } from '../simulate/hostComparison.ts';
import { SystemInstance } from '../simulate/instance.ts';
import type { ClientWorkload } from './clientsProgram.ts';
import { machineCalls } from './machineCalls.ts';

/** How a system's hosts run as servers. */
export interface ServerDefinition {
  /** The service type in the system's service files. */
  readonly serviceType: string;
  readonly acceptsClients: boolean;
  /** The table that peers must share. Absent if the system has its own wire format. */
  readonly messages?: Messages | undefined;
  readonly clients?: ClientWorkload | undefined;
  /** The settings that must be equal on all servers, each with its allowed values, the default first. */
  readonly settings: Readonly<Record<string, SettingValues>>;
  /** Whether hosts have durable state. */
  readonly isDurable: boolean;
  readonly crashRules?: CrashRules;
  /** The numbers of hosts that the description lists. */
  readonly sizes?: readonly number[];
  /** Whether the description relies on a reliable network, with these hosts and settings. */
  needsReliable?(
    hosts: readonly EndPoint[],
    settings: Readonly<Record<string, SettingValue>>,
  ): boolean;
  /** Creates a host, which is durable if `storage` is passed. */
  createHost(
    me: EndPoint,
    hosts: readonly EndPoint[],
    settings: Readonly<Record<string, SettingValue>>,
    storage?: Storage,
  ): HostAdapter<RunningHost>;
}

/** Such as `TwoPhaseCommit` for a system called `two-phase commit`. */
export const serviceTypeOf = (name: string): string =>
  name
    .replace(
      /[^A-Za-z0-9]*([A-Za-z0-9]+)/g,
      (_, word: string) => word[0]?.toUpperCase() + word.slice(1),
    )
    .replace(/[^A-Za-z0-9]/g, '');

export const serverDefinitionOf = (system: CompiledSystem): ServerDefinition => ({
  serviceType: serviceTypeOf(system.name),
  acceptsClients: system.clients !== undefined || system.strangers === true,
  messages: system.codec.table,
  clients: workloadOf(system),
  settings: system.settings,
  isDurable: system.durable !== undefined,
  crashRules: crashRulesOf(system),
  sizes: system.sizes,
  needsReliable: (hosts, settings) =>
    serverInstance(system, hosts, settings).channels?.isReliable === true,
  createHost(me, hosts, settings, storage) {
    const service = serverInstance(system, hosts, settings).hosts();
    const durable = storage && service.createDurable?.(me, NO_FLOW_CONTROL, storage);
    return durable ?? service.createHost(me);
  },
});

const workloadOf = ({ clients, codec }: CompiledSystem): ClientWorkload | undefined =>
  clients && {
    count: clients.count,
    request: (id, random) => codec.encode(randomRequest(clients, id, random)),
    connect: (service, key) => openClient(codec, clients, service, { key }),
  };

/** Connects to the servers. Throws a ServiceUnreachableError if none accepts the client. */
export async function openClient(
  { decode, table }: WireFormat,
  clients: ClientSpec,
  service: ServiceIdentity,
  options: ServerClientOptions,
): Promise<ServerClient> {
  // Loaded lazily, since checks need no network code.
  const { ServerClient } = await import('../../../impl/client/serverClient.ts');
  const isReplyTo = (replyBytes: Uint8Array, requestBytes: Uint8Array): boolean => {
    const reply = decode(replyBytes);
    const request = decode(requestBytes);
    return reply !== undefined && request !== undefined && isAnswer(clients, reply, request);
  };
  return ServerClient.open(service, isReplyTo, { ...options, messages: table && layoutOf(table) });
}

/** Returns the model against which recorded client histories are checked. */
export const callModelOf = ({ name, codec }: CompiledSystem, clients: ClientSpec): CallModel =>
  machineCalls(name, clients, (bytes) => codec.decode(Buffer.from(bytes, 'latin1')));

const ESTIMATED_TIME =
  'whether the servers kept to `clocks`; `time` is estimated from their readings';

/** Real hosts identify each other by end point, so traces use end points as host names. */
export const traceOf = (system: CompiledSystem): TracedService => ({
  notChecked: [...formatLiveness(system), ...(system.clocks ? [ESTIMATED_TIME] : [])],
  ...tracedService(
    {
      state: z.unknown().transform(plainValueOf),
      parameters: z.record(z.string(), z.union([z.number(), z.string(), z.boolean()])),
    },
    (hosts, settings) => {
      const instance = serverInstance(system, hosts, settings);
      const refinement = instance.hostRefinement();
      const { toModel } = system.implementation ?? {};
      return {
        ...refinement,
        ...hostComparison(
          instance,
          (state: unknown) => ({ state }),
          toModel && forRecordedStates(toModel),
        ),
        // Traces have their own check of replies, which can wait for concurrent calls.
        begin: () => ({ ...refinement.begin(), calls: undefined }),
        clients: system.clients,
      };
    },
    'endPoint',
    (view) => showView(system.spec, view),
  ),
});

export const serverInstance = (
  system: CompiledSystem,
  hosts: readonly EndPoint[],
  settings: Readonly<Record<string, SettingValue>>,
): SystemInstance => {
  if (hosts.length > fixedHostCount(system))
    return new SystemInstance(system, hosts, settings, { isServed: true });
  throw new UsageError(
    `The roles of ${system.name} need at least ${fixedHostCount(system) + 1} servers, and the service has ${hosts.length}`,
  );
};
