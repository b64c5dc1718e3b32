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
  apply,
  type Bool,
  conjuncts,
  exists,
  forall,
  freeIn,
  type Int,
  implies,
  isTerm,
  le,
  multiply,
  not,
  or,
  substitution,
  type Term,
  type Unknown,
} from '../smt/terms.ts';
import { checkpoint, context, inRegion, relaxFailures, type Unsupported } from './context.ts';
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

/** Two iterations, for arbitrary elements `x` and `y`. */
interface Trial {
  readonly x: Item;
  readonly y: Item;
  readonly cells: readonly Cell[];
  /** The values of the cells after `x`, and after both. */
  readonly first: readonly Value[];
  readonly second: readonly Value[];
}

function runTwice(item: Item, iteration: Iteration, rejection: Unsupported): Trial {
  const x = renamed(item);
  const y = renamed(item);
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
      x.variables,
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
  if (first.length !== second.length) throw rejection;
  return { x, y, cells: [...initial.keys()], first, second };
}

/** The key of `y`. If the second iteration changes nothing, all keys are equal. */
function keyIn({ x, y, first, second }: Trial): Int | undefined {
  const guards = conjuncts(and(x.guard, y.guard));
  const ifPresent = rewriting((term) => {
    if (guards.includes(term)) return true;
    return term.sort === 'boolean' && guards.includes(not(term)) ? false : undefined;
  });
  const before = substitute(tuple(...first), ifPresent);
  const after = substitute(tuple(...second), ifPresent);
  return isIdentical(before, after)
    ? 0
    : guessKey(before, after, x.variables[0] as Term, y.variables[0] as Term);
}

const WRAPPER: Unknown = { name: 'wrapper', sort: 'number' };

/** A comparison of choices among constants leaves no `<=` in a formula. So this guess wraps them in an unknown. */
function keyOfWrapped(item: Item, iteration: Iteration, rejection: Unsupported, element: Item) {
  const value = substitute(item.value, (x) =>
    isTerm(x) && x.sort === 'number' && x.cases ? (apply(WRAPPER, [x]) as typeof x) : x,
  );
  const undo = checkpoint();
  const trial = runTwice({ ...item, value }, iteration, rejection);
  undo();
  const key = keyIn(trial);
  const unwrap = rewriting(({ unknown, args }) => (unknown === WRAPPER ? args[0] : undefined));
  return key && substitution(trial.y.variables, element.variables)(unwrap(key));
}

/** Throws `rejection` if the loop is of another kind. */
export function keepBest(item: Item, iteration: Iteration, rejection: Unsupported): void {
  if (item.variables.length > 1) throw rejection;
  const trial = runTwice(item, iteration, rejection);
  const { x, y, cells, first, second } = trial;
  const [a] = x.variables as [Term];
  const [b] = y.variables as [Term];
  const ofX = tuple(...first);
  const afterY = tuple(...second);
  const keyOfY = keyIn(trial) ?? keyOfWrapped(item, iteration, rejection, y);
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
  for (const [index, cell] of cells.entries()) assign(cell, substitute(first[index], atBest));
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
