/**
 * # Running one behaviour
 *
 * Runs one behaviour of a service, either simulated from a plan or replayed from a schedule, and returns its outcome. A
 * violation is an ordinary outcome; an exception from here is a bug in the harness.
 */
import type { Host } from '../../../impl/framework/host.ts';
import type { Protocol } from '../../../protocol/framework/action.ts';
import type { ChannelGuarantees } from '../../../protocol/framework/described/network.ts';
import { BoundaryViolation } from '../../../refinement/framework/violation.ts';
import { recordInitialViolation } from '../../record/behaviourRecorder.ts';
import type { AnyRefinement } from '../../record/causes.ts';
import type { BehaviourRecord } from '../../record/record.ts';
import { transcriptOf } from '../../record/transcript.ts';
import { CallerWorld } from '../../simulator/callerWorld.ts';
import { Cluster } from '../../simulator/cluster.ts';
import { HELD_PACKET_FAULT, RESTART_FAULTS } from '../../simulator/faults/faults.ts';
import type { Plan } from '../../simulator/faults/plan.ts';
import type {
  AnyProtocol,
  AnyProtocolChange,
  ProtocolChange,
} from '../../simulator/mutation/protocolChanges.ts';
import type { WrongSteps } from '../../simulator/mutation/wrongSteps.ts';
import { ProtocolWorld } from '../../simulator/protocolWorld.ts';
import type { SimulatedProtocol, SimulatedService } from '../../simulator/service.ts';
import type { Level } from '../../simulator/simulatedLevel.ts';
import { AttemptTimeoutError, TimedAttempts } from '../../simulator/supervision/stepTimeout.ts';
import { UncheckedCluster } from '../../simulator/uncheckedCluster.ts';
import type { SimWorld } from '../../simulator/world.ts';
import type { SimPacket } from '../../simulator/worldEvent.ts';
import {
  BehaviourRun,
  type BehaviourRunOptions,
  type Driver,
  resultOrViolation,
} from './behaviourRun.ts';
import type { CampaignFailure } from './failure.ts';
import { type BehaviourOutcome, emptyOutcome, endOf } from './outcome.ts';
import type { BehaviourStart, Schedule } from './schedule.ts';

/** Runs behaviours of one configuration of a service. The service's types are erased. */
export interface Behaviours {
  /** The names of the hosts. */
  readonly hosts?: readonly string[];
  readonly protocol?: AnyProtocol;
  /** The network's delivery guarantees, if any. */
  readonly channels?: ChannelGuarantees | undefined;
  /** How the protocol refines the specification. */
  readonly refinement?: AnyRefinement;
  /**
   * Returns a copy with a changed protocol. Implementation hosts are unchanged, but are checked against the new
   * protocol.
   */
  changed?(change: AnyProtocolChange): Behaviours;
  /** Returns a copy that also checks altered versions of its steps, to see which invariants detect them. */
  beside?(alteredSteps: WrongSteps): Behaviours;
  /** Returns a copy in which the implementation runs without checks and without disks. */
  unchecked?(): Behaviours;
  /** True if B1 searches for the protocol's steps that explain a step of the implementation. */
  readonly explainsSteps?: boolean;
  /** Coverage items (actions, faults, disabled actions) that are impossible in this configuration. */
  readonly never: readonly string[];
  run(plan: Plan, options?: BehaviourRunOptions): BehaviourOutcome;
  replay(schedule: Schedule, options?: BehaviourRunOptions): BehaviourOutcome;
  /** Reports where two runs of a plan diverge. Overrides the default, which compares their formatted steps. */
  difference?(
    plan: Plan,
    signal: BehaviourRunOptions['signal'],
  ): CampaignFailure['refusal'] | undefined;
  /** Reports a function of the description that the runs so far have shown to be impure. */
  impurity?(): CampaignFailure['refusal'] | undefined;
  /** Runs events that the caller chooses. */
  drive?(driver: Driver, options?: BehaviourRunOptions): BehaviourOutcome;
}

/** Returns behaviours that replay `start` before they follow their plan. A schedule has those events itself. */
export function startingWith(behaviours: Behaviours, start: BehaviourStart): Behaviours {
  const { beside, changed } = behaviours;
  return {
    ...behaviours,
    run: (plan, options) => behaviours.run(plan, { ...options, start }),
    ...(beside && { beside: (steps) => startingWith(beside(steps), start) }),
    ...(changed && { changed: (change) => startingWith(changed(change), start) }),
  };
}

interface HasProtocol<State, Message> {
  readonly refinement: { readonly protocol: Protocol<State, Message> };
}

/** Returns a copy of the service with a changed protocol. */
const withProtocol = <State, Message, Service extends HasProtocol<State, Message>>(
  service: Service,
  change: ProtocolChange<State, Message>,
): Service => ({
  ...service,
  refinement: { ...service.refinement, protocol: change(service.refinement.protocol) },
});

const withoutDisks = <Service extends { readonly createDurable?: unknown }>({
  createDurable: _,
  ...service
}: Service) => service;

