/**
 * # A loop over unbounded data that keeps the best element
 *
 *     for (const vote of votes) if (vote.ballot > latest.ballot) latest = vote;
 *
 * Let `r(x)` be the variables after an iteration for `x` alone. A *key* is guessed from a comparison in the body. The solver must
 * confirm that an iteration for `y` turns `r(x)` into `r(y)` if the key of `y` is greater, keeps it if that is less, and
 * does either on a tie. By induction the result is then `r(x)` for some `x` with the greatest key, in any order of elements.
 */
import { rewriting } from '../smt/rewriting.ts';
import {
  and,
  type Bool,
  conjuncts,
  exists,
  forall,
  freeIn,
  type Int,
  implies,
  le,
  multiply,
  not,
  or,
  substitution,
  type Term,
  type Unknown,
} from '../smt/terms.ts';
import { context, inRegion, relaxFailures, type Unsupported } from './context.ts';
import { stored, under, unsupported } from './control.ts';
import { equalValues, isIdentical } from './items.ts';
import { assign, type Cell, type Iteration, read, write } from './loopBody.ts';
import { breakTie } from './ties.ts';
import { defined } from './unknowns.ts';
import {
  Collection,
  type Item,
  renamed,
  substitute,
  termsOf,
  tuple,
  type Value,
} from './values.ts';

/** Throws `rejection` if the loop is of another kind. */
export function keepBest(item: Item, iteration: Iteration, rejection: Unsupported): void {
  const x = renamed(item);
  const y = renamed(item);
  const [a, other] = x.variables as [Term, Term?];
  const [b] = y.variables as [Term];
  if (other) throw rejection;
  const initial = new Map<Cell, Value>();
  const observer = {
    willChange(cell: Cell): void {
      if (cell instanceof Collection) throw rejection;
      if (!initial.has(cell)) initial.set(cell, read(cell));
    },
  };
  const run = (element: Item): readonly Value[] => {
    if (inRegion(element.variables, false, () => iteration(element), observer).length > 0)
      throw rejection;
    // The solver confirms only that values are equal. So they lose what equal values may differ in: identity, and the order of keys.
    inRegion(element.variables, false, () => {
      for (const cell of initial.keys()) write(cell, stored(read(cell), true));
    });
    return Array.from(initial.keys(), read);
  };
  const start = context.failures.length;
  let first: readonly Value[];
  let second: readonly Value[] = [];
  try {
    first = run(x);
    inRegion(
      [a],
      false,
      () =>
        under(x.guard, () => {
          second = run(y);
          return undefined;
        }),
      observer,
    );
  } finally {
    for (const [cell, value] of initial) write(cell, value);
  }
  relaxFailures(start, 'mayThrow');
  const ofX = tuple(...first);
  const afterY = tuple(...second);
  if (first.length !== second.length) throw rejection;
  const guards = conjuncts(and(x.guard, y.guard));
  const ifPresent = rewriting((term) => {
    if (guards.includes(term)) return true;
    return term.sort === 'boolean' && guards.includes(not(term)) ? false : undefined;
  });
  const keyOfY = guessKey(substitute(ofX, ifPresent), substitute(afterY, ifPresent), a, b);
  if (keyOfY === undefined) throw rejection;
  const keyOfX = substitution([b], [a])(keyOfY);
  const stays = equalValues(afterY, ofX);
  const changes = equalValues(afterY, substitute(ofX, substitution([a], [b])));
  const isConfirmed = or(and(le(keyOfY, keyOfX), stays), and(le(keyOfX, keyOfY), changes));
  unsupported(
    rejection.message,
    rejection.hint,
    exists([a, b], and(x.guard, y.guard, not(isConfirmed))),
  );
  const atBest = substitution([a], [greatest(x, keyOfX)]);
  for (const [index, cell] of [...initial.keys()].entries())
    assign(cell, substitute(first[index], atBest));
}

/** Finds the comparison of the new element with the best so far. The key of a minimum is negated. */
function guessKey(before: Value, after: Value, old: Term, element: Term): Int | undefined {
  const isOnlyOf = (side: Int, own: Term, other: Term): boolean =>
    freeIn(side).includes(own) && !freeIn(side).includes(other);
  for (const comparison of termsOf(after).filter(({ operator }) => operator === '<=')) {
    const sides = comparison.args as [Int, Int];
    const side = sides.findIndex((each) => isOnlyOf(each, element, old));
    if (side < 0 || !isOnlyOf(sides[1 - side] as Int, old, element)) continue;
    const staysIf = [true, false].find((truth) =>
      isIdentical(
        before,
        substitute(
          after,
          rewriting((term) => (term === comparison ? truth : undefined)),
        ),
      ),
    );
    if (staysIf !== undefined)
      return staysIf === (side === 0) ? sides[side] : multiply(sides[side] as Int, -1);
  }
  return undefined;
}

/** The variable of an element with the greatest key, if there are any. */
function greatest({ variables, guard }: Item, key: Int): Term {
  const [variable] = variables as [Term];
  const outer = context.region.variables;
  const readBest: NonNullable<Unknown['read']> = (inputs, args, model) => {
    const elements = model
      .where(outer, args)
      .assignments(variables)
      .filter((each) => each.holds(guard));
    const highest = Math.max(...elements.map((each) => each.evaluate(key) as number));
    const best = elements.filter((each) => each.evaluate(key) === highest);
    return breakTie(inputs, readBest, args, best)?.evaluate(variable);
  };
  const axiomOf = (best: Term): Bool => {
    const atBest = substitution(variables, [best]);
    return forall(variables, implies(guard, and(atBest(guard), le(key, atBest(key)))));
  };
  return defined('best', variable.sort, axiomOf, outer, readBest);
}
