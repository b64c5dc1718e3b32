/** # A described system as the subject of a proof */

import type { HandlerProtocol } from '../../../protocol/framework/described/handlerProtocol.ts';
import {
  formatThrown,
  type HandlerHostState,
} from '../../../protocol/framework/described/handlerRunner.ts';
import type { SettingValue } from '../../../protocol/framework/described/handlers.ts';
import { actionOfHandler } from '../../../protocol/framework/described/names.ts';
import { formatChannels } from '../../../protocol/framework/described/network.ts';
import { QUORUM_ORDER } from '../../../protocol/framework/described/quorum.ts';
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import {
  checkOne,
  type Requirements,
  snapshotOf,
  type ViewGhost,
  type ViewRefinement,
  viewRefinement,
} from '../../../refinement/framework/viewRefinement.ts';
import { INITIAL_TIME } from '../../../refinement/framework/worldTime.ts';
import { equal } from '../../../spec/framework/equal.ts';
import { deepFreeze } from '../../../spec/framework/support/deepFreeze.ts';
import { type CompiledSystem, hasChecks } from '../../models/compile/compiledSystem.ts';
import { DescribedProtocol } from '../../models/compile/describedProtocol.ts';
import { formatFailureModel, withFailureModel } from '../../models/compile/failureModel.ts';
import type { InitialState } from '../../models/compile/initialStates.ts';
import { type AnyConfiguration, programsOf } from '../../models/compile/roles.ts';
import { attempt, reject } from '../symbolic/context.ts';
import { constant, union } from '../symbolic/types.ts';
import { NON_INTEGER } from '../symbolic/values.ts';
import { requireIntegerRequests } from './integerRequests.ts';
import { messageTypes } from './messageTypes.ts';
import { covered, irrelevant, type PartTable, requireListed } from './parts.ts';
import {
  CORRESPONDS,
  type ConcreteSystem,
  clientScope,
  FORGE,
  INITIAL_STATE,
  LOSSY_SCOPE,
  NO_EXCEPTION,
  REFINES,
  restartScope,
  STABLE_VIEW,
  STRANGER_SCOPE,
  type Subject,
  type Transition,
  withExternalPackets,
} from './subject.ts';
import { type InitialChoicesByHost, SymbolicDescription } from './symbolicDescription.ts';
import { hasMemory } from './symbolicSpec.ts';

/** A proof lets clients send more than `request` does. Its verdict says that it leaves out `machine`. */
const PARTS: PartTable<CompiledSystem> = {
  ...covered('sizes', 'roles', 'counts', 'settings', 'messages', 'network'),
  ...covered('strangers', 'clients', 'externalTypes'),
  ...covered('initial', 'initially', 'actions', 'timers', 'on', 'collects', 'durable', 'faults'),
  ...covered('ghost', 'spec', 'invariants', 'packetInvariants', 'pairInvariants'),
  ...irrelevant('name', 'about', 'explanations', 'onlyIfAsked', 'constrainsPackets'),
  ...irrelevant('impossible', 'sometimes', 'exploreWhile'),
  ...irrelevant('eventually', 'eventuallyAlways', 'leadsTo', 'within'),
  ...irrelevant('implementation', 'codec', 'exact', 'inexact'),
  clocks: 'Model a timeout as an action that may happen at any time.',
};
const SPEC_PARTS: PartTable<CompiledSystem['spec']> = {
  ...covered('view', 'initial', 'next', 'packets', 'invariants'),
  ...irrelevant('show'),
};
const GHOST_PARTS: PartTable<CompiledSystem['ghost']> = covered('initial', 'changed', 'sent');

/** Whether a proof can use `pairInvariants`. */
export const allowsPairs = (
  { strangers, clients, collects }: CompiledSystem,
  isLossy: boolean,
): boolean => isLossy || !(strangers || clients || collects.length > 0);

