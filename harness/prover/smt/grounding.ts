/**
 * # Deciding a formula with quantifiers and counts by queries without them
 *
 * Each closed quantifier and each count becomes a constant. The solver finds a model, a round of `instantiation.ts` adds
 * the instances and axioms that the model lacks, and so on. If a query is unsatisfiable, the formula is too. The queries are
 * decidable, so no trigger or other heuristic of the solver decides whether a proof is found.
 */
import { COUNT } from './counting.ts';
import { type Grounder, isFunction, type Position, UNIVERSE } from './grounder.ts';
import { Round, type Shared } from './instantiation.ts';
import { PartialModel } from './partialModel.ts';
import { withDefinitions } from './quantifiers.ts';
import {
  and,
  type Bool,
  type Constant,
  type Expression,
  eq,
  subterms,
  type Term,
  type Unknown,
} from './terms.ts';

export interface Limits {
  /** The number of origins that an instance may have. */
  readonly depth: number;
  readonly rounds: number;
  /** No round follows a query with more instances. */
  readonly instances: number;
}

/** Decides a formula without quantifiers. A model has the values of its constants. */
export type Decide = (
  formula: Bool,
) => Promise<ReadonlyMap<Unknown, Constant> | 'unsat' | 'unknown'>;

/** `open` means that the model lacks no instance within the depth, or that the rounds are used up. */
export type Status = 'refuted' | 'open' | 'unknown';

/** A round adds only its first formulas, which have the fewest origins. Large queries are slow. */
const MAX_ADDED = 60;

export class Grounding implements Shared {
  readonly grounder: Grounder;
  readonly roots: Bool[] = [];
  readonly given = new Set<Expression>();
  named: readonly Expression[] = [];
  /** The explanation of the last model. */
  round: Round | undefined;
  /** The number of queries so far, and of the instances in all of them. */
  readonly cost = { queries: 0, instances: 0 };
  readonly #decide: Decide;
  readonly #parts = new Set<Bool>();
  readonly #parents = new Map<Position, Position>();
  #model: PartialModel;
  #isSolved = false;

  constructor(grounder: Grounder, decide: Decide) {
    this.grounder = grounder;
    this.#decide = decide;
    this.#model = new PartialModel(grounder, new Map(), []);
  }

  assume(formula: Bool): this {
    const { grounder } = this;
    const root = grounder.erasure.erase(withDefinitions(formula));
    if (root === true || this.roots.includes(root)) return this;
    this.roots.push(root);
    this.#parts.add(grounder.replace(root));
    this.#isSolved = false;
    this.#connect(root);
    const closed = subterms(root).filter(({ free }) => free.length === 0);
    const keysOf = ({ args }: Term) => args.filter((arg) => typeof arg === 'number');
    for (const each of [...closed, ...closed.filter(isFunction).flatMap(keysOf)])
      this.given.add(each);
    // The axioms of all sets must name the same values, so these are fixed when the first is added.
    if (this.round === undefined) this.named = this.#findNamed();
    return this;
  }

  async solve({ depth, rounds, instances }: Limits): Promise<Status> {
    for (let count = 0; ; count++) {
      const { size } = this.#parts;
      const isFalse = this.#parts.has(false);
      this.round = new Round(this, this.#model, isFalse ? 0 : depth);
      const isExhausted = count >= rounds || size > instances;
      const fresh = this.round.found.values().filter((each) => !this.#parts.has(each));
      for (const each of fresh.take(isExhausted ? 0 : MAX_ADDED)) this.#parts.add(each);
      if (this.#isSolved && this.#parts.size === size) return 'open';
      const status = await this.#query();
      if (status !== 'open') return status;
    }
  }

  domainOf(position: Position): Position {
    const parent = this.#parents.get(position);
    return parent ? this.domainOf(parent) : position;
  }

  async #query(): Promise<Status> {
    const { grounder } = this;
    const formula = and(...this.#parts, grounder.erasure.axiom);
    const applications = subterms(formula).filter(
      ({ unknown, args }) => unknown && args.length > 0,
    );
    this.cost.queries++;
    this.cost.instances += this.#parts.size;
    const answer = await this.#decide(
      and(formula, ...applications.map((term) => eq(grounder.probeOf(term), term))),
    );
    if (typeof answer === 'string') return answer === 'unsat' ? 'refuted' : answer;
    this.#model = new PartialModel(grounder, answer, applications);
    this.#isSolved = true;
    return 'open';
  }

  /** Joins the positions at which one variable occurs. */
  #connect(formula: Bool): void {
    const terms = subterms(formula, ({ depth }) => depth > 0);
    const counts = terms.filter(({ unknown }) => unknown === COUNT);
    const binders = new Set(counts.map(({ args }) => args[0]));
    const quantifiers = terms.filter((each) => each.operator === 'forall' && !binders.has(each));
    for (const binder of [...counts, ...quantifiers]) {
      const [first, ...others] = this.grounder
        .usesOf(binder)
        .positions.map((each) => this.domainOf(each));
      for (const other of others) if (other !== first) this.#parents.set(other, first as Position);
    }
  }

  /** The given keys of the universe, and the values with which its variables are compared. */
  #findNamed(): readonly Expression[] {
    const { grounder } = this;
    const terms = subterms(and(...this.roots));
    const isInUniverse = (unknown: Unknown, index: number): boolean =>
      this.domainOf(grounder.positionOf(unknown, index)) === this.domainOf(UNIVERSE);
    const keys = terms
      .filter(isFunction)
      .flatMap(({ unknown, args }) =>
        args.filter((arg, index) => this.given.has(arg) && isInUniverse(unknown, index)),
      );
    const compared = terms
      .filter((term) => grounder.isBinder(term))
      .map((term) => grounder.usesOf(term))
      .flatMap(({ positions, equals }) => (positions.includes(UNIVERSE) ? equals : []));
    return [...new Set([...grounder.universe.constants, ...keys, ...compared])];
  }
}
