/**
 * # Strings as integers
 *
 * There are as many strings as integers, so `stringAt` and `codeOf` can be inverse to each other on all of them. A proof may
 * choose that numbering so that the names of hosts have consecutive codes. Both functions are then erased, and each
 * constant string becomes an unknown integer. It may be the code of a host, so nothing is assumed about names.
 */
import { withoutSmallCount } from './counting.ts';
import {
  and,
  apply,
  areSame,
  type Bool,
  cached,
  conjuncts,
  type Expression,
  eq,
  forall,
  freeIn,
  type Int,
  isTerm,
  not,
  substitution,
  subtract,
  type Term,
  type Unknown,
  withArgs,
} from './terms.ts';

/** The input that lists the strings with known codes, as a Map by code. */
export const NAMES = 'names';

const namesIn = (inputs: ReadonlyMap<string, unknown>) =>
  inputs.get(NAMES) as ReadonlyMap<unknown, unknown>;

export const STRING: Unknown = {
  name: 'stringAt',
  sort: 'string',
  read: (inputs, [code]) => namesIn(inputs).get(code) ?? `no host ${code}`,
};
export const CODE: Unknown = {
  name: 'codeOf',
  sort: 'number',
  read: (inputs, [text]) =>
    [...namesIn(inputs)].find(([, name]) => name === text)?.[0] ?? Number.MIN_SAFE_INTEGER,
};

export const stringAt = (code: Int): Term => apply(STRING, [code]);
/** The argument of `stringAt`. */
export const codeIn = (text: Term | string): Int | undefined =>
  isTerm(text) && text.unknown === STRING ? (text.args[0] as Int) : undefined;
export const codeOf = (text: Term | string): Int => codeIn(text) ?? apply(CODE, [text]);

/** If a term is the variable plus something without it, returns that offset. */
export function offsetIn(x: Expression, variable: Term): Int | undefined {
  if (x === variable) return 0;
  if (!isTerm(x) || x.operator !== '+') return undefined;
  const [summand, other] = x.args.filter((each) => freeIn(each).includes(variable));
  if (summand === undefined || other !== undefined) return undefined;
  return offsetIn(summand, variable) === undefined ? undefined : substitution([variable], [0])(x);
}

export const withoutOffset = (x: Expression, offset: Int): Expression =>
  offset === 0 ? x : subtract(x as Int, offset);

/** The value of the variable for which an equation holds. */
export function solve(equation: Bool, variable: Term): Expression | undefined {
  if (!isTerm(equation) || equation.operator !== '=') return undefined;
  const [a, b] = equation.args as [Expression, Expression];
  const [side, other] = freeIn(a).includes(variable) ? [a, b] : [b, a];
  const offset = freeIn(other).includes(variable) ? undefined : offsetIn(side, variable);
  return offset === undefined ? undefined : withoutOffset(other, offset);
}

export class Erasure {
  /** The unknown code of each constant string. */
  readonly codes = new Map<string, Term>();
  /** For each unknown string, the unknown that is its code. */
  readonly twins = new Map<Unknown, Unknown>();
  readonly #results = new Map<Term, Expression>();

  /** Also replaces `∀x. x = t ⇒ …` by its only instance, which is how code looks up a host by its name. */
  erase<T extends Expression>(x: T): T {
    if (typeof x === 'string')
      return cached(this.codes, x, () => apply({ name: `code.${x}`, sort: 'number' })) as T;
    return isTerm(x) ? (cached(this.#results, x, () => this.#rebuild(x)) as T) : x;
  }

  /** That the strings which were erased so far differ. */
  get axiom(): Bool {
    const codes = [...this.codes.values()];
    return and(...codes.flatMap((a, index) => codes.slice(0, index).map((b) => not(eq(a, b)))));
  }

  #rebuild(term: Term): Expression {
    const args = term.args.map((arg) => this.erase(arg));
    if (term.unknown === STRING || term.unknown === CODE) return args[0] as Expression;
    const { unknown } = term;
    if (unknown?.sort === 'string')
      return apply(
        cached(this.twins, unknown, () => ({ name: unknown.name, sort: 'number' })),
        args,
      );
    if (term.operator !== 'forall')
      return withoutSmallCount(areSame(args, term.args) ? term : withArgs(term, args));
    const [variable, body] = args as [Term, Bool];
    for (const premise of conjuncts(not(body))) {
      const value = solve(premise, variable);
      if (value !== undefined) return substitution([variable], [value])(body);
    }
    return forall([variable], body);
  }
}
