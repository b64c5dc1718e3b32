/**
 * # Sorting an unbounded list, in a proof for any number of hosts
 *
 * The elements stay as they are, and get new sort keys: see `sortKeys.ts`. The key is guessed from the comparator's formula.
 * The solver must confirm that the comparator's sign is that of the keys, for all pairs of different elements. The comparator
 * is then consistent, and JavaScript's stable sort orders by the new key first, and by the old order second.
 */
import { rewriting } from '../smt/rewriting.ts';
import {
  and,
  type Bool,
  eq,
  exists,
  freeIn,
  type Int,
  isTerm,
  le,
  lt,
  multiply,
  not,
  or,
  type Substitution,
  substitution,
  subtract,
  type Term,
  variable,
} from '../smt/terms.ts';
import { context, inRegion, reject, relaxFailures } from './context.ts';
import { call, mapItems, split, under, unsupported, withInteger } from './control.ts';
import type { Items } from './items.ts';
import { inKeyOrder, isBefore, type KeyedItem, type SortKey, withSortKeys } from './sortKeys.ts';
import { sortKeyOfText } from './unboundedHosts.ts';
import {
  type Collection,
  type Item,
  isInteger,
  isString,
  NO_VALUE,
  Opaque,
  renamed,
  select,
  type Value,
} from './values.ts';

export const COMPARATOR_HINT = 'Sort by a number: `(a, b) => a.ballot - b.ballot`.';

/** One item for the elements of all. With several, its first variable is the index of the element's item. */
function fused(items: Items): Item {
  if (items.length === 1) return items[0] as Item;
  const origin = variable('number');
  const cases = items.map(({ value }, index) => ({ guard: eq(origin, index), value }));
  return {
    variables: [origin, ...items.flatMap(({ variables }) => variables)],
    guard: or(...items.map(({ guard }, index) => and(eq(origin, index), guard))),
    value: select(cases, NO_VALUE),
  };
}

/** The subterms, each before its arguments, and those from left to right. */
function inPreorder(root: Int): readonly Term[] {
  const found = new Set<Term>();
  const visit = (x: unknown): void => {
    if (!isTerm(x) || found.has(x)) return;
    found.add(x);
    for (const arg of x.args) visit(arg);
  };
  visit(root);
  return [...found];
}

/** Finds what the comparator subtracts or compares. `toSecond` turns a term about `a` into one about `b`. */
function guessKey(difference: Int, a: Item, toSecond: Substitution): SortKey {
  const isOfFirst = (x: unknown): x is Term =>
    isTerm(x) && x.sort === 'number' && freeIn(x).some((each) => a.variables.includes(each));
  const terms = inPreorder(difference);
  const parts = new Set(terms.flatMap(({ args }) => args.filter(isOfFirst)));
  const key = new Map<Term, Int>();
  for (const term of terms)
    for (const x of parts.difference(key)) {
      const y = toSecond(x);
      if (term === subtract(x, y)) key.set(x, x);
      else if (term === subtract(y, x)) key.set(x, multiply(x, -1));
      else if (term === le(x, y) || term === le(y, x))
        key.set(x, multiply(x, directionOf(difference, [...key.keys()], x, toSecond)));
    }
  return [...key.values()];
}

/** -1 if the comparator puts a lower `part` last, given that the earlier parts of the key are equal. */
function directionOf(
  difference: Int,
  earlier: readonly Term[],
  part: Term,
  toSecond: Substitution,
): number {
  const known = new Map<unknown, boolean | number>();
  for (const x of [...earlier, part]) {
    const y = toSecond(x);
    const isEqual = x !== part;
    known.set(le(x, y), true).set(le(y, x), isEqual);
    known.set(eq(x, y), isEqual).set(eq(y, x), isEqual);
    known.set(subtract(x, y), isEqual ? 0 : -1).set(subtract(y, x), isEqual ? 0 : 1);
  }
  // Other equations, such as those of names, are taken to be false.
  const result = rewriting(
    (term) =>
      known.get(term) ?? (term.operator === '=' && term.args.every(isTerm) ? false : undefined),
  )(difference);
  return typeof result === 'number' && result > 0 ? -1 : 1;
}

function keyOfComparator(a: Item, comparator: Value): SortKey {
  const b = renamed(a);
  const variables = [...a.variables, ...b.variables];
  const arePresent = and(a.guard, b.guard);
  const start = context.failures.length;
  // The order of the calls is unknown, so the region forbids side effects. Not every pair is compared.
  const difference = inRegion(variables, false, () =>
    under(arePresent, () => withInteger(call(comparator, a.value, b.value), (each) => each)),
  );
  relaxFailures(start, 'unsupported');
  if (!isInteger(difference)) return reject('this comparator', COMPARATOR_HINT);
  const toSecond = substitution(a.variables, b.variables);
  const key = guessKey(difference, a, toSecond);
  const other = key.map(toSecond);
  if (key.flatMap(freeIn).some((each) => b.variables.includes(each)))
    return reject('this comparator', COMPARATOR_HINT);
  const isSame = and(...a.variables.map((each) => eq(each, toSecond(each))));
  const isConfirmed: Bool =
    (key.length === 1 && difference === subtract(key[0] as Int, other[0] as Int))
    || and(
      eq(lt(difference, 0), isBefore(key, other)),
      eq(lt(0, difference), isBefore(other, key)),
    );
  unsupported(
    'a comparator that is not a consistent order',
    COMPARATOR_HINT,
    exists(variables, and(arePresent, not(isSame), not(isConfirmed))),
  );
  return key;
}

/** Without a comparator, only strings are sorted. `undefined` is never passed to a comparator. */
function requireSortable(items: Items, comparator: Value): Items {
  return mapItems(items, ({ value }) =>
    split(value, (single) => {
      const isSortable =
        comparator === undefined
          ? isString(single)
          : single !== undefined && !(single instanceof Opaque);
      return isSortable ? single : unsupported('sorting these values', COMPARATOR_HINT);
    }),
  );
}

export function sortUnbounded({ items }: Collection, comparator: Value): Items {
  const listed = requireSortable(withSortKeys(items), comparator) as readonly KeyedItem[];
  const keysOf = (): readonly SortKey[] => {
    if (comparator === undefined)
      return listed.map(({ value }) => sortKeyOfText(isString(value) ? value : ''));
    const element = fused(listed);
    const sortKey = keyOfComparator(element, comparator);
    if (listed.length === 1) return [sortKey];
    const [origin] = element.variables as [Term];
    return listed.map(({ variables }, index) => {
      const own = sortKey.map(substitution([origin], [index]));
      const isForeign = (each: Term) =>
        element.variables.includes(each) && !variables.includes(each);
      return own.flatMap(freeIn).some(isForeign) ? reject('this comparator', COMPARATOR_HINT) : own;
    });
  };
  const keys = keysOf();
  return inKeyOrder(
    listed.map((item, index) => ({
      ...item,
      sortKey: [...(keys[index] as SortKey), ...item.sortKey],
    })),
  );
}
