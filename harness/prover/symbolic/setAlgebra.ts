/** # The methods that compare or combine two Sets */
import { and, type Bool, le, not } from '../smt/terms.ts';
import { currentOwner, reject } from './context.ts';
import { type Methods, split, unexpected } from './control.ts';
import {
  all,
  hasKey,
  type Items,
  isBounded,
  keysAsOneItem,
  lengthOf,
  withEntries,
} from './items.ts';
import { Collection, mergeItems, renamed, type Value } from './values.ts';

const binary =
  (run: (a: Items, b: Items) => Value): Methods[string] =>
  ({ items }, other) =>
    split(other, (set) =>
      set instanceof Collection && set.kind === 'set'
        ? run(items, set.items)
        : unexpected(set, 'a Set'),
    );

const newSet = (items: Items): Collection => new Collection('set', items, currentOwner());

const keeping = (items: Items, holds: (key: Value) => Bool): Items =>
  items.map(renamed).map((item) => ({ ...item, guard: and(item.guard, holds(item.key)) }));

const isSubset = (a: Items, b: Items): Bool => all(a, ({ key }) => hasKey(b, key));

/** The result has the order of the smaller Set. */
function intersection(a: Items, b: Items): Items {
  const common = keeping(a, (key) => hasKey(b, key));
  if (!isBounded([...a, ...b]))
    return keysAsOneItem(common) ?? reject('this `intersection`', 'Use `filter`.');
  const inOrderOfOther = keeping(b, (key) => hasKey(a, key));
  return mergeItems(le(lengthOf(a), lengthOf(b)), common, inOrderOfOther);
}

export const SET_ALGEBRA: Methods = {
  union: binary((a, b) => newSet(withEntries('set', a, b))),
  intersection: binary((a, b) => newSet(intersection(a, b))),
  difference: binary((a, b) => newSet(keeping(a, (key) => not(hasKey(b, key))))),
  isSubsetOf: binary(isSubset),
  isSupersetOf: binary((a, b) => isSubset(b, a)),
  isDisjointFrom: binary((a, b) => all(a, ({ key }) => not(hasKey(b, key)))),
};
