/**
 * # The order of an unbounded Map
 *
 * Its items have no order. But while code changes it entry by entry, the interpreter follows its size and the *age* of each key:
 * the number of keys that were inserted after it. A cache that evicts its oldest key needs both.
 */
import {
  add,
  and,
  type Bool,
  type Expression,
  eq,
  type Int,
  ite,
  lt,
  sortOf,
  subtract,
} from '../smt/terms.ts';

export interface MapOrder {
  readonly size: Int;
  /** It means nothing for a key that the Map lacks. */
  ageOf(key: Expression): Int;
}

/** By the items of a Map. */
export const orders = new WeakMap<object, MapOrder>();

/** For a Map that is one of two, of which at most one has a known order: the items of both. */
export const branches = new WeakMap<object, readonly [condition: Bool, a: object, b: object]>();

/** The size of a Map in the branches whose order is known, and `otherwise` in the others. */
export function knownSize(items: object, otherwise: Int): Int {
  const branch = branches.get(items);
  if (branch === undefined) return orders.get(items)?.size ?? otherwise;
  const [condition, a, b] = branch;
  return ite(condition, knownSize(a, otherwise), knownSize(b, otherwise));
}

/** The Maps that stand for an immutable sorted tree. A loop visits their keys in ascending order. */
export const sortedMaps = new WeakSet<object>();

export const afterSet = (
  { size, ageOf }: MapOrder,
  key: Expression,
  wasPresent: Bool,
): MapOrder => ({
  size: ite(wasPresent, size, add(size, 1)),
  ageOf: (each) =>
    ite(
      wasPresent,
      ageOf(each),
      ite(sortOf(each) === sortOf(key) && eq(each, key), 0, add(ageOf(each), 1)),
    ),
});

export const afterDelete = (
  { size, ageOf }: MapOrder,
  key: Expression,
  wasPresent: Bool,
): MapOrder => ({
  size: ite(wasPresent, subtract(size, 1), size),
  ageOf: (each) =>
    ite(and(wasPresent, lt(ageOf(key), ageOf(each))), subtract(ageOf(each), 1), ageOf(each)),
});

export const mergeOrders = (condition: Bool, a: MapOrder, b: MapOrder): MapOrder => ({
  size: ite(condition, a.size, b.size),
  ageOf: (key) => ite(condition, a.ageOf(key), b.ageOf(key)),
});
