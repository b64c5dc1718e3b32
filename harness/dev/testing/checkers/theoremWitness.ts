/**
 * # Witnesses for theorems of liveness
 *
 * A theorem whose assumptions no real behaviour satisfies says nothing about the servers. So a test looks for a
 * *witness* of each: consecutive steps of simulated hosts in a healed phase, when faults have stopped. The theorem's
 * goal is false at the start and true at the end, and all assumptions hold until then. `c` has the theorem's constants.
 *
 * A witness is finite, so one packet satisfies `receives`, the assumption that such packets arrive again and again. The
 * assumptions `takesTurns` and fairness are left to the behaviour's own checks.
 */

import type { Host } from '../../../../impl/framework/host.ts';
import type {
  Assumption,
  Goal,
  Theorem,
  Types,
  World,
} from '../../../../refinement/framework/liveness/theorem.ts';
import type { SystemStep } from '../../../../refinement/framework/systemRefinement.ts';
import { behavioursOf } from '../../../campaign/behaviour/behaviour.ts';
import { worldOf } from '../../../simulator/fairness/healedPhase.ts';
import type { Plan } from '../../../simulator/faults/plan.ts';
import type { SimulatedService } from '../../../simulator/service.ts';

export interface ServiceTypes extends Types {
  readonly constants: World<unknown>;
}

export interface RecordedStep<T extends Types> extends SystemStep<T['host'], T['message']> {
  /** The states of all hosts before the step. */
  readonly states: readonly T['host'][];
  /** The hosts, and which are live. It is the same object throughout a healed phase, and absent outside one. */
  readonly world: World<unknown> | undefined;
}

/** Runs a behaviour with all its checks, and throws their violation. */
export function recordSteps<T extends Types, Impl extends Host, Ghost, Spec>(
  service: SimulatedService<Impl, T['host'], T['message'], Ghost, Spec>,
  plan: Plan,
  setting?: unknown,
): readonly RecordedStep<T>[] {
  const { protocol } = service.refinement;
  const steps: RecordedStep<T>[] = [];
  // The `world` of each step in a healed phase. Observers of the phase see each step before `watch` does.
  const worlds = new Map<unknown, World<unknown>>();
  let states = protocol.hosts.map((host) => protocol.init(host));
  const { violation } = behavioursOf({
    ...service,
    observeHealed: (phase, hosts) => {
      const world = worldOf(setting, protocol.hosts, phase.live);
      return [
        ...(service.observeHealed?.(phase, hosts) ?? []),
        { step: (step) => worlds.set(step, world) },
      ];
    },
    watch: () => ({
      sometimes: () => ({}),
      step: (step) => {
        steps.push({ ...step, states, world: worlds.get(step) });
        states = states.with(step.host, step.step.state);
      },
    }),
  }).run(plan);
  if (violation !== undefined) throw violation;
  return steps;
}

/** The indices of the hosts that a condition is about. `at` is absent for all, `'live'`, or a constant's name. */
const hostsOf = <T extends ServiceTypes>({ at }: Goal<T>, c: T['constants']): readonly number[] =>
  [...c.hosts.keys()].filter(
    (index) => at === undefined || (at === 'live' ? c.isLiveAt(index) : c[at] === c.hosts[index]),
  );

function holdsIn<T extends ServiceTypes>(
  steps: readonly RecordedStep<T>[],
  assumption: Assumption<T>,
  c: T['constants'],
): boolean {
  const { constants, state, step, receives } = assumption;
  const holdsAt = (host: number): boolean => {
    const own = steps.filter((each) => each.host === host);
    return (
      steps.every(({ states }) => state?.(states[host], c) ?? true)
      && own.every((each) => step?.(each, c) ?? true)
      && (receives === undefined || own.some(({ packet }) => packet && receives(packet, c)))
    );
  };
  return (constants?.(c) ?? true) && hostsOf(assumption, c).every(holdsAt);
}

/** Whether a witness with these constants begins with the step at the index `start`. */
export function isWitness<T extends ServiceTypes>(
  { given, assumes, goal }: Theorem<T>,
  steps: readonly RecordedStep<T>[],
  start: number,
  values: Readonly<Record<string, unknown>>,
): boolean {
  const { world, states = [] } = steps[start] ?? {};
  if (world === undefined) return false;
  const hasValueOfSort = ([name, sort]: [string, unknown]): boolean => {
    if (sort === 'host') return world.isLive(`${values[name]}`);
    const isRecordOrList = typeof sort === 'object' || sort === 'numbers';
    return typeof values[name] === (isRecordOrList ? 'object' : sort);
  };
  if (!Object.entries(given).every(hasValueOfSort)) return false;
  const c: T['constants'] = { ...values, ...world };
  const hosts = hostsOf(goal, c);
  if (hosts.some((host) => goal.state?.(states[host], c))) return false;
  const reachesGoal = (each: RecordedStep<T>): boolean | undefined =>
    hosts.includes(each.host) && (goal.state?.(each.step.state, c) || goal.step?.(each, c));
  const end = steps.findIndex((each, index) => index >= start && reachesGoal(each));
  const endsInSamePhase = steps[end]?.world === world;
  // An assumption with `always` must also hold in all steps before the witness.
  return (
    endsInSamePhase
    && Object.values(assumes).every((assumption) =>
      holdsIn(steps.slice(assumption.always ? 0 : start, end + 1), assumption, c),
    )
  );
}