function requireUnderstood(system: CompiledSystem, isLossy: boolean): void {
  requireListed('a description', system, PARTS);
  requireListed('a `spec`', system.spec, SPEC_PARTS);
  requireListed('a `ghost`', system.ghost, GHOST_PARTS);
  const { strangers, collects, pairInvariants, spec } = system;
  if (strangers && collects.length > 0)
    reject(
      '`collects` together with `strangers`',
      'Keep the senders in a Set of the state, after checking `from`.',
    );
  const collected = system.externalTypes.find((type) => collects.includes(type));
  if (collected !== undefined)
    reject(
      `collecting \`${collected}\`, which clients may send`,
      'List only the messages of clients in `clients.sends`, and give those handlers.',
    );
  if (hasChecks(pairInvariants) && !allowsPairs(system, isLossy)) {
    reject(
      '`pairInvariants` with `collects`, `clients` or `strangers` on a network that is not lossy',
      'Keep received messages in the state, and make clients and strangers a role.',
    );
  }
  const checks = [
    system.invariants,
    system.packetInvariants,
    pairInvariants,
    spec?.initial,
    spec?.next,
    spec?.packets,
    spec?.invariants,
  ];
  if (!checks.some(hasChecks)) {
    const campaign = system.clients ? ' Only `ironfleet campaign` checks `clients.machine`.' : '';
    reject(
      'a description without anything to prove',
      `Add \`invariants\` or a \`spec\`.${campaign}`,
    );
  }
}

function transitionsOf(described: DescribedProtocol): readonly Transition[] {
  return described.configuration.hosts.flatMap((me, host) => {
    const { actions, timers, on, durable } = described.programOf(me);
    return [
      ...Object.keys({ ...actions, ...timers }).map((name) => ({
        host,
        action: actionOfHandler(name),
      })),
      ...Object.keys(on).map((type) => ({ host, action: actionOfHandler(type), type })),
      ...(durable ? [{ host, action: RESTART }] : []),
    ];
  });
}

/** The names of the actions and conditions of a proof, in any configuration. */
export function checksOf(system: CompiledSystem) {
  const { spec, invariants, packetInvariants, pairInvariants, externalTypes } = system;
  const actions = programsOf(system).flatMap(({ actions, timers, on, durable }) => [
    ...Object.keys({ ...actions, ...timers, ...on }).map(actionOfHandler),
    ...(durable ? [RESTART] : []),
  ]);
  const own = { ...spec?.invariants, ...invariants, ...packetInvariants, ...pairInvariants };
  return {
    actions: [INITIAL_STATE, ...new Set(actions), ...(externalTypes.length > 0 ? [FORGE] : [])],
    conditions: [
      ...Object.keys(own),
      ...(hasChecks(spec?.initial) || hasChecks(spec?.next) ? [REFINES] : []),
      ...(hasChecks(spec?.packets) ? [CORRESPONDS] : []),
      ...(attempt(() => hasMemory(spec)) === true ? [STABLE_VIEW] : []),
      NO_EXCEPTION,
    ],
  };
}

/** The refinement that campaigns check, without the history of clients, and with `STABLE_VIEW` if it is needed. */
function provedRefinement(
  protocol: HandlerProtocol,
  { clients: _, ...system }: CompiledSystem,
  configuration: AnyConfiguration,
): ViewRefinement {
  const refinement = viewRefinement(protocol, system as Requirements, configuration);
  if (!hasMemory(system.spec)) return refinement;
  const isStable = ({ snapshot, view }: ViewGhost): boolean =>
    equal(system.spec?.view(snapshot as never, deepFreeze(view)), view);
  return {
    ...refinement,
    systemInvariants: {
      ...refinement.systemInvariants,
      [STABLE_VIEW]: ({ ghost }) => checkOne(STABLE_VIEW, isStable, ghost),
    },
  };
}

function concreteSystem(
  described: DescribedProtocol,
  initials: readonly InitialState[],
  choicesByHost: InitialChoicesByHost,
): ConcreteSystem {
  const { original: system, configuration } = described;
  const protocol = described.handlers({ timed: false, consumes: true });
  const refinement = provedRefinement(protocol, system, configuration);
  const remembers = hasMemory(system.spec);
  const { failureModel } = withFailureModel(protocol, system, configuration);
  const timers = Object.fromEntries(
    Object.keys(system.timers).map((name) => [name, { at: 0, runs: 0 }]),
  );
  const named = (states: readonly HandlerHostState[]) =>
    states.map(({ me, state }) => ({ name: me, state }));
  return {
    initial: initials.map(({ choices }) => {
      const states = configuration.hosts.map((me, host) => protocol.start(me, choices[host] ?? []));
      return { refinement, states, ghost: refinement.beginWith(named(states)) };
    }),
    embed({ hosts, ghost, view, packets }) {
      const states = configuration.hosts.map((me, host) => {
        const collected = packets.filter(
          ({ dst, msg }) => dst === me && system.collects.includes(msg.type),
        );
        return {
          me,
          state: deepFreeze(hosts[host] ?? {}),
          since: 0,
          timers,
          collected: new Set(collected.map(({ src, msg }) => ({ from: src, message: msg }))),
        };
      });
      const known = {
        snapshot: described.snapshot(states, 0, deepFreeze(ghost)),
        world: INITIAL_TIME,
      };
      if (remembers) return { refinement, states, ghost: { ...known, view: deepFreeze(view) } };
      try {
        return {
          refinement,
          states,
          ghost: { ...known, view: system.spec?.view(known.snapshot as never, undefined) },
        };
      } catch (thrown) {
        return { refinement, states, ghost: { ...known, error: formatThrown(thrown) } };
      }
    },
    project: ({ states, ghost }) => ({
      hosts: states.map(({ state }) => state),
      ghost: (ghost as ViewGhost).snapshot.ghost,
      ...(remembers && { view: (ghost as ViewGhost).view }),
    }),
    restarts({ states, ghost }, host) {
      if (failureModel?.allows(host, states, ghost) === false) return [];
      return (choicesByHost[host] ?? []).map((choice) => ({
        choice,
        state: protocol.restart?.({ ...states[host], began: choice }),
      }));
    },
  };
}

