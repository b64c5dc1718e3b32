/**
 * # Equality of lists that have no indices
 *
 * It is an unknown. Equal lists have the same elements and length. Conversely, lists are equal if they have the same
 * elements and at most one, or if their items agree for all values of the variables, in keys that have no ties.
 */
import {
  and,
  type Bool,
  eq,
  forall,
  type Int,
  implies,
  le,
  not,
  or,
  type Unknown,
} from '../smt/terms.ts';
import { denotes } from './denotation.ts';
import { lower } from './heap.ts';
import { all, equalValues, type Items } from './items.ts';
import { hasNoTies, type KeyedItem, tiesIn, withSortKeys } from './sortKeys.ts';
import { breakTie } from './ties.ts';
import { exactLength } from './unboundedHosts.ts';
import { defined, variablesAround } from './unknowns.ts';
import { type Collection, haveSameVariables, instantiate, renamed, tuple } from './values.ts';

const isWithin = (a: Items, b: Items): Bool =>
  all(a, (x) => not(all(b, (y) => not(equalValues(x.value, y.value)))));

function itemsAgree(item: KeyedItem, other: KeyedItem): Bool {
  const isAligned = haveSameVariables(item, other) && item.sortKey.length === other.sortKey.length;
  if (!isAligned || !hasNoTies(item)) return false;
  const x = renamed(item) as KeyedItem;
  const y = instantiate(other, x.variables) as KeyedItem;
  const keysAgree = x.sortKey.map((part, index) => eq(part, y.sortKey[index] as Int));
  const agree = and(...keysAgree, equalValues(x.value, y.value));
  return forall(x.variables, and(eq(x.guard, y.guard), implies(x.guard, agree)));
}

/** Implies that the lists are equal. Several items must each have a constant position, so that they have no ties. */
function listsAgree(a: readonly KeyedItem[], b: readonly KeyedItem[]): Bool {
  const areConsecutive = a.length === 1 || a.every(({ sortKey }, index) => sortKey[0] === index);
  return (
    areConsecutive
    && a.length === b.length
    && and(...a.map((item, index) => itemsAgree(item, b[index] as KeyedItem)))
  );
}

export function equalLists(x: Collection, y: Collection): Bool {
  const a = withSortKeys(x.items);
  const b = withSortKeys(y.items);
  const length = exactLength(x.items);
  const otherLength = exactLength(y.items);
  const areCounted = length !== undefined && otherLength !== undefined;
  const areAlike = and(isWithin(a, b), isWithin(b, a), !areCounted || eq(length, otherLength));
  const isCertain = or(listsAgree(a, b), and(areAlike, areCounted && le(length, 1)));
  const outer = variablesAround(tuple(x, y));
  const read: Unknown['read'] = (inputs, args, model) => {
    const inner = model.where(outer, args);
    if (inner.holds(isCertain)) return true;
    if (!inner.holds(areAlike)) return false;
    const first = tiesIn(a, inner).flatMap((tie) =>
      tie.map((each) => lower(each.item.value, each.model)),
    );
    const isLikely = denotes(y, first, inner);
    return breakTie(inputs, a, args, [isLikely, !isLikely]);
  };
  const axiomOf = (isEqual: Bool): Bool =>
    and(implies(isEqual, areAlike), implies(isCertain, isEqual));
  return defined('isEqual', 'boolean', axiomOf, outer, read);
}
