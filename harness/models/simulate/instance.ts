/**
 * # One configuration of a described system
 *
 * Turns a description into what the simulator runs: the hosts of its protocol, and those of its
 * implementation, if there is one.
 */

import type { Storage } from '../../../impl/framework/durable.ts';
import { HostAdapter, type RunningHost } from '../../../impl/framework/runningHost.ts';
import { IGNORE } from '../../../protocol/framework/described/handlerProtocol.ts';
import {
  type HandlerHostState,
  hostContextOf,
} from '../../../protocol/framework/described/handlerRunner.ts';
import {
  type Chooser,
  type ClockBounds,
  durableFields,
  type SettingValue,
} from '../../../protocol/framework/described/handlers.ts';
import { actionOfHandler, entryOf } from '../../../protocol/framework/described/names.ts';
import { isUndecided, isWaiting } from '../../../refinement/framework/clientCalls.ts';
import { ghostAfter } from '../../../refinement/framework/historyVariable.ts';
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import {
  type AnySnapshot,
  VIEW_CHANGES,
  type ViewGhost,
} from '../../../refinement/framework/viewRefinement.ts';
import { BoundaryViolation } from '../../../refinement/framework/violation.ts';
import { equal } from '../../../spec/framework/equal.ts';
import type { AnyMessage } from '../../../spec/framework/support/messages.ts';
import {
  type Behaviours,
  behavioursOf,
  protocolBehavioursOf,
} from '../../campaign/behaviour/behaviour.ts';
import { disabledKey } from '../../campaign/coverage/coverage.ts';
import { NO_FAULTS } from '../../simulator/faults/faults.ts';
import { GoalTracker } from '../../simulator/goals/goalTracker.ts';
import { PremiseTracker } from '../../simulator/goals/premiseTracker.ts';
import { emptyMachineGoals } from '../../simulator/hosts/machine.ts';
import { ProtocolWorld } from '../../simulator/protocolWorld.ts';
import type { Random } from '../../simulator/random.ts';
import { runningHosts } from '../../simulator/runningHosts.ts';
import type {
  GoalWatcher,
  SimulatedProtocol,
  SimulatedService,
  SimulatedSystem,
} from '../../simulator/service.ts';
import type { Level } from '../../simulator/simulatedLevel.ts';
import { Simulation } from '../../simulator/simulation.ts';
import { outsideCalls } from '../../simulator/supervision/outsideCalls.ts';
import { UnencodableError } from '../../simulator/unencodableError.ts';
import {
  type CompiledSystem,
  handlersOf,
  hasChecks,
  hasLiveness,
  receivedTypesOf,
} from '../compile/compiledSystem.ts';
import {
  DEFAULT_DRIFT,
  DescribedProtocol,
  type ProtocolOptions,
  type RefinementOptions,
} from '../compile/describedProtocol.ts';
import { downSetsOf } from '../compile/failureModel.ts';
import { forgedMessage } from '../compile/forgedMessage.ts';
import { handlesGoal, hostComparison, sendsGoal, UsedMessages } from './hostComparison.ts';
import { idleTrial } from './idleGoals.ts';
import { Obligations } from './obligations.ts';
import { auditorOf } from './omissions/audits.ts';
import {
  deadlineOf,
  type Goals,
  goalsOf,
  type ObservedBehaviour,
  Progress,
  STAYS_DOWN,
  type WatchedProgress,
} from './progress.ts';
import { RetryingClient } from './retryingClient.ts';

/** Generous, because reports show only the part of a long view that changes. */
const MAX_VIEW_LENGTH = 10_000;

/** Fills in the clock error bounds that campaigns use by default. */
const withDefaultBounds = ({
  drift = DEFAULT_DRIFT,
  skew = Number.POSITIVE_INFINITY,
  jump = 0,
}: ClockBounds) => ({
  drift,
  skew,
  jump,
});

/** Actions that read the clock are retried at this interval, because time alone may enable them. */
const RETRY_INTERVAL_MS = 10;

/** The faults that only strangers cause. */
const STRANGER_FAULTS = [
  'a stranger lied',
  'a stranger repeated a host',
  'a stranger sent malformed bytes',
  'a stranger sent something huge',
];

/** The faults in which a clock jumps. */
const CLOCK_FAULTS = ['a clock was set forward', 'a clock was set back'];

/** True if the description has checks on packets, and none on states or their transitions. */
export const specifiesOnlyPackets = ({ spec, invariants, packetInvariants }: CompiledSystem) =>
  (hasChecks(spec?.packets) || hasChecks(packetInvariants))
  && !hasChecks(spec ? spec.next : invariants);

const IDLE_GOALS = new WeakMap<CompiledSystem, Map<string, ReadonlySet<string>>>();

