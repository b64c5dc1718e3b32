/**
 * # The running replica refines the protocol
 *
 * All checks of running replicas: that bytes mean what the wire format says (B0), that each step is a step of the
 * protocol (B1), and the checks of the protocol itself (B3, B4).
 *
 * The protocol leaves two choices open, which follow from what a replica does. The replica that it asks for a state
 * is the destination of its message. The clients whose replies a compatible replica forgets are missing in its cache
 * afterwards.
 */

import type { ServiceClass } from '../../impl/apps/service.ts';
import type { Parameters } from '../../impl/rsl/parameters.ts';
import type { ReplicaState } from '../../impl/rsl/replicaState.ts';
import type {
  MembershipOptions,
  Parameters as ProtocolParameters,
} from '../../protocol/rsl/configuration.ts';
import type { Message } from '../../protocol/rsl/messages.ts';
import type { Replica } from '../../protocol/rsl/replica.ts';
import type { EvictionChoice } from '../../protocol/rsl/replyCache.ts';
import type { StateSource } from '../../protocol/rsl/retry.ts';
import type { Application } from '../../spec/apps/application.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { State } from '../../spec/replication/service.ts';
import { withDecodedFields } from '../apps/decoded.ts';
import type { Comparison } from '../framework/comparison.ts';
import type { HostRefinement, NondeterministicStep } from '../framework/hostStep.ts';
import type { Refinement } from '../framework/monitor.ts';
import type { Ghost } from './ghost.ts';
import { readerOf } from './messages.ts';
import { replicaComparison } from './replica.ts';
import { rslRefinement } from './service.ts';
import { INVALID, wireOf } from './wire.ts';

/** The replicated application: the class that runs, and its specification. */
export interface Replicated {
  readonly service: ServiceClass;
  readonly application: Application;
}

/** The same with a budget in bytes, if the application can have one. */
export const limitedTo = (
  stateBytes: number,
  { service, application }: Replicated,
): Replicated => ({
  service: service.limitedTo?.(stateBytes) ?? service,
  application: application.limitedTo?.(stateBytes) ?? application,
});

/** The parameters of running replicas. They are not durable unless this says so. */
export interface HostParameters extends Parameters {
  readonly durable?: boolean;
}

/** The same parameters for the protocol. */
export const protocolParameters = (parameters: HostParameters): ProtocolParameters => ({
  durable: false,
  ...parameters,
});

/**
 * All checks of running replicas. Throws a RangeError with the reason if the replicas or the parameters are not
 * valid.
 */
export const replicaRefinement = (
  { service, application }: Replicated,
  replicas: readonly EndPoint[],
  parameters: HostParameters,
  members?: MembershipOptions,
): Refinement<ReplicaState, Replica, Message, Ghost, State> => ({
  ...rslRefinement(application, replicas, protocolParameters(parameters), members),
  ...bytesIn({ service, application }, parameters),
  compare: decoding(application, replicaComparison(application)),
  decode: (found) => withDecodedFields(application, found),
  choiceOf: ({ action, before, sends, impl }) => {
    if (action === 'askForState') return asked(sends);
    return parameters.compatible && action === 'execute'
      ? forgotten(before, impl.executor.replyCache)
      : undefined;
  },
});

const decoding =
  (application: Application, compare: Comparison<ReplicaState, Replica>): typeof compare =>
  (actual, expected) => {
    const found = compare(actual, expected);
    return found && withDecodedFields(application, found);
  };

type Reading = Pick<HostRefinement<unknown, Replica, Message>, 'read' | 'readAsImpl' | 'invalid'>;

/** How bytes are read, by the definition and by the implementation. */
export const bytesIn = (
  { service, application }: Replicated,
  { compatible }: Parameters,
): Reading => ({
  read: wireOf(application, compatible).read,
  readAsImpl: readerOf(service, application, compatible),
  invalid: INVALID,
});

/** The replica that was asked for its state. */
export function asked(
  sends: NondeterministicStep<unknown, Replica, Message>['sends'],
): StateSource | undefined {
  const [request] = sends;
  return request && { ask: request.dst };
}

/** The clients that were remembered or served, and no longer are in the cache. */
function forgotten(before: Replica, after: ReadonlyMap<EndPoint, unknown>): EvictionChoice {
  const { replyCache, decided } = before.executor;
  const forget = new Set<EndPoint>();
  for (const client of replyCache.keys()) if (!after.has(client)) forget.add(client);
  for (const { client } of decided?.batch ?? []) if (!after.has(client)) forget.add(client);
  return { forget: [...forget] };
}
