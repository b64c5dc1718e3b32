/**
 * # Pure operations on the items of collections: order, indices, keys and equality
 *
 * A symbolic collection is a list of *items*. A *single* item is one element, present if its guard holds. An item with
 * variables has one element for each of their values that satisfies the guard, so it is *unbounded*. Items come in the
 * order of the list, except within a *group*: adjacent items with the same `order.group`, as after `sort`.
 */

import { codeIn, codeOf, offsetIn, withoutOffset } from '../smt/erasure.ts';
import {
  add,
  and,
  apply,
  type Bool,
  eq,
  exists,
  forall,
  type Int,
  implies,
  isBelow,
  isTerm,
  ite,
  le,
  lt,
  not,
  or,
  subtract,
  type Term,
  variable,
} from '../smt/terms.ts';
import { mode, reject } from './context.ts';
import { hostHooks } from './hooks.ts';
import { isSealed } from './sealed.ts';
import { fresh } from './unknowns.ts';
import {
  alternativesOf,
  Collection,
  continuesGroup,
  entriesOfRecord,
  haveSameVariables,
  type Item,
  instantiate,
  isExpression,
  isPrimitive,
  isString,
  itemOf,
  kindOf,
  merge,
  mergeItem,
  NO_VALUE,
  Opaque,
  RecordValue,
  regroup,
  renamed,
  type Single,
  select,
  Union,
  uncountable,
  type Value,
} from './values.ts';

export type Items = readonly Item[];

export const isSingle = ({ variables }: Item): boolean => variables.length === 0;
export const isBounded = (items: Items): boolean => items.every(isSingle);
export const hasLength = (items: Items): boolean =>
  items.every((item) => isSingle(item) || item.count !== undefined);
/** Whether the items are simply the elements. */
export const isFixed = (items: Items): boolean =>
  items.every((item) => isSingle(item) && item.guard === true && !item.order);

export const UNBOUNDED_HINT =
  'Use `some`, `every` or `has`, count over the hosts instead, or keep the result in a field of the state.';
export const rejectUnbounded = (what: string): never =>
  reject(`${what} of an unbounded collection`, UNBOUNDED_HINT);

export const all = (items: Items, holds: (item: Item) => Bool): Bool =>
  and(
    ...items.map(renamed).map((item) => forall(item.variables, implies(item.guard, holds(item)))),
  );

export const countTrue = (conditions: readonly Bool[]): Int =>
  conditions.reduce<Int>((sum, each) => add(sum, ite(each, 1, 0)), 0);

export const countOf = (item: Item): Int =>
  isSingle(item) ? ite(item.guard, 1, 0) : (item.count ?? rejectUnbounded('the size or order'));
export const lengthOf = (items: Items): Int =>
  items.reduce<Int>((sum, item) => add(sum, countOf(item)), 0);

/** Whether the item at index `i` really comes before that at `j`. */
export function precedes(items: Items, i: number, j: number): Bool {
  const a = items[i]?.order;
  const b = items[j]?.order;
  if (a === undefined || a.group !== b?.group) return i < j;
  return i < j ? le(a.rank, b.rank) : lt(a.rank, b.rank);
}

export function groupsOf(items: Items): readonly Items[] {
  const groups: Item[][] = [];
  for (const [index, item] of items.entries()) {
    if (continuesGroup(items, index)) groups.at(-1)?.push(item);
    else groups.push([item]);
  }
  return groups;
}

/** Sorts a group symbolically: at position p is whichever item has exactly p predecessors. */
function orderedGroup(group: Items): Items {
  if (group.length > 1 && !isBounded(group)) rejectUnbounded('the order');
  const positions = group.map((_, j) => countTrue(group.map((_other, i) => precedes(group, i, j))));
  return group.map((_, position) => ({
    ...group.reduceRight((rest, item, index) =>
      mergeItem(eq(positions[index] as Int, position), item, rest),
    ),
    order: undefined,
  }));
}

/** Lists the items in their real order. Formulas grow by that, so only operations that observe the order do it. */
export const ordered = (items: Items): Items => groupsOf(items).flatMap(orderedGroup);

/** Consecutive elements: a single one, or those of unbounded items that may be interleaved. */
export type Segment = readonly [Item, ...Item[]];

/** The segments in their real order. */
export const segmentsOf = (items: Items): readonly Segment[] =>
  groupsOf(items).flatMap((group) =>
    group.some(isSingle) ? orderedGroup(group).map((item): Segment => [item]) : [group as Segment],
  );