export class SystemInstance extends DescribedProtocol {
  /** True if a minority stays down in every behaviour, although the description does not state its tolerance. */
  triesMinority = false;

  constructor(
    system: CompiledSystem,
    namesOrSize: readonly string[] | number,
    settings: Readonly<Record<string, SettingValue>>,
    options?: ProtocolOptions,
  ) {
    super(system, namesOrSize, settings, { ...options, watch: outsideCalls });
  }

  behaviours(level: Level): Behaviours {
    return level === 'impl' ? behavioursOf(this.hosts()) : protocolBehavioursOf(this.protocol());
  }

  /** Returns the protocol for the simulator. */
  protocol(): SimulatedProtocol<HandlerHostState, AnyMessage, ViewGhost, unknown> {
    const { strangers } = this.system;
    const faults = strangers ? STRANGER_FAULTS.slice(2) : STRANGER_FAULTS;
    let time = 0;
    return {
      ...this.#simulatedSystem(this.hostRefinement({ timed: true, timeOf: () => time }), faults),
      setTime(now) {
        time = now;
      },
    };
  }

  /** Returns the implementation for the simulator. Each step is checked against the description. */
  hosts(): SimulatedService<
    HostAdapter<RunningHost>,
    HandlerHostState,
    AnyMessage,
    ViewGhost,
    unknown
  > {
    const faults = this.system.strangers ? [] : [...STRANGER_FAULTS, IGNORE];
    const system = this.#simulatedSystem(this.hostRefinement(), faults);
    const createAuditor = auditorOf(this.system, system.refinement.protocol);
    const { forge, ...hosts } = runningHosts({ ...system, createAuditor });
    // Without messages there is nothing to forge: strangers send only malformed bytes.
    if (forge === undefined || Object.keys(this.system.messages).length === 0) return hosts;
    return {
      ...hosts,
      forge(random, captured) {
        try {
          return forge(random, captured);
        } catch (error) {
          // A user's wire format need not have room for every value.
          if (!(error instanceof UnencodableError)) throw error;
          return error.bytes;
        }
      },
    };
  }

