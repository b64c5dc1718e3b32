/**
 * # A random walk among the states that satisfy a hypothesis
 *
 * A random state is very unlikely to satisfy thirty invariants. So a walk starts at the end of a random behaviour and
 * repeatedly changes the state, by a host's step or by mutating one field. A change that violates invariants is not
 * undone immediately, because two fields that depend on each other can only be changed one after the other. Further
 * changes are tried as long as the number of violations does not grow. If this detour does not restore the invariants
 * in time, it is undone.
 */
import { UsageError } from '../../impl/support/usageError.ts';
import { equal } from '../../spec/framework/equal.ts';
import { Random } from '../simulator/random.ts';
import { randomStep, stateAfter } from './event.ts';
import type { InductionModel } from './model.ts';
import { StateMutator } from './stateMutator.ts';
import { type InductionState, initialState, withHost, withPackets } from './systemState.ts';

/** Limits on the length of the behaviour that starts a walk. Short ones are fast; long ones reach deeper states. */
const BEHAVIOUR_LENGTHS = [20, 100, 400] as const;

const SAMPLES_PER_WALK = 10;
const CHANGES_PER_SAMPLE = 12;

/** The walk fails after this many consecutive start states that violate the hypothesis. */
const MAX_FAILED_STARTS = 500;

/** How many invariants a detour may violate, and how many changes it may take. */
const MAX_DETOUR_VIOLATIONS = 3;
const MAX_DETOUR_LENGTH = 10;

/** The states of a random behaviour, in which every step takes a millisecond. */
function* randomBehaviour<State, Message extends object, Ghost, Spec>(
  {
    refinement: { protocol },
    request,
  }: Pick<InductionModel<State, Message, Ghost, Spec>, 'refinement' | 'request'>,
  steps: number,
  random: Random,
): Generator<InductionState<State, Message>, InductionState<State, Message>> {
  let s = initialState(protocol);
  for (let step = 0; step < steps; step++) {
    const packet = request?.(s.hosts, random);
    if (packet !== undefined) s = withPackets(s, [packet]);
    const hostStep = randomStep(protocol, s, step, random);
    if (hostStep !== undefined) s = stateAfter(s, hostStep);
    yield s;
  }
  return s;
}

/** Returns the last state of a random behaviour. */
export function randomReachableState<State, Message extends object, Ghost, Spec>(
  model: Pick<InductionModel<State, Message, Ghost, Spec>, 'refinement' | 'request'>,
  steps: number,
  random: Random,
): InductionState<State, Message> {
  const states = randomBehaviour(model, steps, random);
  for (;;) {
    const { done, value } = states.next();
    if (done) return value;
  }
}

/** The number and length of the behaviours from which the mutator learns values. */
const TRAINING_BEHAVIOURS = 10;
const TRAINING_STEPS = 100;

const mutators = new WeakMap<object, unknown>();

/** Returns the system's mutator. All searches share it, because training is slow. */
export function mutatorFor<State, Message extends object, Ghost, Spec>(
  model: InductionModel<State, Message, Ghost, Spec>,
): StateMutator<State, Message> {
  const { refinement, others, start } = model;
  const cached = mutators.get(refinement) as StateMutator<State, Message> | undefined;
  if (cached !== undefined) return cached;
  const { protocol } = refinement;
  const mutator = new StateMutator(protocol, [...protocol.hosts, ...others]);
  const random = new Random(1);
  for (let left = TRAINING_BEHAVIOURS; left > 0; left--) {
    for (const state of randomBehaviour(model, TRAINING_STEPS, random)) mutator.learn(state);
  }
  if (start !== undefined) mutator.learn(start(random));
  mutators.set(refinement, mutator);
  return mutator;
}

/** Returns a changed state, or `undefined` if the change does not apply. */
type StateChange<State, Message> = (
  s: InductionState<State, Message>,
  random: Random,
) => InductionState<State, Message> | undefined;

/** The part of an induction that a walk needs. */
interface Hypothesis<State, Message extends object, Ghost, Spec> {
  readonly model: InductionModel<State, Message, Ghost, Spec>;
  /** Counts the violated invariants of the hypothesis, stopping at `limit + 1`. */
  readonly distance: (state: InductionState<State, Message>, limit: number) => number;
}

