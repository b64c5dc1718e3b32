/** # One configuration of a described system, as the explorer, the deep search and the stepper take it */

import { fromJson } from '../../../impl/framework/json.ts';
import { showCount } from '../../../impl/support/counts.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import {
  atTimeZero,
  type TickOptions,
  timesOf,
} from '../../../protocol/framework/described/discreteTime.ts';
import type {
  ChoiceIndices,
  HandlerHostState,
} from '../../../protocol/framework/described/handlerRunner.ts';
import { actionOfHandler } from '../../../protocol/framework/described/names.ts';
import { formatChannels } from '../../../protocol/framework/described/network.ts';
import { QUORUM_ORDER } from '../../../protocol/framework/described/quorum.ts';
import {
  type AnySnapshot,
  checkOne,
  type ViewGhost,
} from '../../../refinement/framework/viewRefinement.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import { equal } from '../../../spec/framework/equal.ts';
import type { AnyMessage } from '../../../spec/framework/support/messages.ts';
import type { DescribedOptions } from '../../explorer/described/describedModel.ts';
import type { LiveSnapshot } from '../../explorer/described/hostDeaths.ts';
import type { TemporalProperties } from '../../explorer/described/temporalCheck.ts';
import type { SmallSystem } from '../../explorer/exploration.ts';
import type { CompiledClients } from '../compile/clients.ts';
import {
  type CompiledSystem,
  eagerActionsOf,
  hasChecks,
  hasLiveness,
  LIVENESS_PARTS,
  receivedTypesOf,
} from '../compile/compiledSystem.ts';
import {
  DEFAULT_DRIFT,
  type DescribedProtocol,
  type RefinementOptions,
} from '../compile/describedProtocol.ts';
import { downSetsOf, formatFailureModel, formatTolerance } from '../compile/failureModel.ts';
import { mapValues } from '../compile/tables.ts';
import { keysIn } from '../simulate/obligations.ts';
import { notExploredIn, omittedFaultsIn } from './exploredParts.ts';

export type DescribedSmallSystem = SmallSystem<HandlerHostState, AnyMessage, ViewGhost, unknown>
  & DescribedOptions & { readonly temporal?: TemporalProperties };

/** The explorer's tick length, and the number of ticks that it explores if there is no `exploreWhile`. */
const DEFAULT_TICK_MS = 100;
const DEFAULT_TICKS = 10;

/** Time advances in every fair behaviour, so every one runs into the explorer's bound. */
const NO_LIVENESS_WITH_CLOCKS = 'with `clocks` time ends each behaviour; campaigns check it';

const withinDefaultTicks =
  ({ length }: TickOptions) =>
  ({ time }: AnySnapshot): boolean =>
    time < length * DEFAULT_TICKS;

const ALL_HOSTS_UP =
  'Liveness assumes that no host stays down, because `faults.staysDown` is not set.';

/** Lists the liveness properties, each with its part of the description. */
const livenessPropertiesOf = (system: CompiledSystem): readonly string[] =>
  LIVENESS_PARTS.flatMap((part) =>
    Object.keys(system[part]).map((name) => `\`${part}\` "${name}"`),
  );

