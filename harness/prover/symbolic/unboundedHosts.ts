/** # Exact formulas that only a proof for any number of hosts can use: sizes of collections, and the order of names */
import { countWhere } from '../smt/counting.ts';
import { codeOf } from '../smt/erasure.ts';
import {
  add,
  and,
  apply,
  type Bool,
  eq,
  type Int,
  implies,
  ite,
  le,
  lt,
  min,
  or,
  sortOf,
  subtract,
  type Term,
  type Unknown,
  variable,
} from '../smt/terms.ts';
import { all, countOf, hasKey, type Items, isSingle, samePrimitive } from './items.ts';
import { alternativesOf, type Collection, type Item, isExpression, uncountable } from './values.ts';

/** The lengths of lists that have no indices, by their items. */
export const knownLengths = new WeakMap<Items, Int>();

function countOfItem(item: Item): Int | undefined {
  if (isSingle(item) || item.count !== undefined) return countOf(item);
  const [only, other] = item.variables;
  return other || uncountable.has(only as Term) ? undefined : countWhere(only as Term, item.guard);
}

/** The number of distinct keys. */
function countKeys(items: Items): Int | undefined {
  const keys = items.flatMap(({ key }) => alternativesOf(key).map(({ value }) => value));
  if (!keys.every(isExpression)) return undefined;
  const sorts = [...new Set(keys.map(sortOf))];
  if (sorts.includes('boolean')) return undefined;
  return sorts
    .map(variable)
    .map((key) => countWhere(key, hasKey(items, key)))
    .reduce(add, 0);
}

/** Returns `undefined` unless each element has one value of one variable. */
export function exactSize({ items, isKeyed }: Collection): Int | undefined {
  const known = knownLengths.get(items);
  if (known !== undefined) return known;
  const counts = items.map(countOfItem);
  const length = counts.every((each) => each !== undefined) ? counts.reduce(add, 0) : undefined;
  if (!isKeyed) return length;
  const size = countKeys(items);
  const [item, other] = items;
  if (other || item?.key === item?.variables[0] || size === undefined || length === undefined)
    return size;
  // This equals `size`. It tells the solver when a Set is as large as the list from which it was made.
  const areDistinct = all(items, (a) =>
    all(items, (b) =>
      implies(samePrimitive(a.key, b.key), eq(a.variables[0] as Term, b.variables[0] as Term)),
    ),
  );
  return ite(areDistinct, length, min(size, subtract(length, 1)));
}

/** Finitely many strings occur in a behaviour, so their order is that of some integers. */
const RANK: Unknown = {
  name: 'rank',
  sort: 'number',
  read(_, [text], model) {
    const other = variable('string');
    return model.assignments([other]).filter((each) => each.evaluate(other) <= String(text)).length;
  },
};

/** `a <= b` in an unknown total order. */
export function precedesOrEquals(a: Term | string, b: Term | string): Bool {
  const [x, y] = [apply(RANK, [a]), apply(RANK, [b])];
  return or(lt(x, y), and(eq(x, y), le(codeOf(a), codeOf(b))));
}
