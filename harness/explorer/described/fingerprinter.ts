/**
 * # Fingerprints of values that share parts
 *
 * A step changes little of a host's state. So a value's fingerprint is computed from those of its parts, and the
 * fingerprints of the parts of expanded states are cached. Values must not be mutated afterwards.
 */

import { kindOf, MAX_DEPTH, tooDeepError } from '../../../spec/framework/kind.ts';
import { type Fingerprint, fingerprint } from '../../../spec/framework/support/fingerprint.ts';

/** The cache of strings and objects is cleared at this size. */
const MAX_CACHED = 2 ** 16;

const [TRUE, FALSE, UNDEFINED] = [true, false, undefined].map(fingerprint) as [
  Fingerprint,
  Fingerprint,
  Fingerprint,
];

/** Holds the latest result in its own `hi` and `lo`, to avoid allocation. */
export class Fingerprinter implements Fingerprint {
  hi = 0;
  lo = 0;
  /** The number of values so far, including the parts of others. */
  hashed = 0;
  readonly #cache = new Map<unknown, Fingerprint>();
  #isCaching = false;

  of(value: unknown): this {
    this.#hash(value, MAX_DEPTH);
    return this;
  }

  /** The fingerprint of a value together with a hash of its iteration order. With 0 it is that of the value. */
  ofOrdered(value: unknown, order: number): this {
    this.#hash(value, MAX_DEPTH);
    if (order !== 0) this.#finish((this.hi + order) | 0, this.lo);
    return this;
  }

  /** Caches the fingerprints of the value's parts, for later values that share them. */
  remember(value: unknown): void {
    this.#isCaching = true;
    this.#hash(value, MAX_DEPTH);
    this.#isCaching = false;
  }

  #hash(value: unknown, depth: number): void {
    this.hashed++;
    if (typeof value === 'number' && Object.is(value | 0, value)) {
      this.#finish(value, 1);
      return;
    }
    let cached: Fingerprint | undefined;
    if (typeof value === 'boolean') cached = value ? TRUE : FALSE;
    else if (typeof value === 'string') cached = this.#cache.get(value) ?? this.#hashString(value);
    else cached = value === undefined ? UNDEFINED : this.#cache.get(value);
    if (cached !== undefined) this.#set(cached);
    else if (depth === 0) throw tooDeepError();
    else this.#hashParts(value, depth - 1);
  }

  #hashParts(value: unknown, depth: number): void {
    const kind = kindOf(value);
    if (kind === 'array') this.#hashList(value as readonly unknown[], depth);
    else if (kind === 'record') this.#hashRecord(value as Readonly<Record<string, unknown>>, depth);
    else if (kind === 'set') this.#hashSet(value as ReadonlySet<unknown>, depth);
    else if (kind === 'map') this.#hashMap(value as ReadonlyMap<unknown, unknown>, depth);
    else this.#set(fingerprint(value));
    // Numbers are not cached, because a Map treats 0 and -0 as the same key.
    if (this.#isCaching && kind !== 'number') this.#store(value, { hi: this.hi, lo: this.lo });
  }

  #hashString(text: string): Fingerprint {
    const { hi, lo } = fingerprint(text);
    return this.#store(text, { hi: hi | 0, lo: lo | 0 });
  }

  #store(value: unknown, digest: Fingerprint): Fingerprint {
    if (this.#cache.size >= MAX_CACHED) this.#cache.clear();
    this.#cache.set(value, digest);
    return digest;
  }

  #hashList(items: readonly unknown[], depth: number): void {
    let hi = items.length;
    let lo = 2;
    for (let index = 0; index < items.length; index++) {
      this.#hash(items[index], depth);
      hi = (mix(hi) + this.hi) | 0;
      lo = (mix(lo) + this.lo) | 0;
    }
    this.#finish(hi, lo);
  }

  // Unordered collections sum the fingerprints of their elements.

  #hashRecord(record: Readonly<Record<string, unknown>>, depth: number): void {
    let hi = 0;
    let lo = 3;
    for (const key in record) {
      this.#hashEntry(key, record[key], depth);
      hi = (hi + this.hi) | 0;
      lo = (lo + this.lo) | 0;
    }
    this.#finish(hi, lo);
  }

  #hashSet(set: ReadonlySet<unknown>, depth: number): void {
    let hi = 0;
    let lo = 4;
    for (const element of set) {
      this.#hash(element, depth);
      hi = (hi + this.hi) | 0;
      lo = (lo + this.lo) | 0;
    }
    this.#finish(hi, lo);
  }

  #hashMap(map: ReadonlyMap<unknown, unknown>, depth: number): void {
    let hi = 0;
    let lo = 5;
    for (const [key, value] of map) {
      this.#hashEntry(key, value, depth);
      hi = (hi + this.hi) | 0;
      lo = (lo + this.lo) | 0;
    }
    this.#finish(hi, lo);
  }

  #hashEntry(key: unknown, value: unknown, depth: number): void {
    this.#hash(key, depth);
    const { hi, lo } = this;
    this.#hash(value, depth);
    this.#finish((mix(hi) + this.hi) | 0, (mix(lo) + this.lo) | 0);
  }

  #set({ hi, lo }: Fingerprint): void {
    this.hi = hi | 0;
    this.lo = lo | 0;
  }

  /** Makes each half depend on both; different pairs stay different. */
  #finish(hi: number, lo: number): void {
    this.lo = mix((lo + mix((hi + 0x9e3779b9) | 0)) | 0);
    this.hi = mix((hi + this.lo) | 0);
  }
}

/** A permutation of 32-bit words in which every bit depends on all others, as in MurmurHash3. */
export function mix(word: number): number {
  const first = Math.imul(word ^ (word >>> 16), 0x85ebca6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35);
  return second ^ (second >>> 16);
}

/** A hash table of items, keyed by their own fingerprints. */
export class FingerprintMap<Item extends Fingerprint> {
  readonly #items = new Map<number, Item>();

  get size(): number {
    return this.#items.size;
  }

  get({ hi, lo }: Fingerprint): Item | undefined {
    for (let key = lo; ; key++) {
      const item = this.#items.get(key);
      if (item === undefined || (item.hi === hi && item.lo === lo)) return item;
    }
  }

  add(item: Item): Item {
    let key = item.lo;
    while (this.#items.has(key)) key++;
    this.#items.set(key, item);
    return item;
  }

  /** Removes and returns all items. */
  clear(): readonly Item[] {
    const all = [...this.#items.values()];
    this.#items.clear();
    return all;
  }
}