  #simulatedSystem(
    hostRefinement: ReturnType<SystemInstance['hostRefinement']>,
    impossibleFaults: readonly string[],
  ): SimulatedSystem<HostAdapter<RunningHost>, HandlerHostState, AnyMessage, ViewGhost, unknown> {
    const { system, channels, clocks } = this;
    const { actions, durable, messages, name } = system;
    const never = this.#impossibleGoals(impossibleFaults);
    const mayReceive = receivedTypesOf(system).some(
      (type) => !never.includes(actionOfHandler(type)),
    );
    const delays = Object.values(actions).flatMap((action) =>
      typeof action === 'object' ? [action.after] : [],
    );
    const readsClock = clocks !== undefined && Object.keys(actions).length > 0;
    const receivers = new Map(
      Object.keys(messages).map((type) => [type, [actionOfHandler(type), IGNORE]]),
    );

    const createHost = this.#hostFactory(hostRefinement);
    const expect = this.#livenessCheck();
    const roles = this.configuration.roles && Object.entries(this.configuration.roles);
    return {
      name,
      refinement: {
        ...hostRefinement,

        ...hostComparison(this, (host: HostAdapter<RunningHost>) =>
          host.hasStopped ? undefined : { state: host.state },
        ),
      },
      isMessage: (value): value is AnyMessage => receivers.has(String(Object(value).type)),
      receivers: ({ type }) => receivers.get(type) ?? [],
      ...(clocks && { clocks: withDefaultBounds(clocks) }),
      isClockUptime: true,
      ...(channels && { channels }),
      ...(roles && {
        roles: new Map(roles.flatMap(([role, names]) => names.map((me) => [me, role]))),
      }),
      nextDeadline({ since, timers }, clock) {
        let next = readsClock ? clock + RETRY_INTERVAL_MS : Number.POSITIVE_INFINITY;
        for (const delay of delays) if (since + delay > clock) next = Math.min(next, since + delay);
        for (const timer in timers) {
          const { at, runs } = timers[timer] as HandlerHostState['timers'][string];
          if (at + runs > clock) next = Math.min(next, at + runs);
        }
        return next;
      },
      createHost: (me) => createHost(me),
      ...(durable && { createDurable: (me, _, storage) => createHost(me, storage) }),
      encode: system.codec.encode,
      forge: (random, observed) => forgedMessage(messages, random, observed),
      clients: (random) => this.#createClients(random),
      maySend: ({ calls }, { src, msg }) =>
        calls === undefined || !this.clients.includes(src) || !isWaiting(calls, src, msg),
      watch: () => this.#createWatcher(hostRefinement.begin()),
      ...(expect && { expect }),
      boundaries: expect ? ['liveness'] : [],
      isSilent: !mayReceive && !specifiesOnlyPackets(this.system),
      never,
      showSpec: (view) => this.showView(view, MAX_VIEW_LENGTH),
    };
  }

  /** Returns a function that creates a host of the implementation. */
  #hostFactory(hostRefinement: ReturnType<SystemInstance['hostRefinement']>) {
    const { implementation, name, externalTypes } = this.system;
    const received = receivedTypesOf(this.system);
    const { protocol, readAsImpl } = hostRefinement;
    const senders = this.senders;
    const knownSenders = senders === true ? undefined : new Set([...protocol.hosts, ...senders]);
    const nameOf = (src: string, bytes: Uint8Array): string | undefined => {
      const { type } = readAsImpl(bytes);
      const isSenderAllowed = externalTypes.includes(type)
        ? knownSenders?.has(src) !== false
        : protocol.hosts.includes(src);
      return received.includes(type) && isSenderAllowed ? type : undefined;
    };
    return (me: string, storage?: Storage) => {
      if (implementation === undefined) throw new TypeError(`${name} has no implementation`);
      const context = hostContextOf(this.configuration, me);
      const program = {
        create: (recovered: unknown) =>
          // An implementation may mutate its arguments, so it gets a copy.
          implementation.create(
            { ...structuredClone(context), ...this.#chooser(me) },
            recovered as never,
          ),
        state: (host: RunningHost) => implementation.state(host),
        durable: this.durableFieldsOf(me),
        actionOf: actionOfHandler,
        actionNames: protocol.actions.map((action) => action.name),
        nameOf,
      };
      const host = new HostAdapter(me, program, storage);
      // Real servers replace this, because there hosts may call anything.
      host.watch = outsideCalls;
      return host;
    };
  }

  /** Returns the refinement from implementation to protocol. The caller adds the comparison of states. */
  hostRefinement(options?: RefinementOptions) {
    const { exact: exactTimers, packetInvariants, pairInvariants } = this.system;
    const readsPackets = hasChecks(packetInvariants) || hasChecks(pairInvariants);
    return {
      ...this.refinement(options ?? { timed: false, ignores: true, exactTimers }),
      ...this.system.codec.readers,
      network: readsPackets ? { channels: this.channels } : undefined,
    };
  }

  /** The fields of an implementation's state that survive a crash. */
  durableFieldsOf(me: string): readonly string[] {
    return (
      this.system.implementation?.durable
      ?? durableFields(this.system, hostContextOf(this.configuration, me))
    );
  }

  /** Replays the choices of `initial` to a host of the implementation. */
  #chooser(me: string): Chooser {
    const picks = [...(entryOf(this.initialIndices, me) ?? [])];
    return { choose: (options) => options[picks.shift() ?? 0] as never };
  }

  /** Lists the faults, actions and coverage goals that need not occur in this configuration. */
  #impossibleGoals(faults: readonly string[]): readonly string[] {
    const { channels, clocks } = this;
    const { collects, inexact, impossible } = this.system;
    return [
      ...faults,
      // How much hosts write, and so what can happen to their disks, depends on the system.
      ...Object.keys(emptyMachineGoals()),
      ...(impossible?.(this.configuration) ?? []).flatMap((name) => [name, actionOfHandler(name)]),
      ...inexact.flatMap((type) => [sendsGoal(type), handlesGoal(type)]),
      ...(clocks && !clocks.jump ? CLOCK_FAULTS : []),
      // Handlers have no guards, so being disabled is not a meaningful coverage goal.
      ...[...handlersOf(this.system), ...collects].map(actionOfHandler).map(disabledKey),
      ...(channels ? [IGNORE, disabledKey(IGNORE)] : []),
    ];
  }

  #createClients(random: Random): readonly RetryingClient[] {
    const { clients } = this.system;
    if (clients === undefined) return [];
    const { hosts } = this.configuration;
    return this.firstClients.map(
      (name) => new RetryingClient(name, clients, hosts, random, this.progress[name]),
    );
  }

  #createWatcher(first: ViewGhost): GoalWatcher<HandlerHostState, AnyMessage, ViewGhost> {
    const { sometimes, eventually, leadsTo, spec, implementation, ghost } = this.system;
    const goals = new GoalTracker<[snapshot: AnySnapshot]>(sometimes);
    const premises = hasChecks(eventually)
      ? new PremiseTracker<AnySnapshot>(eventually as Goals)
      : undefined;
    const obligations = hasChecks(leadsTo) ? new Obligations(leadsTo) : undefined;
    const progress: WatchedProgress = { obligations, hasDeaths: false };
    const { isStated, max } = downSetsOf(this.system, this.configuration);
    const needsDeaths = isStated && max > 0 && hasLiveness(this.system);
    let latest = first.snapshot;
    let hasViewChanged = false;
    let wasUndecided = false;
    const mayViewChange = hasChecks(spec?.next);
    goals.evaluate(latest);
    premises?.evaluate(latest);
    obligations?.evaluate(latest);
    const used = new UsedMessages();
    // A send that a host has omitted must not count as progress.
    const variable = implementation && hasLiveness(this.system) && ghost?.sent && ghost;
    let history = first.snapshot.ghost;
    return {
      ...(variable && { history: () => history }),
      progress,
      step: (step, { snapshot, view, calls }) => {
        if (implementation) used.step(step);
        if (variable) {
          const { me: name, state: after } = step.step.state;
          const change = { name, before: step.before.state, after };
          history = ghostAfter(variable, history, change, step.step.sends, this.configuration);
        }
        wasUndecided ||= isUndecided(calls);
        if (step.action === RESTART) obligations?.forget(step.before.me);
        obligations?.evaluate(variable ? { ...snapshot, ghost: history } : snapshot);
        if (snapshot === latest) return;
        goals.evaluate(snapshot);
        premises?.evaluate(snapshot);
        latest = snapshot;
        hasViewChanged ||= !equal(view, first.view);
      },
      premises: () => (premises || obligations) && { ...premises?.counts, ...obligations?.counts },
      // Calls are not counted here: they are checked at B3.
      historyStats: () => first.calls && { calls: 0, undecided: Number(wasUndecided) },
      sometimes: () => ({
        ...goals.met,
        ...used.goals(),
        ...(needsDeaths && { [STAYS_DOWN]: progress.hasDeaths }),
        ...(mayViewChange && { [VIEW_CHANGES]: hasViewChanged }),
      }),
    };
  }

  /** After the network heals, the liveness properties must hold and a new client must be answered. */
  #livenessCheck(): SimulatedProtocol<HandlerHostState, AnyMessage, ViewGhost, unknown>['expect'] {
    if (!hasLiveness(this.system)) return undefined;
    const { max, isStated, allows } = downSetsOf(this.system, this.configuration);
    const silence = this.triesMinority ? 'always' : 'never';
    return (states, clock, monitor, watcher) => {
      const history = () => watcher?.history?.() ?? monitor?.ghost.snapshot.ghost;
      const behaviour: ObservedBehaviour = {
        hosts: this.configuration.hosts,
        states,
        takeSnapshot: () => this.snapshot(states, clock.time, history()),
        requests: (kind) =>
          Object.entries(monitor?.ghost.calls?.[kind] ?? {}).filter(([client]) =>
            this.firstClients.includes(client),
          ),
        heldBy: (host) => monitor?.heldBy?.(host),
        watched: (watcher?.progress ?? { hasDeaths: false }) as WatchedProgress,
        idleGoals: () => this.#idleGoals(),
      };
      const { begin, beforeDeaths } = new Progress(
        this.system,
        behaviour,
        this.clients.at(-1),
        this.progress,
      );
      return {
        silent: max,
        silence: isStated ? undefined : silence,
        mayDie: (hosts) => allows(hosts, behaviour.takeSnapshot),
        beforeDeaths,
        begin,
      };
    };
  }

  /** The result depends only on the hosts and the settings, so all instances of a description share it. */
  #idleGoals(): ReadonlySet<string> {
    const { original } = this;
    const { hosts, settings } = this.configuration;
    const byConfiguration = IDLE_GOALS.getOrInsertComputed(original, () => new Map());
    return byConfiguration.getOrInsertComputed(JSON.stringify([hosts, settings]), () =>
      new SystemInstance(original, hosts, settings as never, {
        initial: original.initially && {},
      }).#runIdleTrial(),
    );
  }

  #runIdleTrial(): ReadonlySet<string> {
    const idle = new Set<string>();
    const { system } = this;
    const world = new ProtocolWorld({
      ...this.protocol(),
      expect: (states, clock, monitor) => {
        const takeSnapshot = () => this.snapshot(states, clock.time, monitor?.ghost.snapshot.ghost);
        const begin = () => idleTrial(goalsOf(system), takeSnapshot, deadlineOf(system), idle);
        return { silent: 0, begin };
      },
    });
    const simulation = new Simulation(world, { seed: 0, steps: 0, faults: NO_FAULTS });
    try {
      simulation.heal({ seed: 0, clocks: world.names.map(() => 0), silent: [] });
    } catch (error) {
      // The campaign's own behaviours report that.
      if (!(error instanceof BoundaryViolation)) throw error;
    }
    return idle;
  }
}
