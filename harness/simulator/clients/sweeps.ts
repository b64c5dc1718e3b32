/**
 * # Filling and draining
 *
 * Under a fixed mix of writes and deletions, data keeps its size: pages split, but hardly ever merge or fill again. A
 * *sweep* instead fills or drains a range of neighbouring keys.
 */
import type { Random } from '../random.ts';

export interface Sweep<Key> {
  /** In ascending, descending or random order. */
  readonly keys: readonly Key[];
  readonly isFilling: boolean;
}

/** The share of its range that a sweep visits. Pages merge only if some keys remain. */
const DENSITIES = [1, 0.9, 0.7];
const FULL_RANGE_RATE = 0.3;

/** Fills and drains in turn. The first sweep spans all keys, which must be sorted. */
export function* sweeps<Key>(all: readonly Key[], random: Random): Generator<Sweep<Key>, never> {
  for (let count = 0; ; count++) {
    const isFullRange = count === 0 || random.happens(FULL_RANGE_RATE);
    const length = isFullRange ? all.length : 1 + random.below(all.length);
    const from = random.below(all.length - length + 1);
    const density = random.pick(DENSITIES);
    const ascending = all.slice(from, from + length).filter(() => random.happens(density));
    const keys = random.pick([ascending, ascending.toReversed(), random.shuffled(ascending)]);
    yield { keys, isFilling: count % 2 === 0 };
  }
}

/** A value of up to one of these lengths. Its bytes differ from those of other values throughout. */
export const distinctValue = (maxLengths: readonly number[], random: Random): string =>
  ''.padEnd(random.below(random.pick(maxLengths) + 1), `${random.below(1e6)}`);
