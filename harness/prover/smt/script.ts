/**
 * # Formulas as SMT-LIB
 *
 * Strings become integers. Symbols are numbered as they occur, so the text depends on the formula alone.
 */
import {
  type Bool,
  type Constant,
  cached,
  type Expression,
  isTerm,
  sortOf,
  type Term,
  TooLarge,
  type Unknown,
} from './terms.ts';

/** The prefix of the strings that a model invents. */
export const FOREIGN_STRING = 'stranger';

type Format = (x: Expression) => string;

const formatSort = (x: Expression): string => (sortOf(x) === 'boolean' ? 'Bool' : 'Int');

export class Script {
  readonly text: string;
  /** The symbols of the uninterpreted constants. */
  readonly constants = new Map<Unknown, string>();
  readonly #functions = new Map<Unknown, string>();
  readonly #declarations: string[] = [];
  readonly #axioms: string[] = [];
  readonly #strings = new Map<string, number>();
  readonly #foreignStrings = new Map<Constant, string>();
  #symbols = 0;

  constructor(formula: Bool) {
    const assertion = this.#formatScope(formula, undefined, (x) => this.#formatConstant(x));
    this.text = [...this.#declarations, `(assert ${assertion})`].join('\n');
  }

  /** Translates the solver's values of `constants`. */
  decode(values: readonly Constant[]): ReadonlyMap<Unknown, Constant> {
    const strings = [...this.#strings.keys()];
    const foreign = this.#foreignStrings;
    return new Map(
      [...this.constants.keys()].map((unknown, index) => {
        const value = values[index] as Constant;
        if (unknown.sort !== 'string') return [unknown, value];
        return [
          unknown,
          strings[value as number]
            ?? cached(foreign, value, () => `${FOREIGN_STRING}${foreign.size + 1}`),
        ];
      }),
    );
  }

  #formatConstant(x: Expression): string {
    if (typeof x === 'string') return `${cached(this.#strings, x, () => this.#strings.size)}`;
    if (typeof x !== 'number') return `${x}`;
    if (!Number.isSafeInteger(x)) throw new TooLarge();
    return x < 0 ? `(- ${-x})` : `${x}`;
  }

  /** Formats the whole formula, or a quantifier. Each subterm is bound by `let` in the outermost scope possible. */
  #formatScope(body: Expression, bound: Term | undefined, formatOutside: Format): string {
    const names = new Map<Term, string>(bound && [[bound, `x${this.#symbols++}`]]);
    const bindings: string[] = [];
    const format: Format = (x) => {
      if (!isTerm(x) || (bound && !x.free.includes(bound))) return formatOutside(x);
      return cached(names, x, () => {
        const text = this.#formatTerm(x, format);
        const name = x.args.length === 0 ? text : `t${this.#symbols++}`;
        if (name !== text) bindings.push(`(let ((${name} ${text}))\n`);
        if (x.unknown?.isNatural && !bound) this.#axioms.push(`(<= 0 ${name})`);
        return name;
      });
    };
    const result = format(body);
    const enclose = (text: string): string =>
      `${bindings.join('')}${text}${')'.repeat(bindings.length)}`;
    if (bound) return `(forall ((${names.get(bound)} ${formatSort(bound)})) ${enclose(result)})`;
    return enclose(this.#axioms.length > 0 ? `(and ${result} ${this.#axioms.join(' ')})` : result);
  }

  #formatTerm(term: Term, format: Format): string {
    const { operator, args, unknown } = term;
    if (operator === 'variable') throw new Error('a variable occurs outside of its quantifier');
    if (operator === 'forall') return this.#formatScope(args[1] as Bool, args[0] as Term, format);
    const head = unknown ? this.#declare(term, unknown) : operator;
    return args.length === 0 ? head : `(${head} ${args.map(format).join(' ')})`;
  }

  #declare(term: Term, unknown: Unknown): string {
    return cached(term.args.length === 0 ? this.constants : this.#functions, unknown, () => {
      const symbol = `u${this.#symbols++}.${unknown.name.replace(/[^\w.]/g, '_')}`;
      this.#declarations.push(
        `(declare-fun ${symbol} (${term.args.map(formatSort).join(' ')}) ${formatSort(term)})`,
      );
      return symbol;
    });
  }
}