/** Whether the items come from one loop, each iteration of which yields their elements in the listed order. */
export const areInLockstep = (group: Items): boolean =>
  group.length === 1 || group.every(({ order }) => order?.isLockstep);

/** Puts the items that one loop yields into `group`, or a new one. `isLockstep` is that of the items it runs over. */
export const interleaved = (items: Items, isLockstep: boolean, group?: object): Items => {
  if (items.length === 1 && group === undefined)
    return items.map((item) => ({ ...item, order: undefined }));
  const order = { group: group ?? {}, rank: 0 };
  return items.map((item) => ({
    ...item,
    count: undefined,
    sortKey: undefined,
    order: { ...order, isLockstep: isLockstep && item.order === undefined },
  }));
};

/** The items in any order, which may depend on the variables. */
export function shuffled(items: Items, variables: readonly Term[]): Items {
  const group = {};
  return items.map((item) => ({
    ...item,
    order: { group, rank: apply({ name: 'rank', sort: 'number' }, variables) },
  }));
}

/** `outside` is the result for an index that is out of range. */
export function elementAt(items: Items, index: Int, outside?: Value): Value {
  if (!isTerm(index) && isFixed(items)) return index in items ? items[index]?.value : outside;
  let start: Int = 0;
  const cases = ordered(items).map((item) => {
    const first = start;
    start = add(start, countOf(item));
    if (isSingle(item)) return itemOf(item.value, and(item.guard, eq(index, first)));
    return instantiate(item, [subtract(index, first)]);
  });
  return select(cases, outside);
}

/** An array of a given length, which is not negative and at most that of `source`. */
export function tabulate(source: Items, length: Int, element: (index: Int) => Value): Items {
  if (isBounded(source)) {
    return source.flatMap((_, index) =>
      lt(index, length) === false ? [] : [itemOf(element(index), lt(index, length))],
    );
  }
  const index = variable('number');
  return [
    { variables: [index], guard: isBelow(index, length), value: element(index), count: length },
  ];
}

/** Whether a relation holds for the alternatives that two values really have. */
export const relate = (a: Value, b: Value, holds: (x: Single, y: Single) => Bool): Bool =>
  !(a instanceof Union || b instanceof Union)
    ? holds(a, b)
    : or(
        ...alternativesOf(a).flatMap((x) =>
          alternativesOf(b).map((y) => and(x.guard, y.guard, holds(x.value, y.value))),
        ),
      );

/** `===`, where at least one side is a primitive. */
export const samePrimitive = (a: Value, b: Value): Bool =>
  relate(a, b, (x, y) => kindOf(x) === kindOf(y) && (!isExpression(x) || eq(x, y as typeof x)));

const isKeyedByVariable = ({ variables, key }: Item): boolean =>
  variables.length === 1 && key === variables[0];

/** The elements of an item that have this key. */
export function entriesAt(item: Item, key: Value): Items {
  if (!isKeyedByVariable(item)) {
    const entry = renamed(item);
    return [{ ...entry, guard: and(entry.guard, samePrimitive(entry.key, key)) }];
  }
  return alternativesOf(key).flatMap(({ guard, value }) => {
    if (!isExpression(value) || kindOf(value) !== kindOf(item.key as Term)) return [];
    const entry = instantiate(item, [value]);
    return [{ ...entry, guard: and(guard, entry.guard) }];
  });
}

export const hasKey = (items: Items, key: Value): Bool =>
  or(
    ...items
      .flatMap((item) => entriesAt(item, key))
      .map(({ variables, guard }) => exists(variables, guard)),
  );

/** Looks up a key in a Map. */
export const valueAt = (items: Items, key: Value, otherwise?: Value): Value =>
  select(
    items.flatMap((item) => entriesAt(item, key)),
    otherwise,
  );

/** Results of `visitedItems` for Sets, by their variables, which no other items have. */
export const visitsOfSets = new WeakMap<Term, Items>();

/** The keys of a Set in an unknown order, each for one value of the variable. They must be all strings or all integers. */
export function keysAsOneItem(items: Items): Items | undefined {
  const [sort, ...others] = new Set(
    items.flatMap(({ key }) => alternativesOf(key).map(({ value }) => kindOf(value))),
  );
  if (sort === undefined) return [];
  if (others.length > 0 || (sort !== 'string' && sort !== 'number')) return undefined;
  const key = variable(sort);
  return [{ variables: [key], guard: hasKey(items, key), key, value: key }];
}

