/** # A growing conjunction of formulas without quantifiers and strings. The solver gets each term once. */
import { formatLiteral, formatSort, symbolOf } from './script.ts';
import type { Query, Solver } from './solver.ts';
import {
  type Bool,
  type Constant,
  cached,
  type Expression,
  isTerm,
  type Term,
  type Unknown,
} from './terms.ts';

type Outcome =
  /** `values` has the constants and the applications of functions, each after its arguments. */
  | { readonly status: 'sat'; readonly values: ReadonlyMap<Term, Constant> }
  /** `core` has the tags of the formulas that the refutation has used. */
  | { readonly status: 'unsat'; readonly core: ReadonlySet<object> }
  | { readonly status: 'unknown' };

type Purpose = Pick<Query, 'label' | 'purpose' | 'effort'>;

export class Session {
  readonly #solver: Solver;
  readonly #purpose: Purpose;
  readonly #names = new Map<Term, string>();
  readonly #symbols = new Map<Unknown, string>();
  readonly #applications: Term[] = [];
  /** For each tag, the constant that switches its formulas on. */
  readonly #switches = new Map<object, string>();
  #script = '';
  /** The commands since the last check. */
  #added = '';
  #isFalse = false;

  constructor(solver: Solver, purpose: Purpose) {
    this.#solver = solver;
    this.#purpose = purpose;
  }

  /** A formula with a tag counts only in the checks that list it. */
  assert(formula: Bool, tag?: object): void {
    const text = this.#format(formula);
    const command = `(assert ${tag ? `(=> ${this.#switchOf(tag)} ${text})` : text})\n`;
    this.#added += command;
    this.#isFalse ||= formula === false && tag === undefined;
  }

  async check(tags: readonly object[]): Promise<Outcome> {
    if (this.#isFalse) return { status: 'unsat', core: new Set() };
    const assumptions = tags.map((tag) => this.#switchOf(tag));
    const symbols = this.#applications.map((term) => this.#format(term));
    const increment = { session: this, added: this.#added };
    this.#script += this.#added;
    this.#added = '';
    const query = { ...this.#purpose, script: this.#script, symbols, assumptions, increment };
    const answer = await this.#solver.check(query);
    if (answer.status === 'unknown') return answer;
    if (answer.status === 'unsat') {
      const { core = assumptions } = answer;
      return {
        status: 'unsat',
        core: new Set(tags.filter((tag) => core.includes(this.#switchOf(tag)))),
      };
    }
    const values = new Map<Term, Constant>();
    for (const [index, term] of this.#applications.entries()) {
      const value = answer.values[index] as number | boolean;
      values.set(term, term.sort === 'bigint' ? BigInt(value) : value);
    }
    return { status: 'sat', values };
  }

  #switchOf(tag: object): string {
    return cached(this.#switches, tag, () => {
      const name = `switch${this.#switches.size}`;
      this.#added += `(declare-fun ${name} () Bool)\n`;
      return name;
    });
  }

  #format(x: Expression): string {
    if (isTerm(x)) return this.#names.get(x) ?? this.#define(x);
    if (typeof x === 'string') throw new Error('a string was not erased');
    return formatLiteral(x);
  }

  #define(term: Term): string {
    const { operator, unknown } = term;
    if (operator === 'variable' || operator === 'forall')
      throw new Error('a quantifier was not replaced');
    const args = term.args.map((arg) => this.#format(arg));
    if (operator === 'not') return `(not ${args[0]})`;
    const head = unknown ? this.#declare(term, unknown) : operator;
    const name = args.length === 0 ? head : `t${this.#names.size}`;
    if (args.length > 0)
      this.#added += `(define-fun ${name} () ${formatSort(term)} (${head} ${args.join(' ')}))\n`;
    this.#names.set(term, name);
    if (unknown) this.#applications.push(term);
    if (unknown?.isNatural) this.#added += `(assert (<= 0 ${name}))\n`;
    return name;
  }

  #declare(term: Term, unknown: Unknown): string {
    return cached(this.#symbols, unknown, () => {
      const symbol = symbolOf(this.#symbols.size, unknown);
      const sorts = term.args.map(formatSort).join(' ');
      this.#added += `(declare-fun ${symbol} (${sorts}) ${formatSort(term)})\n`;
      return symbol;
    });
  }
}
