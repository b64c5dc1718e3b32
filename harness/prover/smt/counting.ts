/**
 * # Sizes of sets, and remainders by an unknown divisor
 *
 * The solver knows neither. So each is an unknown integer to it, with the axioms below, which have no quantifiers. They
 * are true of all finite sets and all integers.
 */
import {
  add,
  and,
  apply,
  type Bool,
  type Expression,
  eq,
  exists,
  forall,
  type Int,
  implies,
  instanceOf,
  isBelow,
  isTerm,
  ite,
  le,
  lt,
  not,
  or,
  subtract,
  type Term,
  type Unknown,
  variable,
} from './terms.ts';

/** The argument of `COUNT` is no formula. It only binds the variable, so that substitution works as for a quantifier. */
export const COUNT: Unknown = { name: 'count', sort: 'number', isNatural: true };
const ELEMENT: Unknown = { name: 'element', sort: 'boolean' };

/** The number of values of the variable for which a formula holds. They must be finitely many. */
export const countWhere = (bound: Term, holds: Bool): Int =>
  holds === false ? 0 : apply(COUNT, [forall([bound], apply(ELEMENT, [bound, holds]))]);

/** The variable and the formula of a count. */
export function definitionOf({ args: [binder] }: Term): readonly [Term, Bool] {
  const [bound, element] = (binder as Term).args as [Term, Term];
  return [bound, element.args[1] as Bool];
}

export const isCounted = ({ args: [binder] }: Term, value: Expression): Bool =>
  (instanceOf(binder as Term, value) as Term).args[1] as Bool;

/** Larger bounds would need too many nested quantifiers. */
const MAX_SPELT_OUT = 2;

function isAtLeast(count: Term, least: number, others: readonly Term[] = []): Bool {
  if (least <= 0) return true;
  const element = variable('number');
  const rest = isAtLeast(count, least - 1, [...others, element]);
  return exists([element], and(isCounted(count, element), isNone(element, others), rest));
}

/** Replaces the comparison of a count with 0 or 1 by quantifiers, which need no axioms. */
export function withoutSmallCount(formula: Expression): Expression {
  if (!isTerm(formula) || (formula.operator !== '=' && formula.operator !== '<=')) return formula;
  const count = formula.args.find((arg): arg is Term => isTerm(arg) && arg.unknown === COUNT);
  const bound = formula.args.find((arg) => typeof arg === 'number');
  if (count === undefined || bound === undefined) return formula;
  const isEquation = formula.operator === '=';
  const hasUpperBound = isEquation || formula.args[0] === count;
  const hasLowerBound = isEquation || !hasUpperBound;
  if (bound + Number(hasUpperBound) > MAX_SPELT_OUT) return formula;
  return and(
    !hasLowerBound || isAtLeast(count, bound),
    !hasUpperBound || not(isAtLeast(count, bound + 1)),
  );
}

/**
 * A finite set. Some values are *named*, the same for all sets, and `rest` is the number of its other elements. So adding
 * or removing a named value changes the size exactly, and the axioms need to relate only the rests.
 */
export interface CountedSet {
  readonly rest: Int;
  has(value: Expression): Bool;
}

export const EMPTY_SET: CountedSet = { rest: 0, has: () => false };

const isNone = (value: Expression, named: readonly Expression[]): Bool =>
  and(...named.map((each) => not(eq(value, each))));

/** Named terms may be equal, and then count once. */
export function sizeAxiom(set: CountedSet, size: Int, named: readonly Expression[]): Bool {
  const counts = named.map((each, index) =>
    ite<Int>(and(set.has(each), isNone(each, named.slice(0, index))), 1, 0),
  );
  return and(le(0, set.rest), eq(size, counts.reduce(add, set.rest)));
}

/** The larger set has an element that the other lacks. `witness` is a fresh constant. */
export const differenceAxiom = (
  [a, b]: readonly [CountedSet, CountedSet],
  witness: Term,
  named: readonly Expression[],
): Bool =>
  implies(lt(b.rest, a.rest), and(isNone(witness, named), a.has(witness), not(b.has(witness))));

/** Two sets that together are larger than a third overlap, or are not both within it. `witness` is a fresh constant. */
export function intersectionAxiom(
  [a, b, universe]: readonly [CountedSet, CountedSet, CountedSet],
  witness: Term,
  named: readonly Expression[],
): Bool {
  const isInA = a.has(witness);
  const isInB = b.has(witness);
  const isOutside = and(or(isInA, isInB), not(universe.has(witness)));
  return implies(
    lt(universe.rest, add(a.rest, b.rest)),
    and(isNone(witness, named), or(and(isInA, isInB), isOutside)),
  );
}

/** Never negative. It is 0 unless the divisor is positive. */
export const REMAINDER: Unknown = {
  name: 'remainder',
  sort: 'number',
  isNatural: true,
  read(_, args) {
    const [dividend, divisor] = args as [number, number];
    return divisor > 0 ? ((dividend % divisor) + divisor) % divisor : 0;
  },
};

export function remainderAxiom(remainder: Term): Bool {
  const [dividend, divisor] = remainder.args as [Int, Int];
  const near = [dividend, subtract(dividend, divisor)];
  return implies(
    lt(0, divisor),
    and(
      lt(remainder, divisor),
      ...near.map((each) => implies(isBelow(each, divisor), eq(remainder, each))),
    ),
  );
}

/** Dividends that differ by the divisor have one remainder. */
export function periodAxiom(a: Term, b: Term): Bool {
  const [x, divisor] = a.args as [Int, Int];
  const [y, other] = b.args as [Int, Int];
  const areAdjacent = or(eq(x, add(y, divisor)), eq(y, add(x, divisor)));
  return implies(and(eq(divisor, other), areAdjacent), eq(a, b));
}
