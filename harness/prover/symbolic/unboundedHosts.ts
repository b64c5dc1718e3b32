/** # Exact formulas that only a proof for any number of hosts can use: sizes of collections, and the order of names */
import { COUNT, countWhere } from '../smt/counting.ts';
import { codeOf } from '../smt/erasure.ts';
import {
  add,
  and,
  apply,
  type Bool,
  cached,
  conjuncts,
  eq,
  exists,
  forall,
  freeIn,
  type Int,
  implies,
  isBelow,
  isTerm,
  ite,
  le,
  lt,
  max,
  min,
  not,
  or,
  sortOf,
  substitution,
  subtract,
  type Term,
  type Unknown,
  variable,
} from '../smt/terms.ts';
import { all, countOf, hasKey, type Items, isSingle, samePrimitive } from './items.ts';
import {
  alternativesOf,
  type Collection,
  type Item,
  isExpression,
  renamed,
  uncountable,
} from './values.ts';

/** For lists that have no indices, such as `others`, the same elements with indices. */
export const indexedForms = new WeakMap<Items, Items>();

/** The unknowns that are at most the size of a real collection, wherever the code computes with them. */
export const sizes = new WeakSet<Unknown>([COUNT]);
export const MAX_ARRAY_LENGTH = 2 ** 32 - 1;

/** A bound on the absolute value of a term that is computed only from constants and sizes. Otherwise infinity. */
export function magnitudeOf(root: Int): number {
  const known = new Map<Int, number>();
  const visit = (x: Int): number => cached(known, x, () => compute(x));
  const compute = (x: Int): number => {
    if (!isTerm(x)) return Math.abs(x);
    if (x.unknown && sizes.has(x.unknown)) return MAX_ARRAY_LENGTH;
    const [a, b, c] = x.args as [Int, Int, Int];
    if (x.operator === '+') return visit(a) + visit(b);
    if (x.operator === '*') return visit(a) * Math.max(1, visit(b));
    if (x.operator === 'ite') return Math.max(visit(b), visit(c));
    return x.operator === 'div' ? visit(a) : Number.POSITIVE_INFINITY;
  };
  return visit(root);
}

const CONTENTS: Unknown = { name: 'contents', sort: 'boolean' };
const surpluses = new WeakMap<Term, Unknown>();

/** If a formula is `0 <= index < end`, returns `end`. */
function endOfRange(index: Term, formula: Bool): Int | undefined {
  const { operator, args } = not(conjuncts(formula).at(-1) ?? true) as Term;
  const end = operator === '<=' ? (args[0] as Int) : 0;
  return formula === isBelow(index, end) && !freeIn(end).includes(index) ? end : undefined;
}

function countOfItem(item: Item): Int | undefined {
  if (isSingle(item) || item.count !== undefined) return countOf(item);
  const [only, other] = item.variables as [Term, Term?];
  if (other || uncountable.has(only)) return undefined;
  const end = only.sort === 'number' ? endOfRange(only, item.guard) : undefined;
  return end === undefined ? countWhere(only, item.guard) : max(0, end);
}

/**
 * For an item such as that of `hosts.flatMap(…)`. Each value of the first variable that has an element counts once. The
 * others add nothing if no such value has two elements, and otherwise an unknown positive number.
 */
function countOfNested(nested: Item): Int | undefined {
  const item = renamed(nested);
  const { variables, guard } = item;
  const [first, ...rest] = variables as [Term, ...Term[]];
  if (variables.some((each) => uncountable.has(each))) return undefined;
  const others = rest.map(({ sort }) => variable(sort));
  const areSame = and(...rest.map((each, index) => eq(each, others[index] as Term)));
  const isUnique = forall(
    [...variables, ...others],
    implies(and(guard, substitution(rest, others)(guard)), areSame),
  );
  const least = countWhere(first, exists(rest, guard));
  const outer = freeIn(guard).filter((each) => !variables.includes(each));
  const read: Unknown['read'] = (_, args, model) => {
    const inner = model.where(outer, args);
    const { length } = inner.assignments(variables).filter((each) => each.holds(guard));
    return Math.max(0, length - (inner.evaluate(least) as number) - 1);
  };
  // Lists with the same guard have the same length, so they share the unknown.
  const bound = [...outer, ...variables];
  const contents = forall(bound, apply(CONTENTS, [outer.length, ...bound, guard])) as Term;
  const surplus = surpluses.getOrInsert(contents, {
    name: 'surplus',
    sort: 'number',
    isNatural: true,
    dependsOn: [contents],
    read,
  });
  sizes.add(surplus);
  return add(least, ite(isUnique, 0, add(apply(surplus, outer), 1)));
}

const sumOf = (counts: readonly (Int | undefined)[]): Int | undefined =>
  counts.every((each) => each !== undefined) ? counts.reduce(add, 0) : undefined;

/** Returns `undefined` if several values of the variables may stand for one element. */
export const exactLength = (items: Items): Int | undefined =>
  sumOf((indexedForms.get(items) ?? items).map((item) => countOfItem(item) ?? countOfNested(item)));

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
  const length = sumOf((indexedForms.get(items) ?? items).map(countOfItem));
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

/** Different strings have different keys. */
export const sortKeyOfText = (text: Term | string): readonly Int[] => [
  apply(RANK, [text]),
  codeOf(text),
];

/** `a <= b` in an unknown total order. */
export function precedesOrEquals(a: Term | string, b: Term | string): Bool {
  const x = apply(RANK, [a]);
  const y = apply(RANK, [b]);
  return or(lt(x, y), and(eq(x, y), le(codeOf(a), codeOf(b))));
}
