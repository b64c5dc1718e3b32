/**
 * # The running replica refines the protocol
 *
 * All checks of running replicas: that bytes follow the wire format (B0), that each step is a step of the protocol
 * (B1), and the checks of the protocol itself (B3, B4).
 *
 * Some nondeterministic choices of the protocol are inferred from what a replica does. Its packets show from which
 * replica it requests a state, and what it forwards. The clients that a compatible replica evicts are those missing from
 * its reply cache afterwards.
 */

import type { ServiceClass } from '../../impl/apps/service.ts';
import type { Parameters } from '../../impl/rsl/parameters.ts';
import type { ReplicaState } from '../../impl/rsl/replicaState.ts';
import type { StateSource } from '../../protocol/rsl/catchUp.ts';
import type {
  MembershipOptions,
  Parameters as ProtocolParameters,
} from '../../protocol/rsl/configuration.ts';
import type { Abandoned, Forwarding } from '../../protocol/rsl/forwarding.ts';
import type { Message } from '../../protocol/rsl/messages.ts';
import type { Replica } from '../../protocol/rsl/replica.ts';
import type { EvictionChoice } from '../../protocol/rsl/replyCache.ts';
import type { Application } from '../../spec/apps/application.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { State } from '../../spec/replication/service.ts';
import { withDecodedFields } from '../apps/decoded.ts';
import type { Comparison } from '../framework/comparison.ts';
import type { HostRefinement, NondeterministicStep } from '../framework/hostStep.ts';
import type { Refinement } from '../framework/monitor.ts';
import type { RslGhost } from './ghost.ts';
import { readerOf } from './messages.ts';
import { replicaComparison } from './replica.ts';
import { servedApplication } from './servedApplication.ts';
import { rslRefinement } from './service.ts';
import { INVALID, wireOf } from './wire.ts';

/** The replicated application: its implementation class and its specification. */
export interface ReplicatedApplication {
  readonly service: ServiceClass;
  readonly application: Application;
}

/** Limits the size of the application's state, if the application supports that. */
export const limitedTo = (
  stateBytes: number,
  { service, application }: ReplicatedApplication,
): ReplicatedApplication => ({
  service: service.limitedTo?.(stateBytes) ?? service,
  application: application.limitedTo?.(stateBytes) ?? application,
});

/** The parameters of running replicas. `durable` is false by default. */
export interface HostParameters extends Parameters {
  readonly durable?: boolean;
}

/** Converts host parameters to protocol parameters. */
export const protocolParameters = (parameters: HostParameters): ProtocolParameters => ({
  durable: false,
  ...parameters,
});

/**
 * All checks of running replicas. Throws a RangeError with the reason if the replicas or the parameters are not
 * valid.
 */
export const replicaRefinement = (
  { service, application }: ReplicatedApplication,
  replicas: readonly EndPoint[],
  parameters: HostParameters,
  members?: MembershipOptions,
): Refinement<ReplicaState, Replica, Message, RslGhost, State> => ({
  ...rslRefinement(
    servedApplication(application, parameters),
    replicas,
    protocolParameters(parameters),
    members,
  ),
  ...messageReaders({ service, application }, parameters),
  compare: withDecodedDifferences(application, replicaComparison(application)),
  decode: (diff) => withDecodedFields(application, diff),
  choiceOf: ({ action, before, sends, impl }) => {
    if (action === 'dropRequests') return dropChoice(impl.election.lastDropped);
    return parameters.compatible && action === 'execute'
      ? evictionChoice(before, impl.executor.replyCache)
      : choiceFromSends({ action, before, sends });
  },
});

const withDecodedDifferences =
  (application: Application, compare: Comparison<ReplicaState, Replica>): typeof compare =>
  (actual, expected) => {
    const diff = compare(actual, expected);
    return diff && withDecodedFields(application, diff);
  };

type MessageReaders = Pick<
  HostRefinement<unknown, Replica, Message>,
  'read' | 'readAsImpl' | 'invalid'
>;

/** The reference decoder and the implementation's decoder. */
export const messageReaders = (
  { service, application }: ReplicatedApplication,
  { compatible }: Parameters,
): MessageReaders => ({
  read: wireOf(application, compatible).read,
  readAsImpl: readerOf(service, application, compatible),
  invalid: INVALID,
});

/** Infers the choices that a step's packets show. */
export function choiceFromSends({
  action,
  before,
  sends,
}: Omit<NondeterministicStep<unknown, Replica, Message>, 'impl'>):
  | StateSource
  | Forwarding
  | undefined {
  if (action === 'requestSnapshot') return stateSourceChoice(sends);
  if (action !== 'forwardPending') return undefined;
  const [first] = sends;
  if (first === undefined) return undefined;
  const { receivedEarlier, receivedThisEpoch } = before.election;
  const skip = receivedEarlier.length + receivedThisEpoch.length - sends.length;
  const isChoice = skip >= 0 && before.constants.replicas.includes(first.dst);
  return isChoice ? { to: first.dst, skip } : undefined;
}

export function dropChoice(
  dropped: ReplicaState['election']['lastDropped'],
): Abandoned | undefined {
  return dropped && { client: dropped[0], seqno: dropped[1] };
}

/** Infers the replica from which a state was requested. */
export function stateSourceChoice(
  sends: NondeterministicStep<unknown, Replica, Message>['sends'],
): StateSource | undefined {
  const [request] = sends;
  return request && { ask: request.dst };
}

/** Infers the evicted clients: they were cached or just served, and are no longer in the cache. */
function evictionChoice(before: Replica, after: ReadonlyMap<EndPoint, unknown>): EvictionChoice {
  const { replyCache, decided } = before.executor;
  const forget = new Set<EndPoint>();
  for (const client of replyCache.keys()) if (!after.has(client)) forget.add(client);
  for (const { client } of decided?.batch ?? []) if (!after.has(client)) forget.add(client);
  return { forget: [...forget] };
}