/** The functions of a description that run in the checks of its protocol. */
export const codeOf = (system: CompiledSystem): readonly unknown[] => [
  ...programsOf(system).flatMap(({ initial, actions, timers, on, durable }) => [
    initial,
    actions,
    timers,
    on,
    durable,
  ]),
  system.faults,
  system.ghost,
  system.spec,
  system.invariants,
  system.packetInvariants,
  system.pairInvariants,
  system.initially,
  system.network,
  system.sometimes,
  system.eventually,
  system.eventuallyAlways,
  system.leadsTo,
  system.exploreWhile,
];

const fixedFieldsOf = (
  system: CompiledSystem,
  configuration: AnyConfiguration,
): Subject['fixedFields'] =>
  [
    ['name', 'state'],
    ['name', 'before', 'after'],
    ['src', 'dst', 'msg'],
    ['from', 'message'],
    Object.keys(snapshotOf(configuration, [], 0, system.ghost)),
    Object.keys(configuration),
    Object.keys(configuration.settings),
    Object.keys(configuration.roles ?? configuration),
  ].filter(({ length }) => length > 0);

/** No invariant can mention the number of restarts, so the induction step cannot use its limit. */
const UNLIMITED_RESTARTS = 'A proof also holds for more restarts.';

export function describedSubject(
  system: CompiledSystem,
  namesOrSize: readonly string[] | number,
  settings: Readonly<Record<string, SettingValue>>,
): Subject {
  const described = new DescribedProtocol(system, namesOrSize, settings, { isServed: true });
  const { configuration, channels } = described;
  const { hosts, roles = { hosts } } = configuration;
  const { messages, strangers, clients, externalTypes, collects, timers, durable } = system;
  requireUnderstood(system, channels === undefined);
  const externalSender = strangers ? 'stranger' : clients && 'client';
  if (clients && !strangers) requireIntegerRequests(clients);
  const transitions = transitionsOf(described);
  const initials = described.initialStates.all();
  const choicesByHost = hosts.map((_, host) => [
    ...new Set(initials.map(({ choices }) => choices[host] ?? [])),
  ]);
  return {
    hosts,
    scope: [
      channels ? formatChannels(channels) : LOSSY_SCOPE,
      formatFailureModel(system) ?? restartScope(durable !== undefined),
      ...(system.faults.restarts ? [UNLIMITED_RESTARTS] : []),
      ...(durable && initials.length > 1 ? ['A restart may choose anew in `initial`.'] : []),
      ...(Object.keys(timers).length > 0 ? ['Timers may fire at any time.'] : []),
      ...(collects.length > 0 ? [QUORUM_ORDER] : []),
      ...(strangers ? [STRANGER_SCOPE] : []),
      ...(!strangers && externalTypes.length > 0 ? [clientScope(externalTypes)] : []),
    ],
    roles: Object.values(roles),
    messages,
    externalSender,
    forgeable: messageTypes(
      messages,
      union([{ kind: 'integer' }, ...(strangers ? [constant(NON_INTEGER)] : [])]),
    ),
    channels,
    collects,
    transitions: withExternalPackets(transitions, hosts, externalTypes),
    code: codeOf(system),
    fixedFields: fixedFieldsOf(system, configuration),
    concrete: concreteSystem(described, initials, choicesByHost),
    symbolic: new SymbolicDescription(system, configuration, choicesByHost),
  };
}
