/** # Replacing subterms */
import {
  areSame,
  type Bool,
  cached,
  type Expression,
  forall,
  isTerm,
  type Substitution,
  type Term,
  withArgs,
} from './terms.ts';

/** Replaces the outermost terms for which `replacementOf` has a result, and simplifies those around them. */
export function rewriting(replacementOf: (term: Term) => Expression | undefined): Substitution {
  const results = new Map<Term, Expression>();
  const rebuild = (term: Term): Expression => {
    const args = term.args.map(visit);
    if (areSame(args, term.args)) return term;
    return term.operator === 'forall'
      ? forall([args[0] as Term], args[1] as Bool)
      : withArgs(term, args);
  };
  const visit: Substitution = (x) =>
    isTerm(x) ? (cached(results, x, () => replacementOf(x) ?? rebuild(x)) as typeof x) : x;
  return visit;
}
