/**
 * # Equal values that iterate in different orders
 *
 * Fingerprints ignore the order of the elements of Sets, Maps and records, as TLC does, and a function can read that
 * order. So a search is exact only if no value has come up in two orders. This notices when one has, and computes the
 * part of a fingerprint that distinguishes the orders, for a search that keeps them.
 */
import { kindOf } from '../../../spec/framework/kind.ts';
import { contentsOf } from '../../simulation/contents.ts';
import { mix, type Prints } from './prints.ts';

/** With more values than this, some are assumed to have two orders. */
const MAX_VALUES = 2 ** 20;

export class IterationOrders {
  /** Whether two equal values may have come up in different orders. */
  areMerged = false;
  readonly #prints: Prints;
  /** The order of each value, by its fingerprint. */
  readonly #orders = new Map<number, number>();

  constructor(prints: Prints) {
    this.#prints = prints;
  }

  /** Records a value. It is compared with the equal values that were recorded under an equal key. */
  record(key: unknown, value: unknown): void {
    if (this.areMerged) return;
    const order = this.hash(value);
    if (order === 0) return;
    const { hi, lo } = this.#prints.of([key, value]);
    const print = hi * 2 ** 21 + (lo >>> 11);
    const known = this.#orders.get(print);
    if (known === undefined) this.#orders.set(print, order);
    this.areMerged = (known ?? order) !== order || this.#orders.size > MAX_VALUES;
    if (this.areMerged) this.#orders.clear();
  }

  /** Differs for equal values in different orders; 0 if the value can have only one order. */
  hash(value: unknown): number {
    if (typeof value !== 'object' || value === null) return 0;
    const kind = kindOf(value);
    let hash = 0;
    if (kind === 'array') {
      for (const item of value as readonly unknown[]) hash = (mix(hash) + this.hash(item)) | 0;
      return hash;
    }
    const { entries = [], hasNoOrder = false } = contentsOf(value) ?? {};
    for (const [key, part] of entries) {
      const ofKey = hasNoOrder && entries.length > 1 ? this.#prints.of(key).lo : 0;
      hash = (mix(hash) + ofKey + (kind === 'map' ? mix(this.hash(key)) : 0) + this.hash(part)) | 0;
    }
    return hash;
  }
}
