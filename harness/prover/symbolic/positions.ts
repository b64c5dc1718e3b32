/**
 * # The element at a position of a list that has no indices
 *
 * It is an unknown, of which an axiom says what is true of the real one:
 *
 * - It is an element, if the position is within the list.
 * - No key is below that of the first element, and none is above that of the last.
 * - At most `position` elements have a lower key, and more than `position` have a lower or equal one.
 *
 * Each access has unknowns of its own. So two accesses may break a tie differently, which only adds behaviours.
 */
import {
  and,
  apply,
  type Bool,
  type Constant,
  eq,
  forall,
  type Int,
  implies,
  isBelow,
  le,
  lt,
  not,
  or,
  type Sort,
  subtract,
  type Term,
  type Unknown,
} from '../smt/terms.ts';
import { mode } from './context.ts';
import { all, hasLength, type Items, rejectUnbounded, tabulate } from './items.ts';
import {
  inKeyOrder,
  inReverse,
  isBefore,
  type KeyedItem,
  type Occurrence,
  type SortKey,
  tiesIn,
  withSortKeys,
} from './sortKeys.ts';
import { breakTie } from './ties.ts';
import { exactLength, indexedForms } from './unboundedHosts.ts';
import { variablesAround } from './unknowns.ts';
import {
  Collection,
  type Item,
  instantiate,
  merge,
  NO_VALUE,
  renamed,
  select,
  tuple,
  type Value,
} from './values.ts';

/** Whether positions in a list need the unknowns of this module. */
export const lacksIndices = (items: Items): boolean =>
  mode.hasUnboundedHosts && !hasLength(items) && !indexedForms.has(items);

const lengthOfList = (items: Items): Int => exactLength(items) ?? rejectUnbounded('the size');

interface Selection {
  readonly isPresent: Bool;
  /** For each item, the values of its variables, and the condition that the element comes from it. */
  readonly sources: readonly { readonly witnesses: readonly Term[]; readonly isOrigin: Bool }[];
  readonly value: Value;
}

function positionAxiom(items: readonly KeyedItem[], position: Int, key: SortKey): Bool {
  const isLower = (other: Item): Bool => isBefore(other.sortKey as SortKey, key);
  const isHigher = (other: Item): Bool => isBefore(key, other.sortKey as SortKey);
  const none = (holds: (other: Item) => Bool): Bool => all(items, (other) => not(holds(other)));
  if (position === 0) return none(isLower);
  const count = (holds: (other: Item) => Bool): Int =>
    lengthOfList(
      items.map(renamed).map((each) => ({ ...each, guard: and(each.guard, holds(each)) })),
    );
  const last = subtract(lengthOfList(items), 1);
  return and(
    implies(eq(position, 0), none(isLower)),
    implies(eq(position, last), none(isHigher)),
    le(count(isLower), position),
    lt(
      position,
      count((other) => not(isHigher(other))),
    ),
  );
}

function selectAt(items: readonly KeyedItem[], position: Int): Selection {
  const outer = variablesAround(tuple(new Collection('array', items), position));
  const axioms: Bool[] = [];
  const unknown = (
    name: string,
    sort: Sort,
    partOf: (real: Occurrence) => Constant | undefined,
  ) => {
    const read: Unknown['read'] = (inputs, args, model) => {
      const inner = model.where(outer, args);
      const candidates = tiesIn(items, inner).flatMap((tie) => tie.map(() => tie));
      const tie = candidates[inner.evaluate(position) as number] ?? [];
      const real = breakTie(inputs, axioms, args, tie);
      return real && partOf(real);
    };
    return apply({ name, sort, axioms, read }, outer);
  };
  const origin = unknown('origin', 'number', (real) => real.origin);
  const sources = items.map(({ variables }, index) => ({
    isOrigin: items.length === 1 || eq(origin, index),
    witnesses: variables.map((each) =>
      unknown('element', each.sort, (real) =>
        real.origin === index ? real.model.evaluate(each) : undefined,
      ),
    ),
  }));
  const cases = sources.map(({ isOrigin, witnesses }, index) => ({
    isOrigin,
    element: instantiate(items[index] as Item, witnesses),
  }));
  const isPresent =
    position === 0 ? not(all(items, () => false)) : isBelow(position, lengthOfList(items));
  const isAtPosition = cases.map(({ isOrigin, element: { guard, sortKey } }) =>
    and(isOrigin, guard, positionAxiom(items, position, sortKey as SortKey)),
  );
  axioms.push(forall(outer, implies(isPresent, or(...isAtPosition))));
  const values = cases.map(({ isOrigin, element }) => ({ guard: isOrigin, value: element.value }));
  return { isPresent, sources, value: select(values, NO_VALUE) };
}

/** `list[position]` */
export function elementAtPosition(items: Items, position: Int): Value {
  const { isPresent, value } = selectAt(withSortKeys(items), position);
  return merge(isPresent, value, undefined);
}

/** The first element of an item, as a single one. */
export function firstOf(item: Item): Item {
  const { isPresent, sources } = selectAt(withSortKeys([item]), 0);
  return { ...instantiate(item, sources[0]?.witnesses ?? []), guard: isPresent };
}

/** `list.at(-1)` */
export const lastElement = (items: Items): Value =>
  elementAtPosition(inKeyOrder(inReverse(items)), 0);

/** `list.slice(1)` or `list.slice(0, -1)` */
export function withoutEnd(items: Items, end: 'first' | 'last'): Items {
  // Each element must have one value of the variables.
  lengthOfList(items);
  const keyed = withSortKeys(items);
  const { sources } = selectAt(end === 'first' ? keyed : inReverse(items), 0);
  const rest = sources.map(({ isOrigin, witnesses }, index) => {
    const item = renamed(keyed[index] as Item) as KeyedItem;
    const isSame = item.variables.map((each, depth) => eq(each, witnesses[depth] as Term));
    return { ...item, guard: and(item.guard, not(and(isOrigin, ...isSame))) };
  });
  return inKeyOrder(rest);
}

/** The same list as one item whose variable is the index. */
export function withIndices(items: Items): Items {
  if (!lacksIndices(items)) return indexedForms.get(items) ?? items;
  const keyed = withSortKeys(items);
  return tabulate(items, lengthOfList(items), (index) => selectAt(keyed, index).value);
}
