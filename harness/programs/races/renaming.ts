/**
 * # Compares the generated values of outcomes that are otherwise equal
 *
 * It compares their features, such as which rows share an id: see `features.ts`. Twins are two runs of one serial order.
 * A feature in which they differ cannot show a race, as when a request takes the row with the lowest UUID.
 * It is left out, and the verdict names it.
 */
import { without } from '../databases/rows.ts';
import { FEATURE_KINDS, type Feature, type FeatureItem, type Features } from './features.ts';
import type { Mask } from './mask.ts';
import { RANDOM_DOMAIN } from './valueSource.ts';

/** The features of two runs, and the times at which they ended. */
export interface FeaturePair {
  readonly features: readonly [Features, Features];
  readonly endTimes: readonly [number, number];
}

export interface ValueDifference extends Omit<Feature, 'items'> {
  /** An item that only the first outcome has, and one that only the second has. */
  readonly actual: FeatureItem | undefined;
  readonly expected: FeatureItem | undefined;
  /** For times in corresponding rows: the largest distance. */
  readonly distanceMs?: number;
}

/** Times may be rounded to seconds. */
const ROUNDING_MS = 1_000;
/** A few twins show only a part of the range of a random delay. */
const JITTER_FACTOR = 3;

const labelOf = ({ label }: FeatureItem): string => label;

const largest = (items: readonly FeatureItem[]): FeatureItem | undefined =>
  items.toSorted((a, b) => b.amount - a.amount)[0];

const byLabelAndAmount = (a: FeatureItem, b: FeatureItem): number =>
  Number(a.label) - Number(b.label) || a.amount - b.amount;

/** Pairs the times of equal rows in ascending order, which minimises the largest distance. */
function furthestTimes(items: readonly FeatureItem[], others: readonly FeatureItem[]) {
  const sorted = others.toSorted(byLabelAndAmount);
  return items
    .toSorted(byLabelAndAmount)
    .map((actual, index) => {
      const expected = sorted[index] ?? actual;
      return { actual, expected, distanceMs: Math.abs(actual.amount - expected.amount) };
    })
    .reduce((a, b) => (b.distanceMs > a.distanceMs ? b : a));
}

/** Yields every feature, with its difference if it has one. For times, that is their largest distance. */
function* compareFeatures({ features: [first, second] }: FeaturePair) {
  for (const [key, { kind, part, mask }] of new Map([...second.byKey, ...first.byKey])) {
    const items = first.byKey.get(key)?.items ?? [];
    const others = second.byKey.get(key)?.items ?? [];
    const actual = largest(without(items, others, labelOf));
    const expected = largest(without(others, items, labelOf));
    let difference: ValueDifference | undefined;
    if (actual || expected) difference = { kind, part, mask, actual, expected };
    else if (kind === 'time' || kind === 'lifetime')
      difference = { kind, part, mask, ...furthestTimes(items, others) };
    yield { key, kind, mask, difference };
  }
}

export class Renaming {
  /** The keys of the features in which some twins agree, and of those in which some differ. */
  readonly #agreeing = new Set<string>();
  readonly #differing = new Set<string>();
  /** By feature key: the largest distance between the twins' times, minus the distance between their end times. */
  readonly #jitterMs = new Map<string, number>();
  /** Fields with a `value` feature that agrees in some twins and differs in others. They may agree by chance. */
  readonly #unreliable = new Set<Mask>();
  readonly #onLeftOut: (name: string) => void;

  constructor(twins: Iterable<FeaturePair>, onLeftOut: (name: string) => void) {
    this.#onLeftOut = onLeftOut;
    for (const pair of twins) this.#learn(pair);
  }

  #learn(pair: FeaturePair): void {
    const [end, twinEnd] = pair.endTimes;
    for (const { key, kind, mask, difference } of compareFeatures(pair)) {
      if (difference === undefined) this.#agreeing.add(key);
      else if (difference.distanceMs === undefined) this.#differing.add(key);
      else {
        const jitterMs = difference.distanceMs - Math.abs(end - twinEnd);
        this.#jitterMs.set(key, Math.max(jitterMs, this.#jitterMs.get(key) ?? 0));
      }
      const isUnreliable = kind === 'value' && this.#agreeing.has(key) && this.#differing.has(key);
      if (isUnreliable && mask.source.domain !== RANDOM_DOMAIN) this.#unreliable.add(mask);
    }
  }

  /** Returns the most specific differences first. */
  differences(pair: FeaturePair): readonly ValueDifference[] {
    // End times count from the start of a run, so this is the length of the longer one.
    const toleranceMs = Math.max(...pair.endTimes) + ROUNDING_MS;
    const rankOf = ({ kind }: ValueDifference): number => FEATURE_KINDS.indexOf(kind);
    return [...compareFeatures(pair)]
      .flatMap(({ key, difference }) =>
        difference && this.#isSignificant(key, difference, toleranceMs) ? difference : [],
      )
      .sort((a, b) => rankOf(a) - rankOf(b));
  }

  /** False if twins differ in this feature too, or if two times are no further apart than the runs are long. */
  #isSignificant(
    key: string,
    { kind, mask, distanceMs, actual, expected }: ValueDifference,
    toleranceMs: number,
  ): boolean {
    const differsInTwins = this.#differing.has(key);
    if (kind === 'value')
      return this.#agreeing.has(key) && !differsInTwins && !this.#unreliable.has(mask);
    if (kind === 'duplicates' && (actual?.amount ?? 0) <= (expected?.amount ?? 1)) return false;
    const excessMs = (distanceMs ?? Number.POSITIVE_INFINITY) - toleranceMs;
    if (excessMs <= 0) return false;
    const varies = differsInTwins || excessMs <= JITTER_FACTOR * (this.#jitterMs.get(key) ?? 0);
    if (varies) this.#onLeftOut(`${kind.replace('indirect ', '')} of ${mask.path}`);
    return !varies;
  }
}
