/**
 * # How often the elements of an unbounded array occur
 *
 * An item normally has one element for each assignment of its variables, so these can be counted. The elements of a Set
 * are the exception: in `[...new Set(list)]` several indices of the list may stand for one element.
 */

import { and, type Bool, casesOf, eq, exists, le, not, or, type Term } from '../smt/terms.ts';
import { mayRepeat } from './approximation.ts';
import { hasAtLeast, hasKey, type Items, isSingle, visitsOfSets } from './items.ts';
import { type Item, isExpression, itemOf, renamed, uncountable } from './values.ts';

/** If an array is the unchanged list of a Set's elements, returns the items of that Set. */
function setOf(items: Items): Items | undefined {
  const [variable] = items.flatMap(({ variables }) => variables);
  const visited = variable && visitsOfSets.get(variable);
  const isUnchanged = ({ guard, value, variables }: Item, index: number): boolean => {
    const original = visited?.[index];
    return original?.variables === variables && original.guard === guard && original.key === value;
  };
  return visited?.length === items.length && items.every(isUnchanged) ? visited : undefined;
}

/** The same elements as single items, in another order, if they are those of a Set and can only be a few constants. */
export function asConstants(items: Items): Items | undefined {
  const set = setOf(items);
  const cases = set?.map(({ key }) => (isExpression(key) ? casesOf(key) : undefined));
  if (set === undefined || !cases?.every((each) => each !== undefined)) return undefined;
  return [...new Set(cases.flat())].map((constant) => itemOf(constant, hasKey(set, constant)));
}

/** Whether an item has at least this many elements besides those of `others`, which are copies of it. */
function itemHasAtLeast(item: Item, count: number, others: Items = []): Bool {
  if (count === 0) return true;
  if (isSingle(item)) return count === 1 && item.guard;
  if (item.count !== undefined) return le(count, item.count);
  const own = renamed(item);
  const differs = ({ variables }: Item): Bool =>
    or(...variables.map((each, index) => not(eq(each, own.variables[index] as Term))));
  return exists(
    own.variables,
    and(own.guard, ...others.map(differs), itemHasAtLeast(item, count - 1, [...others, own])),
  );
}

/** Whether an array has at least this many elements. Returns `undefined` if they cannot be counted. */
export function lengthIsAtLeast(items: Items, count: number): Bool | undefined {
  const set = setOf(items);
  if (set) return hasAtLeast(set, count);
  const isUncountable = (item: Item): boolean =>
    mayRepeat(item) || item.variables.some((each) => uncountable.has(each));
  if (items.some(isUncountable)) return undefined;
  // At index n: whether the items so far have at least n elements.
  let totals: readonly Bool[] = Array.from({ length: count + 1 }, (_, total) => total === 0);
  for (const item of items) {
    const earlier = totals;
    const own = earlier.map((_, share) => itemHasAtLeast(item, share));
    totals = earlier.map((_, total) =>
      or(...own.map((has, share) => and(has, earlier[total - share] ?? false))),
    );
  }
  return totals[count];
}