/** Each client makes one request, besides those of a scenario. With `isSampled`, the result is for the deep search. */
export function smallSystemOf(
  protocol: DescribedProtocol,
  isSampled = false,
  options: Pick<RefinementOptions, 'ignores'> = {},
): DescribedSmallSystem {
  const { system, clocks } = protocol;
  const ticks = clocks && {
    length: clocks.tick ?? DEFAULT_TICK_MS,
    drift: clocks.drift ?? DEFAULT_DRIFT,
  };
  const exploreWhile = system.exploreWhile ?? (ticks && withinDefaultTicks(ticks));
  const livenessProperties = livenessPropertiesOf(system);
  const hasProperties = livenessProperties.length > 0;
  const hasPeers = protocol.configuration.hosts.length > 1;
  return {
    ...setupOf(protocol, ticks, { ...options, samples: isSampled }),
    ...(system.clients && clientStepsOf(protocol, system.clients)),
    isSampled,
    eagerActions: eagerActionsOf(system).map(actionOfHandler),
    hasQuorums: system.collects.length > 0,
    purity: protocol.purity,
    mayViewChange: hasChecks(system.spec?.next),
    notChecked: notExploredIn(protocol),
    named: {
      actions: protocol.requiredActions(),
      omittedFaults: omittedFaultsIn(protocol),
      hasClocks: ticks !== undefined,
      livenessProperties,
      tolerance: formatTolerance(system) ?? (hasPeers ? ALL_HOSTS_UP : undefined),
      failureModel: formatFailureModel(system),
      constraint: system.exploreWhile ? 'exploreWhile' : ticks && 'default',
    },
    warningFor: (packet) => missingHandlerWarning(protocol, packet),
    showSpec: (view) => protocol.showView(view),
    sometimes: mapValues(
      system.sometimes,
      (isMet, goal) =>
        ({ ghost }) =>
          evaluate(system, goal, isMet, ghost.snapshot),
    ),
    ...(exploreWhile && {
      constraint: (
        { ghost }: { readonly ghost: ViewGhost },
        packets: readonly Packet<AnyMessage>[] = [],
      ) => evaluate(system, '`exploreWhile`', exploreWhile, ghost.snapshot, packets),
    }),
    ...(hasProperties && ticks && { whyNotLiveness: NO_LIVENESS_WITH_CLOCKS }),
    ...(hasProperties && !ticks && { temporal: temporalPropertiesOf(protocol) }),
  };
}

/** The explorer tries all `clients` requests. The deep search takes one move at a time, and so uses `callers`. */
function clientStepsOf(
  protocol: DescribedProtocol,
  clients: CompiledClients,
): Required<Pick<DescribedSmallSystem, 'clients' | 'callers'>> {
  const { system, configuration, firstClients, progress } = protocol;
  // Clients need not send a request to a host whose role ignores it.
  const serves = (host: string, { type }: AnyMessage): boolean =>
    !system.roles || receives(protocol, host, type);
  return {
    clients: ({ ghost: { calls } }) =>
      firstClients.flatMap((src) => {
        const { id = 0, request: earlier } = progress[src] ?? {};
        const open = calls?.open[src];
        // A client whose latest request is not the scenario's has made its one request, and has been answered.
        if (open === undefined && !equal(calls?.latest[src], earlier && fromJson(earlier)))
          return [];
        const requests = open ? [open] : protocol.requestsWith(id + 1);
        return configuration.hosts.flatMap((dst) =>
          requests.filter((msg) => serves(dst, msg)).map((msg) => ({ src, dst, msg })),
        );
      }),
    callers: {
      names: firstClients,
      request: (name, { id, choose }) =>
        clients.request({ id: id + (progress[name]?.id ?? 0), choose }),
      serves,
    },
  };
}

function temporalPropertiesOf({
  system,
  original,
  configuration,
}: DescribedProtocol): TemporalProperties {
  const downSets = downSetsOf(system, configuration);
  const goalsOf = (part: 'eventually' | 'eventuallyAlways') =>
    Object.entries(system[part]).map(([name, holds]) => ({
      name,
      mustLast: part === 'eventuallyAlways',
      holds: (now: LiveSnapshot, then: LiveSnapshot) => evaluate(system, name, holds, now, then),
      unchecked: original[part][name] as never,
    }));
  return {
    goals: [...goalsOf('eventually'), ...goalsOf('eventuallyAlways')],
    responses: Object.entries(system.leadsTo).map(([name, { when, later }]) => ({
      name,
      keysIn: (snapshot) => {
        let keys: ReturnType<typeof keysIn> = [];
        evaluate(system, name, () => {
          keys = keysIn(when(snapshot));
          return true;
        });
        return keys;
      },
      holds: (now, key) => evaluate(system, name, later, now, key),
    })),
    mayStayDown: downSets.isStated && downSets.max > 0 ? downSets.allows : undefined,
  };
}

