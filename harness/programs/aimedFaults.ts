/**
 * # Generates faults that are aimed at probes, and steers them towards new pairs of probe and fault
 *
 * A *probe* is a named point in a server's code, and an *aimed* fault strikes when one is hit (`world/aims.ts`). A
 * campaign counts how often each kind of fault has struck at each probe, and makes the frequent pairs less likely.
 */
import type { AimCounts } from '../campaign/coverage/coverage.ts';
import type { Random } from '../simulator/random.ts';
import { FAULTS, type Fault, type FaultKind } from './scenario.ts';
import type { ProgramStep } from './worldMessages.ts';

/** The possible durations of a fault, in milliseconds. */
const DURATIONS = [30, 300, 1_200];

/** A pair that has been tried as often as the average one is this many times less likely than a new one. */
const NEW_PAIR_FACTOR = 3;

/** Returns a fault that waits for any probe from the time `from` on. */
export function randomAimedFault(
  random: Random,
  kind: FaultKind,
  victims: readonly string[],
  from: number,
): Fault {
  const { isInstant, hasPeer, by = [0] } = FAULTS[kind];
  const target = random.happens(0.7) ? 'machine' : 'peer';
  const mayInterrupt = target === 'machine' && (kind === 'crash' || kind === 'powerCut');
  return {
    kind,
    program: victims[0] ?? '',
    at: from,
    for: isInstant ? 0 : random.pick(DURATIONS),
    by: random.pick(by),
    aim: {
      from,
      seed: random.below(2 ** 31),
      target,
      victims: [...victims],
      timing: random.pick(['after', mayInterrupt ? 'within' : 'after', 'later'] as const),
      ...(hasPeer && random.happens(0.5) && { isOnLink: true }),
    },
  };
}

/** Lowers the weights of the probes at which a fault's kind has been tried. */
export function steered(faults: readonly Fault[], tried: AimCounts): Fault[] {
  const counts = Object.values(tried).flatMap((byKind) => Object.values(byKind).filter(Boolean));
  const mean = counts.reduce((sum, count) => sum + count, 0) / counts.length;
  const weightOf = (count: number): number =>
    Math.min(1, Number((mean / (NEW_PAIR_FACTOR * count)).toPrecision(2)));
  return faults.map((fault) => {
    if (fault.aim?.seed === undefined) return fault;
    const weights = Object.entries(tried).flatMap(([probe, { [fault.kind]: count }]) =>
      count ? [[probe, weightOf(count)]] : [],
    );
    return { ...fault, aim: { ...fault.aim, weights: Object.fromEntries(weights) } };
  });
}

/** Counts the pairs that a behaviour has tried. The other pairs of its probes and faults have the count 0. */
export function aimCountsOf(
  planned: readonly Fault[],
  probes: readonly string[],
  steps: readonly ProgramStep[],
): AimCounts {
  const zeros = planned.flatMap(({ kind, aim }) => (aim ? [[kind, 0]] : []));
  const counts: AimCounts = Object.fromEntries(
    probes.map((probe) => [probe, Object.fromEntries(zeros)]),
  );
  for (const { fault } of steps) {
    const byKind = counts[fault?.aim?.probe ?? ''];
    if (fault && byKind) byKind[fault.kind] = (byKind[fault.kind] ?? 0) + 1;
  }
  return counts;
}

/** Replaces the aimed faults with those that were injected. They name their probes, so shrinking cannot move them. */
export const pinned = (faults: readonly Fault[], steps: readonly ProgramStep[]): Fault[] => [
  ...faults.filter(({ aim }) => aim === undefined),
  ...steps.flatMap(({ fault }) => (fault?.aim ? [{ ...fault, at: fault.aim.from }] : [])),
];
