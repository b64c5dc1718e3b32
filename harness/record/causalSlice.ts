/** # The steps that led to a violation */
import type { BehaviourRecord } from './record.ts';
import { relevantStatements, stepsOf } from './relevantStatements.ts';

/** The number of steps that a reader can take in. */
const MAX_NEAR_STEPS = 20;
/** Lower, because program steps have longer lines. */
const MAX_NEAR_PROGRAM_STEPS = 15;

export interface CausalSlice {
  /** Maps each step that led to the violation to its distance from it. */
  readonly distances: ReadonlyMap<number, number>;
  /** The largest distance that still selects few steps. It always includes the closest cause. */
  readonly near: number;
}

/**
 * Returns the transitive dependencies of the violation, or of the last step if there is none. Distance counts the
 * fields on the path, each written by one step and read by a later one; a packet adds no distance. A field
 * counts whether the step's guard or its effect read it. Programs have no fields, so there each packet and each timer counts.
 *
 * For a liveness violation, all steps before the network healed are included if they are few. A restart writes nothing
 * that a later step reads, yet without it the other steps would have had their effect.
 */
export function dependencySlice({
  steps,
  violation,
  healed = 0,
  level,
}: BehaviourRecord): CausalSlice {
  const isProgramLevel = level === 'program';
  const distances = new Map<number, number>();
  const { step, dependsOn = [] } = violation ?? {};
  const latest = dependsOn.flatMap((each) => each.steps);
  let frontier =
    step === undefined && latest.length > 0 ? latest : [step ?? steps.length - 1, ...latest];
  for (let distance = 0; frontier.length > 0; distance++) {
    const nextFrontier: number[] = [];
    for (let index = frontier.pop(); index !== undefined; index = frontier.pop()) {
      if (distances.has(index) || index < 0) continue;
      distances.set(index, distance);
      for (const { field, steps: earlier } of steps[index]?.dependsOn ?? []) {
        (field === undefined && !isProgramLevel ? frontier : nextFrontier).push(...earlier);
      }
    }
    frontier = nextFrontier;
  }
  if (step === undefined && healed <= MAX_NEAR_STEPS && !isProgramLevel) {
    for (let index = 0; index < healed; index++) distances.set(index, 0);
  }
  // A cause at which a planted mistake takes effect is always shown.
  for (const [index, distance] of distances) {
    if (steps[index]?.mistake !== undefined) distances.set(index, Math.min(distance, 1));
  }
  const sorted = [...distances.values()].sort((a, b) => a - b);
  const next = sorted[isProgramLevel ? MAX_NEAR_PROGRAM_STEPS : MAX_NEAR_STEPS];
  const near = next === undefined ? sorted.at(-1) : Math.max(sorted[1] ?? 0, next - 1);
  return { distances, near: near ?? 0 };
}

/**
 * Like `dependencySlice`. But if database statements explain the violation, the steps in the table of sessions get a
 * distance of at most 1, and all other causes move beyond `near`.
 */
export function causalSlice(record: BehaviourRecord): CausalSlice {
  const slice = dependencySlice(record);
  const relevant = record.statements && relevantStatements(record, slice.distances);
  if (relevant === undefined) return slice;
  const { steps, packets } = record;
  // The steps that send a statement and receive its result complete the arrows of a diagram.
  const withPeers = (step: number): readonly number[] => [
    step,
    packets[steps[step]?.received ?? -1]?.sentBy ?? step,
    ...(steps[step]?.sent ?? []).flatMap((packet) => packets[packet]?.receivedBy ?? []),
  ];
  const near = [
    ...relevant.statements.flatMap(stepsOf).flatMap(withPeers),
    ...relevant.steps,
  ].filter((step) => step <= relevant.end);
  const distances = new Map([
    ...Array.from(slice.distances, ([step, distance]) => [step, distance && distance + 1] as const),
    ...near.map((step) => [step, Math.min(1, slice.distances.get(step) ?? 1)] as const),
  ]);
  return { distances, near: 1 };
}

/** Returns the steps within distance `near`, in order. */
export const nearestSteps = ({ distances, near }: CausalSlice): readonly number[] =>
  [...distances]
    .flatMap(([step, distance]) => (distance <= near ? step : []))
    .sort((a, b) => a - b);