/** Returns the explorer's initial states and network, and the equivalent campaign configuration. */
function setupOf(
  protocol: DescribedProtocol,
  ticks: TickOptions | undefined,
  options: Partial<RefinementOptions>,
) {
  const { channels, configuration, system, initialStates, initialIndices } = protocol;
  const initials = initialIndices
    ? [initialStates.withIndices(initialIndices)]
    : initialStates[options.samples ? 'allOrSome' : 'all']();
  const begins = initials[0]?.indicesByHost;
  const handlers = protocol.handlers({ ...options, timed: false, rests: true, begins }, ticks);
  const refinement = protocol.refinementOf(handlers, ticks);
  const { collects, packetInvariants, pairInvariants, exploreWhile, within } = system;
  const checksLiveness = !ticks && livenessPropertiesOf(system).length > 0;
  // These checks read the packets in flight. A network with guarantees removes a collected packet on delivery, so the
  // explorer must not treat that packet as delivered when it is sent, and `collects` is left empty.
  const readsPackets =
    hasChecks(packetInvariants) || hasChecks(pairInvariants) || (exploreWhile?.length ?? 0) > 1;
  const fixed = system.onlyIfAsked.map((name) => `${name} ${configuration.settings[name]}`);
  const config = { hosts: configuration.hosts.length, settings: configuration.settings };
  return {
    refinement,
    configuration,
    channels,
    collects: channels && readsPackets ? [] : collects,
    hasTicks: ticks !== undefined,
    initials,
    start(me: string, choices: ChoiceIndices): HandlerHostState {
      const host = handlers.start(me, choices);
      return ticks ? atTimeZero(host) : host;
    },
    beginWith: refinement.beginWith,
    about: [
      ...(fixed.length > 0
        ? [`Other values of these settings are explored only on request: ${fixed.join(', ')}.`]
        : []),
      ...(channels ? [formatChannels(channels)] : []),
      ...(collects.length > 0 ? [QUORUM_ORDER] : []),
      ...(ticks
        ? [`Time passes in ticks of ${ticks.length} ms, and all hosts start at the same time.`]
        : []),
      ...(checksLiveness && within === undefined
        ? ['Liveness has no deadline here; campaigns check that.']
        : []),
      ...(checksLiveness && system.clients
        ? [
            'Each client makes one request, and may not retry. If liveness needs more, use --no-liveness.',
          ]
        : []),
      ...(initials.length > 1 ? [`It has ${showCount(initials.length)} initial states.`] : []),
    ],
    simulated: {
      config,
      configAt(start: number) {
        const initial = (initials[start] ?? initials[0])?.chosen ?? {};
        return Object.keys(initial).length > 0 ? { ...config, initial } : config;
      },
      encode: (message: unknown) => system.codec.encode(message as AnyMessage),
      hasLiveness: hasLiveness(system),
      hasClients: system.clients !== undefined,
      ...(ticks && { timesOf: (host: HandlerHostState) => timesOf(host, ticks.length) }),
    },
  };
}

const receives = (protocol: DescribedProtocol, host: string, type: string): boolean =>
  receivedTypesOf(protocol.programOf(host)).includes(type);

/** A warning, if one host sends another a message that it has no handler for. */
function missingHandlerWarning(
  protocol: DescribedProtocol,
  { src, dst, msg: { type } }: Packet<AnyMessage>,
): string | undefined {
  const { hosts, roles = {} } = protocol.configuration;
  if (!hosts.includes(src) || !hosts.includes(dst) || receives(protocol, dst, type))
    return undefined;
  const role = Object.keys(roles).find((name) => roles[name]?.includes(dst));
  return role === undefined
    ? `\`${type}\` is sent to hosts, which drop it: \`on\` has no handler for it.`
    : `\`${type}\` is sent to the role \`${role}\`, which drops it: it has no handler for it.`;
}

/**
 * Evaluates a predicate that is not a safety property. If the predicate itself is broken, that is a usage error and
 * not a violation.
 */
function evaluate<Args extends readonly unknown[]>(
  system: CompiledSystem,
  name: string,
  predicate: (...args: Args) => boolean,
  ...args: Args
): boolean {
  const verdict = checkOne(name, predicate, ...args);
  if (verdict?.because === undefined) return verdict === undefined;
  const reason = verdict.because.map(({ failed }) => failed).join('; ');
  throw new UsageError(`${system.name} cannot be explored: ${name}: ${reason}`);
}
