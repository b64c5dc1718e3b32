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

export class PartialModel {
  readonly #grounder: Grounder;
  readonly #constants: ReadonlyMap<Unknown, Constant>;
  readonly #functions = new Map<Unknown, Map<string, Constant | undefined>>();
  readonly #values = new Map<Term, Constant | undefined>();

  /** `constants` has the values of the probes of the `applications`. */
  constructor(
    grounder: Grounder,
    constants: ReadonlyMap<Unknown, Constant>,
    applications: readonly Term[],
  ) {
    this.#grounder = grounder;
    this.#constants = constants;
    for (const term of applications)
      this.#values.set(term, constants.get(grounder.probeOf(term).unknown as Unknown));
    for (const term of applications) {
      const table = cached(this.#functions, term.unknown as Unknown, () => new Map());
      table.set(`${term.args.map((arg) => this.evaluate(arg))}`, this.#values.get(term));
    }
  }

  lookUp(unknown: Unknown, args: readonly Constant[]): Constant | undefined {
    return args.length === 0
      ? this.#constants.get(unknown)
      : this.#functions.get(unknown)?.get(`${args}`);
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