/** Behaviours at the implementation level. */
export const behavioursOf = <Impl extends Host, State, Message, Ghost, Spec>(
  service: SimulatedService<Impl, State, Message, Ghost, Spec>,
): Behaviours => ({
  ...createBehaviours(
    service,
    'impl',
    [
      ...(service.createDurable ? [] : RESTART_FAULTS),
      ...(service.forge === undefined ? ['a stranger lied'] : []),
      ...(service.holds ? [] : [HELD_PACKET_FAULT]),
    ],
    (isObserved, options) => {
      const callers = service.callers?.();
      const hosts = options.withoutDisks ? withoutDisks(service) : service;
      const world = callers ? new CallerWorld(hosts, callers) : new Cluster(hosts);
      world.monitor.comparesOnlyChanges = !isObserved;
      return world;
    },
  ),
  explainsSteps: service.refinement.tolerance !== undefined,
  unchecked: () =>
    createBehaviours(service, 'impl', [], () => new UncheckedCluster(withoutDisks(service))),
  beside: (alteredSteps) => {
    const { refinement } = service;
    return behavioursOf({
      ...service,
      refinement: { ...refinement, ...alteredSteps.beside(refinement) },
    });
  },
  changed: (untypedChange) => {
    const change = untypedChange as ProtocolChange<State, Message>;
    return behavioursOf({
      ...withProtocol(service, change),
      arbitraryStates: (random) => {
        const states = service.arbitraryStates?.(random);
        return states && withProtocol(states, change);
      },
    });
  },
});

/** Behaviours at the protocol level. */
export const protocolBehavioursOf = <State, Message, Ghost, Spec>(
  service: SimulatedProtocol<State, Message, Ghost, Spec>,
): Behaviours => ({
  ...createBehaviours(
    service,
    'protocol',
    [
      ...(service.refinement.protocol.restart ? [] : RESTART_FAULTS),
      'a stranger sent malformed bytes',
      'a stranger sent something huge',
      HELD_PACKET_FAULT,
    ],
    () => new ProtocolWorld(service),
  ),
  beside: (alteredSteps) =>
    protocolBehavioursOf({ ...service, refinement: alteredSteps.beside(service.refinement) }),
  changed: (change) =>
    protocolBehavioursOf(withProtocol(service, change as ProtocolChange<State, Message>)),
});

type SimulatedSystem<State, Message, Ghost, Spec> = Pick<
  SimulatedProtocol<State, Message, Ghost, Spec>,
  'name' | 'refinement' | 'never' | 'showSpec' | 'channels'
>;

/**
 * Runs each behaviour in a new world, unless its initial state is already a violation. `isObserved` is true if the
 * steps will be read, and false if only a verdict is needed.
 */
function createBehaviours<State, Message, Ghost, Spec, Payload, P extends SimPacket<Payload>>(
  system: SimulatedSystem<State, Message, Ghost, Spec>,
  level: Level,
  never: readonly string[],
  createWorld: (isObserved: boolean, options: BehaviourRunOptions) => SimWorld<Payload, P>,
): Behaviours {
  const { refinement } = system;
  const { protocol } = refinement;
  const perform = (
    options: BehaviourRunOptions,
    execute: (run: BehaviourRun<Payload, P>) => BehaviourOutcome,
    isObserved = true,
  ): BehaviourOutcome => {
    const attempts =
      options.stepTimeoutMs === undefined ? undefined : new TimedAttempts(options.stepTimeoutMs);
    for (;;) {
      const world = resultOrViolation(() => createWorld(isObserved, options));
      if (world instanceof BoundaryViolation) {
        return initialViolationOutcome(world, options, () =>
          recordInitialViolation(system, level, world),
        );
      }
      try {
        return execute(new BehaviourRun(world, options, attempts));
      } catch (error) {
        if (!(error instanceof AttemptTimeoutError)) throw error;
      }
    }
  };
  return {
    hosts: protocol.hosts,
    channels: system.channels,
    protocol,
    // The type parameters matter only inside the refinement.
    refinement: refinement as unknown as AnyRefinement,
    never: [...system.never, ...never],
    run: (plan, options = {}) => {
      const simulate = (run: BehaviourRun<Payload, P>): BehaviourOutcome => run.simulate(plan);
      const isObserved = Boolean(
        level === 'protocol'
          || plan.counting
          || options.schedule
          || options.record
          || options.transcript,
      );
      const outcome = perform(options, simulate, isObserved);
      if (isObserved || outcome.violation === undefined) return outcome;
      // That run skipped some comparisons, so the first wrong step may be an earlier one. The digest spares the
      // determinism check a run.
      const exact = { ...options, coverage: undefined, digest: true, presumed: outcome.violation };
      const exactOutcome = perform(exact, simulate);
      return exactOutcome.violation === undefined ? outcome : exactOutcome;
    },
    replay: (schedule, options = {}) => perform(options, (run) => run.replay(schedule)),
    drive: (driver, options = {}) => perform(options, (run) => run.drive(driver)),
  };
}

/** The outcome of a violation in the initial state. */
const initialViolationOutcome = (
  violation: BoundaryViolation,
  options: BehaviourRunOptions,
  record: () => BehaviourRecord,
): BehaviourOutcome => ({
  ...emptyOutcome(endOf(violation)),
  schedule: options.schedule ? { events: [] } : undefined,
  transcript: options.transcript ? transcriptOf(record()) : [],
  ...(options.record && { record: record() }),
});
