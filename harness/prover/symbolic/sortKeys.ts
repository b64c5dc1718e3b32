/**
 * # The order of a list that has no indices
 *
 * `filter` and `sort` leave no formula for an element's index. With any number of hosts, an item then keeps a *sort key*:
 * integers that are compared lexicographically. An element with a lower key comes first. Nothing is known about elements
 * with equal keys, so the empty key is true of every list.
 */
import { codeOf } from '../smt/erasure.ts';
import {
  and,
  type Bool,
  eq,
  type Int,
  lt,
  multiply,
  not,
  or,
  type Valuation,
} from '../smt/terms.ts';
import { countTrue, groupsOf, type Items, isBounded, isSingle, ordered } from './items.ts';
import { fresh } from './unknowns.ts';
import { type Item, sortKeyOf } from './values.ts';

export type SortKey = readonly Int[];
export type KeyedItem = Item & { readonly sortKey: SortKey };

/** The keys have the same length. */
export const isBefore = (a: SortKey, b: SortKey): Bool =>
  a.reduceRight<Bool>(
    (rest, part, index) => or(lt(part, b[index] as Int), and(eq(part, b[index] as Int), rest)),
    false,
  );

/** The keys within a group. They mean nothing unless all of its items have one. */
function keysIn(group: Items): readonly SortKey[] {
  const keys = group.map(sortKeyOf);
  const areComparable = keys.every((key) => key !== undefined && key.length === keys[0]?.length);
  return keys.map((key) => (areComparable && key) || []);
}

/** The same elements, with keys of one length that order the whole list. They are in no group, and have no count. */
export function withSortKeys(items: Items): readonly KeyedItem[] {
  const groups = groupsOf(items).flatMap((group) =>
    isBounded(group) ? ordered(group).map((item) => [item]) : [group],
  );
  const keyed = groups.flatMap((group, position) => {
    const keys = keysIn(group);
    const prefix = groups.length > 1 ? [position] : [];
    return group.map((item, index) => ({ item, key: [...prefix, ...(keys[index] as SortKey)] }));
  });
  const length = Math.max(0, ...keyed.map(({ key }) => key.length));
  return keyed.map(({ item, key }) => ({
    ...item,
    count: undefined,
    order: undefined,
    sortKey: Array.from({ length }, (_, index) => key[index] ?? 0),
  }));
}

/** The list that the keys order. */
export function inKeyOrder(items: readonly KeyedItem[]): Items {
  if (items.length === 1) return items;
  const group = {};
  const singles = items.filter(isSingle);
  // If the unbounded items turn out to be absent, ranks must order the others.
  const precedes = ({ sortKey: a }: KeyedItem, { sortKey: b }: KeyedItem): Bool =>
    a !== b && or(isBefore(a, b), and(not(isBefore(b, a)), fresh('winsTie', 'boolean')));
  const rankOf = (item: KeyedItem): Int => countTrue(singles.map((other) => precedes(other, item)));
  return items.map((item) => ({
    ...item,
    order: { group, rank: isSingle(item) ? rankOf(item) : 0 },
  }));
}

const negated = (key: SortKey): SortKey => key.map((part) => multiply(part, -1));

export const inReverse = (items: Items): readonly KeyedItem[] =>
  withSortKeys(items).map((item) => ({ ...item, sortKey: negated(item.sortKey) }));

/** Whether the elements of an item all have different keys. */
export const hasNoTies = ({ variables, sortKey }: KeyedItem): boolean =>
  variables.every((each) => sortKey.includes(each.sort === 'string' ? codeOf(each) : each));

/** An element in a model. `model` also has the values of the item's variables. */
export interface Occurrence {
  readonly origin: number;
  readonly item: Item;
  readonly model: Valuation;
}

/** The elements in a model, in order. Each inner list has the elements of one key. */
export function tiesIn(
  items: readonly KeyedItem[],
  model: Valuation,
): readonly (readonly Occurrence[])[] {
  const occurrences = items.flatMap((item, origin) =>
    model
      .assignments(item.variables)
      .filter((each) => each.holds(item.guard))
      .map((each) => {
        const key = item.sortKey.map((part) => each.evaluate(part) as number);
        return { origin, item, model: each, key };
      }),
  );
  occurrences.sort((a, b) => Number(isBefore(b.key, a.key)) - Number(isBefore(a.key, b.key)));
  return [...Map.groupBy(occurrences, ({ key }) => `${key}`).values()];
}
