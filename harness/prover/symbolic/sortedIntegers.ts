/**
 * # Sorting an unbounded array of integers
 *
 * Each index of the array gets a *rank*: its position once the greatest element comes first. Equal integers cannot be told
 * apart, so these ranks also give the ascending order.
 *
 * Solvers cannot count. So they are told how many indices rank up to the median, and how many from it on.
 */
import {
  add,
  and,
  apply,
  type Bool,
  divide,
  eq,
  forall,
  type Int,
  implies,
  isBelow,
  le,
  lt,
  subtract,
  type Term,
  type Unknown,
  variable,
} from '../smt/terms.ts';
import { context, inRegion } from './context.ts';
import { call, under } from './control.ts';
import { hooks } from './hooks.ts';
import { type Items, tabulate } from './items.ts';
import { Collection, type Item, instantiate, isInteger, renamed, type Value } from './values.ts';

type IntFunction = (argument: Int) => Int;

/** Recognises a comparator that returns the difference of its arguments, and cannot fail. */
function directionOf(item: Item, comparator: Value): 'ascending' | 'descending' | undefined {
  const a = renamed(item);
  const b = renamed(item);
  if (comparator === undefined || !isInteger(a.value) || !isInteger(b.value)) return undefined;
  const start = context.failures.length;
  const result = inRegion([...a.variables, ...b.variables], false, () =>
    under(and(a.guard, b.guard), () => call(comparator, a.value, b.value)),
  );
  if (context.failures.splice(start).length > 0) return undefined;
  if (result === subtract(a.value, b.value)) return 'ascending';
  return result === subtract(b.value, a.value) ? 'descending' : undefined;
}

/** What follows from the sizes of the two halves. Both include the median. */
function halvesAxiom(length: Int, rankOf: IntFunction): Bool {
  const median = divide(length, 2);
  const hasSize = (size: Int, includes: (rank: Int) => Bool): Bool => {
    const index = variable('number');
    const guard = and(isBelow(index, length), includes(rankOf(index)));
    const indices = new Collection('set', [
      { variables: [index], guard, key: index, value: index },
    ]);
    return hooks.current?.sizeAxiom(indices, size) ?? true;
  };
  return and(
    hasSize(add(median, 1), (rank) => le(rank, median)),
    hasSize(subtract(length, median), (rank) => le(median, rank)),
  );
}

/** Returns the function from a rank to its element. */
function ranked(length: Int, elementAt: IntFunction): IntFunction {
  const axioms: Bool[] = [];
  const { variables } = context.region;
  const unknown = (name: string): IntFunction => {
    const declared: Unknown = { name, sort: 'number', axioms };
    return (argument) => apply(declared, [...variables, argument]);
  };
  const rankOf = unknown('rank');
  const sourceOf = unknown('source');
  const sortedAt = unknown('sorted');
  const every = (holds: (position: Term) => Bool): Bool => {
    const position = variable('number');
    return forall([position], implies(isBelow(position, length), holds(position)));
  };
  const hasRank = (index: Int, rank: Int): Bool =>
    and(
      isBelow(index, length),
      isBelow(rank, length),
      eq(rankOf(index), rank),
      eq(sourceOf(rank), index),
      eq(sortedAt(rank), elementAt(index)),
    );
  const definition = and(
    every((index) => hasRank(index, rankOf(index))),
    every((rank) => hasRank(sourceOf(rank), rank)),
    every((rank) =>
      every((later) => implies(lt(rank, later), le(sortedAt(later), sortedAt(rank)))),
    ),
    implies(lt(0, length), halvesAxiom(length, rankOf)),
  );
  axioms.push(forall(variables, definition));
  return sortedAt;
}

/** The results of `ranked`, by a formula that determines the array. */
const rankings = new WeakMap<Term, IntFunction>();
const CONTENTS: Unknown = { name: 'contents', sort: 'boolean' };

/** A guard and its step often sort the same array. Two sets of axioms would trigger each other. */
function rankedOnce(length: Int, elementAt: IntFunction): IntFunction {
  const index = variable('number');
  const contents = forall([index], apply(CONTENTS, [length, index, elementAt(index)])) as Term;
  const sortedAt = rankings.get(contents) ?? ranked(length, elementAt);
  if (context.region.variables.length === 0) rankings.set(contents, sortedAt);
  return sortedAt;
}

/** The sorted items, if they are one array of integers and the comparator is `a - b` or `b - a`. */
export function sortedIntegers(items: Items, comparator: Value): Items | undefined {
  const [item, ...others] = items;
  if (item?.count === undefined || others.length > 0) return undefined;
  const direction = directionOf(item, comparator);
  if (direction === undefined) return undefined;
  const { count } = item;
  const sortedAt = rankedOnce(count, (index) => instantiate(item, [index]).value as Int);
  const last = subtract(count, 1);
  return tabulate(items, count, (index) =>
    sortedAt(direction === 'descending' ? index : subtract(last, index)),
  );
}
