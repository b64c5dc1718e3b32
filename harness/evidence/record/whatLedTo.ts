/** # What led to a refusal */
import type { BehaviourRecord } from './record.ts';
import { relevantStatements, stepsOf } from './relevantStatements.ts';

/** How many steps a reader can be shown. */
const FEW = 20;
/** Steps of programs have longer lines. */
const FEW_OF_PROGRAMS = 15;

export interface WhatLed {
  /** The steps that led there, each with how far back it is. */
  readonly distances: ReadonlyMap<number, number>;
  /** How far back one can go and still have few steps; at least as far as the closest cause. */
  readonly near: number;
}

/**
 * The steps on which a refusal depended, directly and indirectly; without one, those on which the last
 * step did. How far back a step is, is how many fields lie between, each written by one step and used by
 * a later one; packets bring their sender along. What only decided whether a step was possible is no
 * cause of what it did. Programs have no fields: there each packet and each timer counts.
 *
 * If something did not come about in a network that works, the few steps before that are all needed: a restart
 * changes nothing that a later step uses, but without it the others would have had their effect.
 */
export function byDependencies({ steps, refusal, healed = 0, level }: BehaviourRecord): WhatLed {
  const arePrograms = level === 'program';
  const distances = new Map<number, number>();
  const { step, dependsOn = [] } = refusal ?? {};
  const latest = dependsOn.flatMap((each) => each.steps);
  let edge =
    step === undefined && latest.length > 0 ? latest : [step ?? steps.length - 1, ...latest];
  for (let distance = 0; edge.length > 0; distance++) {
    const farther: number[] = [];
    for (let at = edge.pop(); at !== undefined; at = edge.pop()) {
      if (distances.has(at) || at < 0) continue;
      distances.set(at, distance);
      for (const { field, steps: earlier, onlyGuard } of steps[at]?.dependsOn ?? []) {
        if (!onlyGuard) (field === undefined && !arePrograms ? edge : farther).push(...earlier);
      }
    }
    edge = farther;
  }
  if (step === undefined && healed <= FEW && !arePrograms) {
    for (let at = 0; at < healed; at++) distances.set(at, 0);
  }
  const sorted = [...distances.values()].sort((a, b) => a - b);
  const next = sorted[arePrograms ? FEW_OF_PROGRAMS : FEW];
  const near = next === undefined ? sorted.at(-1) : Math.max(sorted[1] ?? 0, next - 1);
  return { distances, near: near ?? 0 };
}

/** As `byDependencies`; but where statements matter, the near steps are those of the table of sessions. */
export function whatLedTo(record: BehaviourRecord): WhatLed {
  const led = byDependencies(record);
  const relevant = record.statements && relevantStatements(record, led.distances);
  if (relevant === undefined) return led;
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
    ...Array.from(led.distances, ([step, distance]) => [step, distance && distance + 1] as const),
    ...near.map((step) => [step, Math.min(1, led.distances.get(step) ?? 1)] as const),
  ]);
  return { distances, near: 1 };
}

/** The few steps of these that are closest, in their order. */
export const nearest = ({ distances, near }: WhatLed): readonly number[] =>
  [...distances]
    .flatMap(([step, distance]) => (distance <= near ? step : []))
    .sort((a, b) => a - b);
