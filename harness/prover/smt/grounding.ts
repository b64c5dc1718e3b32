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
import type { Session } from './session.ts';
import { and, type Bool, type Expression, subterms, type Term, type Unknown } from './terms.ts';

export interface Limits {
  /** The number of origins that an instance may have. */
  readonly depth: number;
  readonly rounds: number;
  /** No round follows a query with more instances. */
  readonly instances: number;
}

/** `open` means that the model lacks no instance within the depth, or that the rounds are used up. */
export type Status = 'refuted' | 'open' | 'unknown';

/** A round adds only its first formulas, which have the fewest origins. Large queries are slow. */
const MAX_ADDED = 60;

export class Grounding implements Shared {
  readonly grounder: Grounder;
  readonly given = new Set<Expression>();
  named: readonly Expression[] = [];
  /** The explanation of the last model. */
  round: Round | undefined;
  /** False if the limits have ended the last search for instances. */
  isSaturated = false;
  /** The number of queries so far, and of the instances in all of them. */
  readonly cost = { queries: 0, instances: 0 };
  /** After a refutation, the tags of the formulas that it has used. */
  core: ReadonlySet<object> = new Set();
  readonly #session: Session;
  readonly #required = new Set<Bool>();
  readonly #tagged = new Map<object, Bool>();
  readonly #parts = new Set<Bool>();
  readonly #parents = new Map<Position, Position>();
  #model: PartialModel;
  #isSolved = false;

  constructor(grounder: Grounder, session: Session) {
    this.grounder = grounder;
    this.#session = session;
    this.#model = new PartialModel(grounder, new Map());
  }

  /** The assumptions, except those that were retracted. */
  get roots(): readonly Bool[] {
    return [...this.#required, ...this.#tagged.values()];
  }

  /** A formula with a tag can be retracted, and `core` shows whether a refutation needs it. */
  assume(formula: Bool, tag?: object): this {
    const { grounder } = this;
    const root = grounder.erasure.erase(withDefinitions(formula));
    if (root === true || this.#required.has(root)) return this;
    if (tag) this.#tagged.set(tag, root);
    else this.#required.add(root);
    this.#session.assert(grounder.replace(root), tag);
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

  retract(tag: object): void {
    this.#tagged.delete(tag);
  }

  async solve({ depth, rounds, instances }: Limits): Promise<Status> {
    for (let count = 0; ; count++) {
      const { size } = this.#parts;
      const isFalse = this.#required.has(false);
      this.round = new Round(this, this.#model, isFalse ? 0 : depth);
      const isExhausted = count >= rounds || size > instances;
      const fresh = this.round.found.values().filter((each) => !this.#parts.has(each));
      for (const each of fresh.take(isExhausted ? 0 : MAX_ADDED)) this.#add(each);
      this.isSaturated = !isExhausted;
      if (this.#isSolved && this.#parts.size === size) return 'open';
      const status = await this.#query();
      if (status !== 'open') return status;
    }
  }

  /** Why the last model satisfies some of the assumptions. */
  explain(formula: Bool, depth: number): Round {
    const { grounder, given, named } = this;
    const roots = [grounder.erasure.erase(withDefinitions(formula))];
    const domainOf = (position: Position): Position => this.domainOf(position);
    return new Round(
      { grounder, roots, given, named, domainOf },
      this.#model,
      depth,
      Number.POSITIVE_INFINITY,
    );
  }

  domainOf(position: Position): Position {
    const parent = this.#parents.get(position);
    return parent ? this.domainOf(parent) : position;
  }

  async #query(): Promise<Status> {
    const { grounder } = this;
    this.#add(grounder.erasure.axiom);
    this.cost.queries++;
    this.cost.instances += this.#parts.size;
    const answer = await this.#session.check([...this.#tagged.keys()]);
    if (answer.status === 'unknown') return 'unknown';
    if (answer.status === 'unsat') {
      this.core = answer.core;
      this.#isSolved = false;
      return 'refuted';
    }
    this.#model = new PartialModel(grounder, answer.values);
    this.#isSolved = true;
    return 'open';
  }

  #add(formula: Bool): void {
    if (!this.#parts.has(formula)) this.#session.assert(formula);
    this.#parts.add(formula);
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
