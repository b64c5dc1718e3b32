/**
 * # What a campaign needs from the search for deep violations
 *
 * Many batches of a described system end with such a search. So searches take turns with random behaviours on
 * all threads, and depend only on their batch's seed. The explorer implements them, in `explorer/deep/`.
 */
import { plural, showCount } from '../../../impl/support/counts.ts';
import type { CampaignFailure } from '../behaviour/failure.ts';
import { addCounts, type DeepTally } from '../coverage/coverage.ts';
import type { CampaignOptions } from '../generation/settings.ts';

type StopSignal = Pick<AbortSignal, 'aborted'>;

export interface DeepSearchRequest {
  /** The number of this search in its campaign, from 0. */
  readonly index: number;
  readonly seed: number;
  readonly options: CampaignOptions;
  /** The steps of the batch's random behaviours. The search gets a limit in proportion to them. */
  readonly randomSteps: number;
  /** The violations that need no counterexample, by `violationKey`. */
  readonly known?: ReadonlySet<string> | undefined;
  readonly signal?: StopSignal | undefined;
  readonly shrinkSignal?: StopSignal | undefined;
  readonly onShrink?: ((events: number) => void) | undefined;
  /** Set if no other thread will end a search that hangs. */
  readonly stepTimeoutMs?: number | undefined;
}

export interface DeepSearchResult {
  readonly tally: DeepTally;
  readonly failure?: CampaignFailure | undefined;
}

export const emptyDeepTally = (): DeepTally => ({
  steps: 0,
  situations: 0,
  implementationPaths: 0,
  livenessChecks: 0,
  sizes: {},
  gaps: {},
});

export function addDeepTally(into: DeepTally, from: DeepTally): DeepTally {
  for (const key of ['steps', 'situations', 'implementationPaths', 'livenessChecks'] as const)
    into[key] += from[key];
  for (const key of ['sizes', 'gaps'] as const) addCounts(into[key], from[key]);
  return into;
}

/** A shorter campaign has no deep search, which would not get far. It explores breadth first for longer instead. */
const MIN_RUNS = 300;
const MIN_STEPS = 100;

export const isLongEnoughToSearch = (
  runs = Number.POSITIVE_INFINITY,
  { steps = MIN_STEPS }: CampaignOptions,
): boolean => runs >= MIN_RUNS && steps >= MIN_STEPS;

/** The batches of a default campaign that end with a search. Those of `check()`, the first three, have only two. */
const EARLY_BATCHES = [0, 2, 3, 4, 5];
/** From this batch on, every second one does. */
const LATE_BATCH = 7;

/** Returns the number of the search with which a batch ends, if it has one. */
export function deepSearchOf(batch: number): number | undefined {
  if (EARLY_BATCHES.includes(batch)) return EARLY_BATCHES.indexOf(batch);
  const later = (batch - LATE_BATCH) / 2;
  return later >= 0 && Number.isInteger(later) ? EARLY_BATCHES.length + later : undefined;
}

/** Sentences for the verdict on what the searches covered. */
export function formatDeepTally(tally: DeepTally | undefined): readonly string[] {
  const counts = Object.keys(tally?.sizes ?? {});
  if (tally === undefined || counts.length === 0) return [];
  const { steps, situations, implementationPaths, livenessChecks } = tally;
  const hosts = [...counts.slice(0, -1), plural(Number(counts.at(-1)), 'host')].join(' or ');
  const paths =
    implementationPaths === 0
      ? ''
      : `; the implementation ran ${showCount(implementationPaths)} of its paths`;
  const healed =
    livenessChecks === 0 ? '' : `; liveness held from ${showCount(livenessChecks)} of them`;
  return [
    `The deep search took ${plural(steps, 'step')} through ${plural(situations, 'situation')} of ${hosts}${healed}${paths}.`,
  ];
}
