/**
 * # Strong induction on a number in the goal, such as a ballot
 *
 * Let the goal be `∀x. G(x)`, and let the *measure* `m(x)` be any integer term. If the goal is false, there is a `c` with
 *
 *     ¬G(c)  and  ∀x. 0 ≤ m(x) < m(c) ⇒ G(x)
 *
 * If some counterexample has a natural measure, take one with the least. Otherwise take any: its measure is negative, so the
 * second part is empty. This holds in every interpretation and for every `m`. So the choice of the measure is not trusted.
 */
import { simplifyGoal } from './quantifiers.ts';
import { rewriting } from './rewriting.ts';
import {
  and,
  type Bool,
  conjuncts,
  forall,
  type Int,
  implies,
  isBelow,
  isTerm,
  not,
  or,
  subterms,
  type Term,
  variable,
} from './terms.ts';

/** Satisfiable in each interpretation in which the goal is false, for some values of its fresh constants. */
export const leastCounterexample = (goal: Bool): Bool =>
  or(
    ...conjuncts(goal).map((part) => {
      const constants = new Map<string, Term>();
      const instances = conjuncts(simplifyGoal(part, new Set(), constants));
      return or(...instances.map((each) => withHypothesis(each, [...constants.values()])));
    }),
  );

function withHypothesis(instance: Bool, constants: readonly Term[]): Bool {
  const measure = guessMeasure(instance, constants);
  if (measure === undefined) return not(instance);
  const variables = constants.map(({ sort }) => variable(sort));
  const generalize = rewriting((term) => variables[constants.indexOf(term)]);
  const isSmaller = isBelow(generalize(measure), measure);
  return and(not(instance), forall(variables, implies(isSmaller, generalize(instance))));
}

/** A counterexample often says that one field is at least another. The greater one is the measure. */
function guessMeasure(instance: Bool, constants: readonly Term[]): Term | undefined {
  const isField = (x: Int): x is Term =>
    isTerm(x)
    && x.unknown !== undefined
    && x.free.length === 0
    && x.args.some((arg) => subterms(arg).some((each) => constants.includes(each)));
  const orderOf = (fact: Bool): readonly Int[] => {
    if (!isTerm(fact)) return [];
    if (fact.operator === 'not') return orderOf(not(fact)).toReversed();
    return fact.operator === '<=' ? (fact.args as readonly Int[]) : [];
  };
  const orders = conjuncts(not(instance)).map(orderOf);
  return orders.find((sides) => sides.length > 0 && sides.every(isField))?.at(-1) as
    | Term
    | undefined;
}
