/**
 * # Insertion-ordered maps
 *
 * A persistent map that iterates in insertion order, like a `Map`. An update returns a new map and leaves the old one
 * unchanged, without copying all entries. It is meant for large maps in which one entry changes at a time. A key that
 * is removed and added again may keep its old position.
 *
 * Maps derived from one another share a table from keys to indices. The table is copied only when a map is extended in
 * two different ways, or has lost over half of its keys. `equal` and the other functions on values treat such a map as
 * a `Map`.
 */
import { OrderedMap } from './orderedMap.ts';

type Entry<V> = readonly [key: string, value: V];

export class InsertionOrderMap<V> implements ReadonlyMap<string, V> {
  /** The entries by insertion index. */
  readonly #entries: OrderedMap<Entry<V>>;
  /**
   * The index of each key. The table is shared with derived maps, so an index belongs to this map only if it is below
   * `#end` and has an entry.
   */
  readonly #indices: Map<string, number>;
  readonly #end: number;

  private constructor(entries: OrderedMap<Entry<V>>, indices: Map<string, number>, end: number) {
    this.#entries = entries;
    this.#indices = indices;
    this.#end = end;
  }

  /** The map with these entries, in their order. */
  static from<V>(source: Iterable<Entry<V>>): InsertionOrderMap<V> {
    const entries = [...new Map(source)];
    return new InsertionOrderMap(
      OrderedMap.from(entries.map((entry, index) => [BigInt(index), entry] as const)),
      new Map(entries.map(([key], index) => [key, index])),
      entries.length,
    );
  }

  get size(): number {
    return this.#entries.size;
  }

  has(key: string): boolean {
    return this.#entryOf(key) !== undefined;
  }

  get(key: string): V | undefined {
    return this.#entryOf(key)?.[1];
  }

  /** Returns a map with `key` set to `value`. A new key is appended. */
  with(key: string, value: V): InsertionOrderMap<V> {
    // A derived map may already have assigned the same index to this key.
    const existing = this.#indices.get(key) ?? Number.POSITIVE_INFINITY;
    const index = Math.min(existing, this.#end);
    const indices = existing === index ? this.#indices : this.#appendableIndices().set(key, index);
    const end = Math.max(this.#end, index + 1);
    return new InsertionOrderMap(this.#entries.with(BigInt(index), [key, value]), indices, end);
  }

  /** Returns a map without `key`. */
  without(key: string): InsertionOrderMap<V> {
    if (!this.has(key)) return this;
    const entries = this.#entries.without(BigInt(this.#indices.get(key) as number));
    const rest = new InsertionOrderMap(entries, this.#indices, this.#end);
    return this.#end > COMPACTION_THRESHOLD && entries.size < this.#end / 2
      ? InsertionOrderMap.from(rest)
      : rest;
  }

  /**
   * Compares maps that share their index table. Otherwise returns `undefined`, and the caller must compare all entries.
   */
  equals(other: InsertionOrderMap<V>, same: (a: V, b: V) => boolean): boolean | undefined {
    if (this.#indices !== other.#indices) return undefined;
    return this.#entries.equals(other.#entries, ([a, x], [b, y]) => a === b && same(x, y));
  }

  /** The keys whose values differ, or that are in only one of the maps. */
  differences(other: InsertionOrderMap<V>): readonly string[] {
    if (this.#indices !== other.#indices) return differingKeys(new Map(this), new Map(other));
    const keys: string[] = [];
    for (const index of this.#entries.differences(other.#entries)) {
      const [key, value] = (this.#entries.get(index) ?? other.#entries.get(index)) as Entry<V>;
      if (!this.has(key) || !other.has(key) || !Object.is(value, other.get(key))) keys.push(key);
    }
    return keys;
  }

  forEach(callback: (value: V, key: string, map: ReadonlyMap<string, V>) => void): void {
    for (const [key, value] of this) callback(value, key, this);
  }

  *entries(): Generator<[string, V], undefined> {
    for (const [, [key, value]] of this.#entries) yield [key, value];
  }

  *keys(): Generator<string, undefined> {
    for (const [key] of this.entries()) yield key;
  }

  *values(): Generator<V, undefined> {
    for (const [, value] of this.entries()) yield value;
  }

  [Symbol.iterator](): Generator<[string, V], undefined> {
    return this.entries();
  }

  #entryOf(key: string): Entry<V> | undefined {
    const index = this.#indices.get(key);
    return index !== undefined && index < this.#end ? this.#entries.get(BigInt(index)) : undefined;
  }

  /** Returns the shared index table, or a copy if another map has already extended it. */
  #appendableIndices(): Map<string, number> {
    if (this.#indices.size === this.#end) return this.#indices;
    return new Map([...this.#indices].filter(([, index]) => index < this.#end));
  }
}

/** Maps with at most this many indices are never compacted. */
const COMPACTION_THRESHOLD = 64;

/** Below this size, copying a `Map` is faster than using an `InsertionOrderMap`. */
const SMALL_MAP_SIZE = 32;

/** Returns a map with `key` set to `value`, or removed if `value` is `undefined`. Does not mutate `map`. */
export function withEntry<V>(
  map: ReadonlyMap<string, V>,
  key: string,
  value: V | undefined,
): ReadonlyMap<string, V> {
  if (map.size >= SMALL_MAP_SIZE || map instanceof InsertionOrderMap) {
    const large = map instanceof InsertionOrderMap ? map : InsertionOrderMap.from(map);
    return value === undefined ? large.without(key) : large.with(key, value);
  }
  const copy = new Map(map);
  if (value === undefined) copy.delete(key);
  else copy.set(key, value);
  return copy;
}

/** The keys that have different values in two maps of any kind, or are in only one of them. */
export function differingKeys<K, V>(a: ReadonlyMap<K, V>, b: ReadonlyMap<K, V>): readonly K[] {
  if (a === b) return [];
  if (a instanceof InsertionOrderMap && b instanceof InsertionOrderMap)
    return a.differences(b) as readonly K[];
  const keys: K[] = [];
  let shared = 0;
  for (const [key, value] of a) {
    const isShared = b.has(key);
    if (isShared) shared++;
    if (!isShared || !Object.is(value, b.get(key))) keys.push(key);
  }
  if (shared < b.size) for (const key of b.keys()) if (!a.has(key)) keys.push(key);
  return keys;
}
