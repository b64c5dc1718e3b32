/** # A model of a formula without quantifiers. It has no value for terms that the formula does not determine. */
import type { Grounder } from './grounder.ts';
import {
  type Constant,
  cached,
  type Expression,
  isTerm,
  type Term,
  type Unknown,
  withArgs,
} from './terms.ts';

const keyOf = (args: readonly unknown[]): unknown => (args.length === 1 ? args[0] : `${args}`);

export class PartialModel {
  readonly #grounder: Grounder;
  readonly #functions = new Map<Unknown, Map<unknown, Constant>>();
  readonly #values: Map<Term, Constant | undefined>;

  /** `applications` has the values of the constants, and of the applications of functions. */
  constructor(grounder: Grounder, applications: ReadonlyMap<Term, Constant>) {
    this.#grounder = grounder;
    this.#values = new Map(applications);
    for (const [{ unknown, args }, value] of applications) {
      const table = cached(this.#functions, unknown as Unknown, () => new Map());
      table.set(keyOf(args.map((arg) => this.evaluate(arg))), value);
    }
  }

  lookUp(unknown: Unknown, args: readonly Constant[]): Constant | undefined {
    return this.#functions.get(unknown)?.get(keyOf(args));
  }

  /** A quantifier or a count has the value of its constant. */
  evaluate(x: Expression): Constant | undefined {
    if (!isTerm(x)) return x;
    if (!this.#values.has(x)) this.#values.set(x, this.#compute(x));
    return this.#values.get(x);
  }

  #compute(term: Term): Constant | undefined {
    const { operator, args, unknown } = term;
    if (this.#grounder.isBinder(term)) return this.evaluate(this.#grounder.replace(term));
    if (operator === 'and' || operator === 'or') {
      const decides = operator === 'or';
      if (args.some((arg) => this.evaluate(arg) === decides)) return decides;
      return args.every((arg) => this.evaluate(arg) === !decides) ? !decides : undefined;
    }
    if (operator === 'ite') {
      const condition = this.evaluate(args[0] as Expression);
      return condition === undefined
        ? undefined
        : this.evaluate(args[condition ? 1 : 2] as Expression);
    }
    const values = args.map((arg) => this.evaluate(arg));
    if (!values.every((value) => value !== undefined)) return undefined;
    return unknown ? this.lookUp(unknown, values) : (withArgs(term, values) as Constant);
  }
}
