/**
 * # Equal values that iterate in different orders
 *
 * Fingerprints ignore the order of the elements of Sets, Maps and records, as TLC does, but a function can read that
 * order. So a search is exact only if no value has occurred in two orders. This class detects such values. For a search
 * that distinguishes orders, it computes the order's contribution to a fingerprint.
 */
import { kindOf } from '../../../spec/framework/kind.ts';
import { contentsOf } from '../../simulator/mutation/contents.ts';
import { type Fingerprinter, mix } from './fingerprinter.ts';

/** With more values than this, some are assumed to have two orders. */
const MAX_VALUES = 2 ** 20;

export class IterationOrders {
  /** True if two equal values may have occurred in different orders. */
  areMerged = false;
  readonly #fingerprinter: Fingerprinter;
  /** The order of each value, by its fingerprint. */
  readonly #orders = new Map<number, number>();

  constructor(fingerprinter: Fingerprinter) {
    this.#fingerprinter = fingerprinter;
  }

  /** Records a value. It is compared with the equal values that were recorded under an equal key. */
  record(key: unknown, value: unknown): void {
    if (this.areMerged) return;
    const order = this.hash(value);
    if (order === 0) return;
    const { hi, lo } = this.#fingerprinter.of([key, value]);
    const digest = hi * 2 ** 21 + (lo >>> 11);
    const previous = this.#orders.get(digest);
    if (previous === undefined) this.#orders.set(digest, order);
    this.areMerged = (previous ?? order) !== order || this.#orders.size > MAX_VALUES;
    if (this.areMerged) this.#orders.clear();
  }

  /** Differs for equal values in different orders; 0 if the value can have only one order. */
  hash(value: unknown): number {
    if (typeof value !== 'object' || value === null) return 0;
    const kind = kindOf(value);
    let hash = 0;
    if (kind === 'array') {
      const items = value as readonly unknown[];
      for (let index = 0; index < items.length; index++) {
        const item = items[index];
        // A hole equals `undefined`, but `every` and `map` skip it.
        const itemHash = item === undefined ? 1 + Number(index in items) : this.hash(item);
        hash = (mix(hash) + itemHash) | 0;
      }
      return hash;
    }
    const { entries = [], hasNoOrder = false } = contentsOf(value) ?? {};
    for (const [key, part] of entries) {
      const keyHash = hasNoOrder && entries.length > 1 ? this.#fingerprinter.of(key).lo : 0;
      hash =
        (mix(hash) + keyHash + (kind === 'map' ? mix(this.hash(key)) : 0) + this.hash(part)) | 0;
    }
    return hash;
  }
}
