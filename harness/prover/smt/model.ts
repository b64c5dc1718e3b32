/** # Evaluating terms, given the values of their unknowns */
import { COUNT, definitionOf } from './counting.ts';
import { usesOf } from './quantifiers.ts';
import {
  type Bool,
  type Constant,
  cached,
  type Expression,
  isTerm,
  type Search,
  type Sort,
  type Term,
  type Unknown,
  withArgs,
} from './terms.ts';

export const DEFAULTS = { boolean: false, number: 0, bigint: 0n, string: '' };

type Interpretation = (unknown: Unknown, args: readonly Constant[], model: Model) => unknown;

const comparedWith = new WeakMap<Term, readonly Expression[]>();

export class Model {
  readonly #interpret: Interpretation;
  readonly #domain: readonly Constant[];
  readonly #values = new Map<Term, Constant>();
  #parent: { readonly model: Model; readonly variable: Term } | undefined;

  /** Quantifiers range over `domain`, so it must have all keys and indices of the collections. */
  constructor(interpret: Interpretation, domain: readonly Constant[] = []) {
    this.#interpret = interpret;
    this.#domain = domain;
  }

  holds(formula: Bool): boolean {
    return this.evaluate(formula) === true;
  }

  evaluate(x: Expression): Constant {
    if (!isTerm(x)) return x;
    if (this.#parent && !x.free.includes(this.#parent.variable))
      return this.#parent.model.evaluate(x);
    return cached(this.#values, x, () => this.#compute(x));
  }

  /** One model for each assignment of the variables. */
  assignments([first, ...rest]: readonly Term[]): readonly Model[] {
    if (first === undefined) return [this];
    return this.#valuesOf(first.sort).flatMap((value) =>
      this.#with(first, value).assignments(rest),
    );
  }

  /** The model in which the variables have these values. */
  where(variables: readonly Term[], values: readonly Constant[]): Model {
    return variables.reduce<Model>(
      (model, variable, index) => model.#with(variable, values[index] as Constant),
      this,
    );
  }

  #valuesOf(sort: Sort): readonly Constant[] {
    return this.#domain.filter((value) => typeof value === sort);
  }

  #with(variable: Term, value: Constant): Model {
    const model = new Model(this.#interpret, this.#domain);
    model.#parent = { model: this, variable };
    model.#values.set(variable, value);
    return model;
  }

  #compute(term: Term): Constant {
    const { operator, args, unknown, sort } = term;
    const [a, b, c] = args as [Term, Bool, Bool];
    if (operator === 'and') return args.every((arg) => this.evaluate(arg));
    if (operator === 'or') return args.some((arg) => this.evaluate(arg));
    if (operator === 'ite') return this.evaluate(this.holds(a) ? b : c);
    if (operator === 'forall') {
      const compared = comparedWith.get(term) ?? usesOf(term).equals;
      comparedWith.set(term, compared);
      return [...this.#valuesOf(a.sort), ...compared].every((value) =>
        this.#with(a, this.evaluate(value)).holds(b),
      );
    }
    if (unknown === COUNT) {
      const [variable, holds] = definitionOf(term);
      return this.assignments([variable]).filter((each) => each.holds(holds)).length;
    }
    if (unknown?.search) return this.search(unknown.search);
    const values = args.map((arg) => this.evaluate(arg));
    const value = unknown ? this.#interpret(unknown, values, this) : withArgs(term, values);
    return typeof value === sort ? (value as Constant) : DEFAULTS[sort];
  }

  search({ variable, from, to, step, stops }: Search): number {
    let index = this.evaluate(from) as number;
    const end = this.evaluate(to) as number;
    while (index * step < end * step && !this.#with(variable, index).holds(stops)) index += step;
    return index;
  }
}