/** The items that an iterator visits. Of a key that several items of a Set have, only the first occurrence counts. */
export function visitedItems({ kind, items }: Collection): Items {
  if (kind !== 'set' || isBounded(items)) return items;
  if (items.length === 1 && items.every(isKeyedByVariable)) return items;
  // This loses the order, but the elements can be counted.
  const fused = mode.hasUnboundedHosts && keysAsOneItem(items);
  if (fused) return fused;
  const visited = items.map(renamed).map((item, index) => ({
    ...item,
    guard: and(item.guard, not(hasKey(items.slice(0, index), item.key))),
  }));
  for (const item of visited) {
    for (const each of item.variables) {
      visitsOfSets.set(each, visited);
      if (!isKeyedByVariable(item)) uncountable.add(each);
    }
  }
  return visited;
}

export const withoutKey = (items: Items, key: Value): Items =>
  items
    .map(renamed)
    .map((item) => ({ ...item, guard: and(item.guard, not(samePrimitive(item.key, key))) }));

function withEntry(kind: 'map' | 'set', items: Items, entry: Item): Items {
  if (!isSingle(entry) && kind === 'set') return [...items, entry];
  if (!isSingle(entry) && !isKeyedByVariable(entry)) {
    reject(
      'a Map that is built from an unbounded collection with other keys',
      'Keep the keys, or use `set` for one entry.',
    );
  }
  const updated =
    kind === 'set'
      ? items
      : items
          .map(renamed)
          .map((item) => ({ ...item, value: valueAt([entry], item.key, item.value) }));
  const [only] = updated;
  if (
    only
    && updated.length === 1
    && isKeyedByVariable(only)
    && isExpression(entry.key)
    && kindOf(entry.key) === kindOf(only.key as Term)
  ) {
    // A lone unbounded item *absorbs* a key of its own kind, by widening its guard. Its order is unknown anyway, and
    // one item needs fewer quantifiers than two.
    const item = renamed(only);
    return [{ ...item, order: undefined, guard: or(item.guard, hasKey([entry], item.key)) }];
  }
  const added = renamed(entry);
  const guard = and(
    added.guard,
    not(hasKey(kind === 'set' ? items.filter(isSingle) : items, added.key)),
  );
  return guard === false ? updated : [...updated, { ...added, guard }];
}

/** An entry for each index of a host becomes one for each name, which is its key. */
function keyedByName(entry: Item): Item {
  const [index, other] = entry.variables;
  const code = isString(entry.key) ? codeIn(entry.key) : undefined;
  const offset = index && !other && code !== undefined ? offsetIn(code, index) : undefined;
  if (offset === undefined) return { ...entry, count: undefined, sortKey: undefined };
  const name = variable('string');
  const { guard, value, order } = instantiate(entry, [withoutOffset(codeOf(name), offset)]);
  return {
    variables: [name],
    key: name,
    guard,
    value: entry.value === entry.key ? name : value,
    // It stays interleaved with its group, but its variable no longer identifies an iteration.
    order: order && { ...order, isLockstep: false },
  };
}

/** Whether the items of a loop have one key in each iteration. Otherwise a later iteration may overwrite an entry. */
const haveOneKey = ([first, ...others]: Items): boolean =>
  others.every(
    (other) =>
      first !== undefined
      && haveSameVariables(first, other)
      && isIdentical(first.key, instantiate(other, first.variables).key),
  );

/** Inserts entries into a Map or Set. An existing key keeps its position. */
export function withEntries(kind: 'map' | 'set', items: Items, entries: Items): Items {
  // A group needs no sorting if its insertions commute. Keys of different kinds do not: `withEntry` may absorb one of
  // them, which moves it before the other.
  const commute = (a: Value, b: Value): boolean =>
    samePrimitive(a, b) === false && kindOf(a as Single) === kindOf(b as Single);
  const mayStayAsListed = (group: Items): boolean =>
    isBounded(group)
      ? group.every((a, index) => group.slice(0, index).every((b) => commute(a.key, b.key)))
      : !group.some(isSingle) && (kind === 'set' || (areInLockstep(group) && haveOneKey(group)));
  return groupsOf(regroup(entries))
    .flatMap((group) => (group.length > 1 && mayStayAsListed(group) ? group : ordered(group)))
    .reduce((result, entry) => withEntry(kind, result, keyedByName(entry)), items);
}