/** Yields an endless sequence of states that satisfy the hypothesis. */
export function* walk<State, Message extends object, Ghost, Spec>(
  { model, distance }: Hypothesis<State, Message, Ghost, Spec>,
  random: Random,
): Generator<InductionState<State, Message>, never> {
  const changes = changesOf(model, mutatorFor(model));
  let failedStarts = 0;
  for (;;) {
    const start =
      model.start && random.happens(0.5)
        ? model.start(random)
        : randomReachableState(model, random.below(random.pick(BEHAVIOUR_LENGTHS)), random);
    if (distance(start, 0) > 0) {
      if (++failedStarts < MAX_FAILED_STARTS) continue;
      throw new UsageError(
        `an invariant is false in every sampled state of ${model.name}; run ironfleet explore for a counterexample`,
      );
    }
    failedStarts = 0;
    let s = start;
    for (let sample = 0; sample < SAMPLES_PER_WALK; sample++) {
      yield s;
      for (let change = 0; change < CHANGES_PER_SAMPLE; change++) s = findNeighbour(s) ?? s;
    }
  }

  /** Looks for a state within a few changes that satisfies the hypothesis. */
  function findNeighbour(
    from: InductionState<State, Message>,
  ): InductionState<State, Message> | undefined {
    let s = from;
    let violations = MAX_DETOUR_VIOLATIONS;
    for (let left = MAX_DETOUR_LENGTH; left > 0; left--) {
      const change = random.pick(changes);
      const next = ignoreMalformed(() => change(s, random));
      const nextViolations = next && ignoreMalformed(() => distance(next, violations));
      if (next === undefined || nextViolations === undefined) continue;
      if (nextViolations === 0) return next;
      if (nextViolations <= violations) {
        s = next;
        violations = nextViolations;
      } else if (s === from) return undefined;
    }
    return undefined;
  }
}

/**
 * Returns `undefined` if `compute` throws on malformed data, as hosts and invariants may in a state that violates other
 * invariants.
 */
export function ignoreMalformed<T>(compute: () => T): T | undefined {
  try {
    return compute();
  } catch (error) {
    if (error instanceof TypeError || error instanceof RangeError) return undefined;
    throw error;
  }
}

/** Lists the changes, each repeated according to its weight. */
function changesOf<State, Message extends object, Ghost, Spec>(
  { others, refinement: { protocol }, times }: InductionModel<State, Message, Ghost, Spec>,
  mutator: StateMutator<State, Message>,
): readonly StateChange<State, Message>[] {
  const endPoints = [...protocol.hosts, ...others];
  // Fields that differ between the hosts' initial states, such as their names, are never copied.
  const [first, ...rest] = initialState(protocol).hosts as [State, ...State[]];
  const parts = (Object.keys(first as object) as (keyof State)[]).filter((part) =>
    rest.every((other) => equal(other[part], first[part])),
  );
  const takeStep: StateChange<State, Message> = (s, random) => {
    const hostStep = randomStep(protocol, s, random.pick(times), random);
    return hostStep && stateAfter(s, hostStep);
  };
  const alterHost: StateChange<State, Message> = (s, random) => {
    const host = random.below(s.hosts.length);
    let state = s.hosts[host] as State;
    for (let fields = random.pick([1, 1, 2, 4]); fields > 0; fields--) {
      state = mutator.mutateHost(state, random);
    }
    return withHost(s, host, state);
  };
  const copyPart: StateChange<State, Message> = (s, random) => {
    if (parts.length === 0) return undefined;
    const host = random.below(s.hosts.length);
    const part = random.pick(parts);
    const state = { ...(s.hosts[host] as State), [part]: random.pick(s.hosts)[part] };
    return withHost(s, host, state);
  };
  const unsend = (
    s: InductionState<State, Message>,
    msg: Message,
  ): InductionState<State, Message> => ({
    ...s,
    sent: s.sent.filter((other) => !equal(other.msg, msg)),
  });
  /** Removes or replaces a sent message, adds a mutated copy, or sends it to another recipient. */
  const alterPacket: StateChange<State, Message> = (s, random) => {
    if (s.sent.length === 0) return undefined;
    const packet = random.pick(s.sent);
    switch (random.below(4)) {
      case 0:
        return unsend(s, packet.msg);
      case 1:
        return withPackets(unsend(s, packet.msg), [mutator.mutatePacket(packet, random)]);
      case 2:
        return withPackets(s, [mutator.mutatePacket(packet, random)]);
      default:
        return withPackets(s, [{ ...packet, dst: random.pick(endPoints) }]);
    }
  };
  const addPacket: StateChange<State, Message> = (s, random) =>
    withPackets(s, [mutator.randomPacket(random)]);
  return [
    ...[takeStep, takeStep, takeStep, takeStep],
    ...[alterHost, alterHost, alterHost, alterHost],
    ...[alterPacket, alterPacket, alterPacket],
    ...[copyPart, addPacket],
  ];
}
