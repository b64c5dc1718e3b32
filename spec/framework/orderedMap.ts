/**
 * # Ordered maps
 *
 * A persistent map with 64-bit integer keys, in ascending order. An update returns a new map that shares all but one
 * path of at most 64 nodes with the old one. Comparing maps derived from one another skips the parts that they share. A
 * range can be extracted, or another map merged in, without visiting each entry.
 *
 * The inner structure depends only on the entries: see `orderedMapTree.ts`.
 */
import {
  bitsOf,
  candidateLeaf,
  countLower,
  differingLeaves,
  leaf,
  leafAt,
  leaves,
  remove,
  sameTrees,
  split,
  type Tree,
  union,
  type ValueEquality,
} from './orderedMapTree.ts';

const KEY_LIMIT = 1n << 64n;

const isKey = (key: bigint): boolean => key >= 0n && key < KEY_LIMIT;

export class OrderedMap<V> implements Iterable<readonly [key: bigint, value: V]> {
  readonly #tree: Tree<V>;

  private constructor(tree: Tree<V>) {
    this.#tree = tree;
  }

  static empty<V>(): OrderedMap<V> {
    return new OrderedMap<V>(undefined);
  }

  /** Creates a map from entries. For duplicate keys the last one wins. Throws like `with`. */
  static of<V>(...entries: readonly (readonly [key: bigint, value: V])[]): OrderedMap<V> {
    return OrderedMap.from(entries);
  }

  /** Like `of`, for any number of entries. */
  static from<V>(entries: Iterable<readonly [key: bigint, value: V]>): OrderedMap<V> {
    let tree: Tree<V>;
    for (const [key, value] of entries) tree = union(tree, leafOf(key, value));
    return new OrderedMap(tree);
  }

  get size(): number {
    return this.#tree?.size ?? 0;
  }

  get(key: bigint): V | undefined {
    const nearest = candidateLeaf(this.#tree, bitsOf(key));
    return nearest !== undefined && nearest.key === key ? nearest.value : undefined;
  }

  has(key: bigint): boolean {
    return candidateLeaf(this.#tree, bitsOf(key))?.key === key;
  }

  /**
   * Returns a map with `key` set to `value`, or this map if it is unchanged.
   *
   * @throws RangeError if `key` is not an unsigned 64-bit integer.
   */
  with(key: bigint, value: V): OrderedMap<V> {
    return this.#withTree(union(this.#tree, leafOf(key, value)));
  }

  /** Returns a map without `key`, or this map if the key is absent. */
  without(key: bigint): OrderedMap<V> {
    if (this.#tree === undefined || !isKey(key)) return this;
    return this.#withTree(remove(this.#tree, bitsOf(key)));
  }

  /** The entries with `low ≤ key < high`. The bounds may be any numbers. */
  within(low: bigint, high: bigint): OrderedMap<V> {
    return this.#withTree(below(from(this.#tree, low), high));
  }

  /** The entries that `within` omits. */
  outside(low: bigint, high: bigint): OrderedMap<V> {
    if (high <= low) return this;
    const rest = union(below(this.#tree, low), from(this.#tree, high));
    return rest?.size === this.#tree?.size ? this : new OrderedMap(rest);
  }

  /** The union of both maps. If both have a key, `other` wins. */
  merge(other: OrderedMap<V>): OrderedMap<V> {
    return this.#withTree(union(this.#tree, other.#tree));
  }

  /** Returns the entry at an index in key order, or `undefined` if it is out of range. */
  at(rank: number): readonly [key: bigint, value: V] | undefined {
    const found = leafAt(this.#tree, rank);
    return found && [found.key, found.value];
  }

  /** The number of lower keys. */
  rank(key: bigint): number {
    if (key < 0n) return 0;
    return key < KEY_LIMIT ? countLower(this.#tree, bitsOf(key)) : this.size;
  }

  /** True if `other` has the same entries. */
  equals(other: OrderedMap<V>, same: ValueEquality<V> = Object.is): boolean {
    return sameTrees(this.#tree, other.#tree, same);
  }

  /** Yields, in ascending order, the keys whose values differ or that are in only one of the maps. */
  *differences(other: OrderedMap<V>, same: ValueEquality<V> = Object.is): Generator<bigint, void> {
    for (const { key } of differingLeaves(this.#tree, other.#tree, same)) yield key;
  }

  /** The entries, in ascending order of their keys. */
  *[Symbol.iterator](): Generator<readonly [key: bigint, value: V], void> {
    for (const { key, value } of leaves(this.#tree)) yield [key, value];
  }

  #withTree(tree: Tree<V>): OrderedMap<V> {
    return tree === this.#tree ? this : new OrderedMap(tree);
  }
}

function leafOf<V>(key: bigint, value: V): Tree<V> {
  if (isKey(key)) return leaf(key, value);
  throw new RangeError(`the key ${key} does not fit in 64 bits`);
}

const below = <V>(tree: Tree<V>, bound: bigint): Tree<V> => {
  if (bound < 0n) return undefined;
  return bound < KEY_LIMIT ? split(tree, bitsOf(bound), true) : tree;
};

const from = <V>(tree: Tree<V>, bound: bigint): Tree<V> => {
  if (bound < 0n) return tree;
  return bound < KEY_LIMIT ? split(tree, bitsOf(bound), false) : undefined;
};