/** Whether a Map or Set has at least this many keys besides `others`. */
export const hasAtLeast = (items: Items, count: number, others: readonly Value[] = []): Bool =>
  count <= 0
  || not(
    all(items, ({ key }) =>
      or(
        ...others.map((other) => samePrimitive(key, other)),
        not(hasAtLeast(items, count - 1, [...others, key])),
      ),
    ),
  );

export function isPrefix(a: Items, b: Items, same: (x: Value, y: Value) => Bool): Bool {
  const agree = tabulate(isBounded(b) ? b : a, lengthOf(a), (index) =>
    same(elementAt(a, index, NO_VALUE), elementAt(b, index, NO_VALUE)),
  );
  return and(
    le(lengthOf(a), lengthOf(b)),
    all(agree, ({ value }) => value as Bool),
  );
}

/** Structural equality, as `equal` in spec/framework/equal.ts. */
export function equalValues(a: Value, b: Value): Bool {
  if (isIdentical(a, b)) return true;
  return relate(a, b, (x, y) => {
    for (const each of [x, y]) {
      if (each instanceof Opaque) reject(each.what, each.hint);
      if (!(isPrimitive(each) || each instanceof RecordValue || each instanceof Collection))
        reject('comparing functions', 'Compare data.');
    }
    // A sealed value has an unknown type, so it may or may not equal any other.
    if (isSealed(x) !== isSealed(y)) return fresh('isEqual', 'boolean');
    if (x instanceof RecordValue && kindOf(y) === 'dictionary')
      return equalValues(new Collection('dictionary', entriesOfRecord(x)), y);
    if (y instanceof RecordValue && kindOf(x) === 'dictionary') return equalValues(y, x);
    if (kindOf(x) !== kindOf(y)) return false;
    if (x instanceof RecordValue && y instanceof RecordValue) {
      return and(
        ...Object.keys(x.fields).map((name) => equalValues(x.fields[name], y.fields[name])),
      );
    }
    if (!(x instanceof Collection && y instanceof Collection)) return samePrimitive(x, y);
    if (x.kind === 'array' && hostHooks.current && !hasLength([...x.items, ...y.items]))
      return hostHooks.current.equalLists(x, y);
    if (!x.isKeyed)
      return and(eq(lengthOf(x.items), lengthOf(y.items)), isPrefix(x.items, y.items, equalValues));
    return and(
      all(x.items, ({ key, value }) =>
        and(
          hasKey(y.items, key),
          x.kind === 'set' || equalValues(value, valueAt(y.items, key, NO_VALUE)),
        ),
      ),
      all(y.items, ({ key }) => hasKey(x.items, key)),
    );
  });
}

/** A syntactic test that implies equality. Records must also satisfy `areAlike`. */
export function isIdentical(
  a: Value,
  b: Value,
  areAlike: (x: RecordValue, y: RecordValue) => boolean = () => true,
): boolean {
  const pairwise = <T>(
    xs: readonly T[],
    ys: readonly T[],
    same: (x: T, y: T) => boolean,
  ): boolean => xs.length === ys.length && xs.every((x, index) => same(x, ys[index] as T));
  if (a instanceof Union && b instanceof Union) {
    return pairwise(
      a.alternatives,
      b.alternatives,
      (x, y) => x.guard === y.guard && isIdentical(x.value, y.value, areAlike),
    );
  }
  if (a instanceof RecordValue && b instanceof RecordValue) {
    return (
      kindOf(a) === kindOf(b)
      && areAlike(a, b)
      && Object.keys(a.fields).every((name) =>
        isIdentical(a.fields[name], b.fields[name], areAlike),
      )
    );
  }
  if (!(a instanceof Collection && b instanceof Collection)) return a === b && isPrimitive(a);
  const hasOrder = ({ items }: Collection): boolean =>
    hasLength(items) && items.every(({ order }) => !order);
  return (
    a.kind === b.kind
    && (a.isKeyed || (hasOrder(a) && hasOrder(b)))
    && pairwise(a.items.map(renamed), b.items, (x, other) => {
      const y = haveSameVariables(x, other) && instantiate(other, x.variables);
      return (
        y
        && x.guard === y.guard
        && isIdentical(x.key, y.key)
        && isIdentical(x.value, y.value, areAlike)
      );
    })
  );
}

export const withElement = (items: Items, index: Int, value: Value): Items =>
  tabulate(items, lengthOf(items), (each) =>
    merge(eq(each, index), value, elementAt(items, each, NO_VALUE)),
  );
