/**
 * # Seeded randomness
 *
 * The only source of randomness in a behaviour. The same seed produces the same numbers on every machine.
 */
import { xoroshiro128plus } from 'pure-rand/generator/xoroshiro128plus';

const WARM_UP = 64;

export class Random {
  readonly #generator;

  constructor(seed: number) {
    this.#generator = xoroshiro128plus(seed);
    // Discard the first outputs, which are similar for similar seeds.
    for (let dropped = 0; dropped < WARM_UP; dropped++) this.#generator.next();
  }

  /** Returns a uniform number in [0, 1). */
  fraction(): number {
    return (this.#generator.next() >>> 0) / 0x1_0000_0000;
  }

  /** Returns a uniform integer from 0 to `count` − 1. */
  below(count: number): number {
    return Math.floor(this.fraction() * count);
  }

  /** Returns true with the given probability. */
  happens(probability: number): boolean {
    return probability > 0 && this.fraction() < probability;
  }

  /** Returns a random element of a non-empty list. */
  pick<T>(items: readonly T[]): T {
    return items[this.below(items.length)] as T;
  }

  /** Returns a copy of a list in a random order. */
  shuffled<T>(items: readonly T[]): T[] {
    const result: T[] = [];
    for (const item of items) result.splice(this.below(result.length + 1), 0, item);
    return result;
  }
}
