/**
 * # Described systems as servers
 *
 * The implementation of a description can run on real servers. They record traces, which are checked against the same
 * description.
 */

import type { Storage } from '../../impl/framework/durable.ts';
import { NO_FLOW_CONTROL } from '../../impl/framework/io.ts';
import type { HostAdapter, RunningHost } from '../../impl/framework/runningHost.ts';
import { layoutOf } from '../../impl/network/wire/messageLayout.ts';
import { UsageError } from '../../impl/support/usageError.ts';
import { z } from '../../impl/zod.ts';
import type { SettingValue, SettingValues } from '../../protocol/framework/described/handlers.ts';
import type { ClientSpec } from '../../refinement/framework/clientCalls.ts';
import type { CallModel } from '../../refinement/framework/linearizability.ts';
import { show } from '../../spec/framework/difference.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Messages } from '../../spec/framework/support/messages.ts';
import { plainValueOf } from '../traces/deltaDecoder.ts';
import { SharedLists } from '../traces/sharedLists.ts';
import { type TracedService, tracedService } from '../traces/tracedService.ts';
import { isAnswer } from './checkedFunctions.ts';
import type { ClientWorkload } from './clientsProgram.ts';
import { channelsIn } from './describedProtocol.ts';
import { type AnyDescription, settingValuesOf } from './description.ts';
import { type CrashRules, crashRulesOf } from './failureModel.ts';
import { hostComparison } from './hostComparison.ts';
import { SystemInstance } from './instance.ts';
import { machineCalls } from './machineCalls.ts';
import { configurationOf, fixedHostCount, sizesOf } from './roles.ts';
import { type WireFormat, wireFormatOf } from './wireFormat.ts';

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

export const serverDefinitionOf = (system: AnyDescription): ServerDefinition => ({
  serviceType: serviceTypeOf(system.name),
  acceptsClients: system.clients !== undefined || system.strangers === true,
  messages: wireFormatOf(system).table,
  clients: workloadOf(system),
  settings: settingValuesOf(system),
  isDurable: system.durable !== undefined,
  crashRules: crashRulesOf(system),
  sizes: sizesOf(system),
  needsReliable: (hosts, settings) =>
    channelsIn(system, configurationOf(system, hosts, settings))?.isReliable === true,
  createHost(me, hosts, settings, storage) {
    const service = serverInstance(system, hosts, settings).hosts();
    const durable = storage && service.createDurable?.(me, NO_FLOW_CONTROL, storage);
    return durable ?? service.createHost(me);
  },
});

function workloadOf(system: AnyDescription): ClientWorkload | undefined {
  const { clients } = system;
  const wire = wireFormatOf(system);
  if (clients === undefined) return undefined;
  const { count = 2, request } = clients;
  return {
    count,
    request: (id, random) => {
      const choose = <Option>(options: readonly Option[]): Option => random.pick(options);
      return wire.encode(request({ id, choose }));
    },
    async connect(service, key) {
      const { ServerClient } = await import('../../impl/client/serverClient.ts');
      return ServerClient.connect(service, replyPredicate(wire, clients), {
        messages: wire.table && layoutOf(wire.table),
        key,
      });
    },
  };
}

/** Returns `clients.answers` for encoded messages. */
export const replyPredicate =
  ({ decode }: WireFormat, clients: Pick<ClientSpec, 'answers'>) =>
  (replyBytes: Uint8Array, requestBytes: Uint8Array): boolean => {
    const reply = decode(replyBytes);
    const request = decode(requestBytes);
    return reply !== undefined && request !== undefined && isAnswer(clients, reply, request);
  };

/** Returns the model against which recorded client histories are checked. */
export function callModelOf(system: AnyDescription): CallModel {
  const { decode } = wireFormatOf(system);
  return machineCalls(system.name, system.clients as unknown as ClientSpec, (bytes) =>
    decode(Buffer.from(bytes, 'latin1')),
  );
}

/** Real hosts identify each other by end point, so traces use end points as host names. */
export const traceOf = (system: AnyDescription): TracedService =>
  tracedService(
    {
      state: z.unknown().transform(plainValueOf),
      parameters: z.record(z.string(), z.union([z.number(), z.string(), z.boolean()])),
    },
    (hosts, settings) => {
      const refinement = serverInstance(system, hosts, settings).hostRefinement();
      const configuration = configurationOf(system, hosts, settings);
      const { compare, tolerance } = hostComparison(system, configuration, (state: unknown) => ({
        state,
      }));
      // `toModel` could mutate a recorded state.
      if (system.implementation?.toModel) return { ...refinement, compare, tolerance };
      const lists = new SharedLists();
      const compareShared: typeof compare = (recorded, expected, known, before) =>
        compare(lists.share(expected.me, expected.state, recorded), expected, known, before);
      return { ...refinement, compare: compareShared, tolerance };
    },
    'endPoint',
    (view) => system.spec?.show?.(view) ?? (typeof view === 'string' ? view : show(view)),
  );

export const serverInstance = (
  system: AnyDescription,
  hosts: readonly EndPoint[],
  settings: Readonly<Record<string, SettingValue>>,
): SystemInstance => {
  if (hosts.length > fixedHostCount(system))
    return new SystemInstance(system, hosts, settings, { isServed: true });
  throw new UsageError(
    `The roles of ${system.name} need at least ${fixedHostCount(system) + 1} servers, and the service has ${hosts.length}`,
  );
};
