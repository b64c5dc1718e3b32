/**
 * # Limits that are small in some behaviours
 *
 * A behaviour has a few hundred requests, which reach no limit of a real server. So campaigns lower some *knobs*:
 * constants that the implementation declares with a `standard` value and a list of `small` ones. A knob's *scope*
 * selects the campaigns that lower it. See `impl/framework/probes.ts`.
 */
import {
  declaredKnobs,
  declaredProbes,
  type Knob,
  type ProbeListener,
  type ProbeScope,
  probeListener,
  setProbeListener,
} from '../../impl/framework/probes.ts';
import { z } from '../../impl/zod.ts';
import type { Random } from './random.ts';

/** The values of a behaviour's lowered limits, by name. */
export const smallLimits = z.record(z.string(), z.int().min(0));
export type SmallLimits = Readonly<z.infer<typeof smallLimits>>;

export type LimitChoice = Pick<Knob, 'name' | 'scope' | 'small'>;

/** Returns the knobs that loaded modules have declared, sorted so that the order of loading does not matter. */
export const knobsIn = (scopes: readonly ProbeScope[]): readonly LimitChoice[] =>
  declaredKnobs()
    .filter(({ scope }) => scopes.includes(scope))
    .sort((a, b) => (a.name < b.name ? -1 : 1));

/** Returns the coverage goals of the declared *probes*: the rare states that the implementation marks. */
export const probeGoalsIn = (scopes: readonly ProbeScope[]): readonly string[] =>
  declaredProbes()
    .flatMap(({ scope, goal }) => (scopes.includes(scope) ? goal : []))
    .sort();

/** These limits guard code in which other limits apply, so they are lowered more often. */
const PREREQUISITES = [
  'longLogBytes',
  'snapshotWriteBytes',
  'longBytes',
  'changesBytes',
  'tableBlockSize',
  'packedEntries',
  'pooledBytes',
  'hangUps',
];
/** The probability of lowering each of them. For other limits it is `share`. */
const PREREQUISITE_RATE = 0.75;

/** Lowers a random subset, because one small limit may keep another from being reached. */
export const randomLimits = (
  random: Random,
  choices: readonly LimitChoice[],
  share = random.pick([0.3, 0.6]),
): SmallLimits =>
  Object.fromEntries(
    choices
      .filter(({ name }) =>
        random.happens(PREREQUISITES.includes(name) ? PREREQUISITE_RATE : share),
      )
      .map(({ name, small }) => [name, random.pick(small)]),
  );

/** Lowers only one limit, so that no other small limit can mask a bug at this one. */
export function randomLimit(random: Random, choices: readonly LimitChoice[]): SmallLimits {
  const { name, small } = random.pick(choices);
  return { [name]: random.pick(small) };
}

/** Runs code with exactly these limits lowered. By default, its probes go to the current listener. */
export function runWithLimits<T>(
  limits: Partial<SmallLimits>,
  run: () => T,
  onProbe?: ProbeListener['onProbe'],
): T {
  const previous = probeListener();
  setProbeListener({
    valueFor: ({ name, standard }) => limits[name] ?? standard,
    onProbe: onProbe ?? ((probe) => previous?.onProbe(probe)),
    onTap() {},
  });
  try {
    return run();
  } finally {
    setProbeListener(previous);
  }
}

/**
 * Shrinks the set of lowered limits. For each of `partCounts`, splits it into that many parts, and drops each part that
 * the failure does not need. Returns nothing: the result is the last argument for which `stillFails` returned true.
 */
export function shrinkLimits(
  small: SmallLimits,
  stillFails: (fewer: SmallLimits) => boolean,
  partCounts = [1, 4],
): void {
  let kept = Object.entries(small);
  for (const count of partCounts) {
    const before = kept;
    const partAt = (index: number): number => Math.floor((count * index) / before.length);
    for (let part = 0; part < count; part++) {
      const fewer = kept.filter((each) => partAt(before.indexOf(each)) !== part);
      if (fewer.length < kept.length && stillFails(Object.fromEntries(fewer))) kept = fewer;
    }
  }
}

export const formatLimits = (small: SmallLimits = {}): string =>
  Object.entries(small)
    .map(([name, value]) => `, ${name} ${value}`)
    .join('');
