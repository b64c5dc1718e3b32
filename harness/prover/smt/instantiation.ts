/**
 * # The instances that one model lacks
 *
 * A *round* explains why a model satisfies the formulas. It follows one true disjunct of each disjunction, so it reaches only
 * the quantifiers, counts and keys on which the model relies. It returns their instances and axioms that are not true in it.
 *
 * - A *key* is a closed argument of an unknown function. The arguments that one variable connects form a *domain*, such as
 *   the hosts or the packets of one type. A true quantifier is instantiated once for each value of the keys in its domain.
 * - A false quantifier gets a witness.
 * - Instances and witnesses bring new keys. The *origins* of a key or an instance are the new keys from which it was derived,
 *   and their number is bounded. So a derivation can be long or wide, but not both, and instantiation ends.
 *
 * Whatever a round selects, each formula that it returns is true if the constants mean their quantifiers and counts.
 */
import {
  COUNT,
  type CountedSet,
  differenceAxiom,
  EMPTY_SET,
  intersectionAxiom,
  periodAxiom,
  REMAINDER,
  remainderAxiom,
  sizeAxiom,
} from './counting.ts';
import { withoutOffset } from './erasure.ts';
import { type Grounder, isFunction, type Position, UNIVERSE } from './grounder.ts';
import type { PartialModel } from './partialModel.ts';
import {
  add,
  type Bool,
  cached,
  depthOf,
  type Expression,
  type Int,
  isTerm,
  lt,
  not,
  or,
  type Term,
  type Unknown,
} from './terms.ts';

export type Origins = readonly Expression[];

const joined = (a: Origins, b: Origins): Origins =>
  a.length === 0 ? b : [...a, ...b.filter((each) => !a.includes(each))];

export interface Key {
  readonly term: Expression;
  readonly origins: Origins;
}

interface Domain {
  /** By their values. */
  readonly keys: Map<Expression, Key>;
  readonly quantifiers: Quantifier[];
}

interface Quantifier {
  readonly term: Term;
  readonly origins: Origins;
  /** The instances from which it follows, if the query lacks them. They are added with its first own instance. */
  readonly deferred: readonly Bool[];
}

interface KnownSet extends CountedSet {
  readonly id: number;
  readonly origins: Origins;
  readonly size: Int;
}

/** What the rounds of one query share. */
export interface Shared {
  readonly grounder: Grounder;
  readonly roots: readonly Bool[];
  /** The terms of the roots. As keys they have no origins. */
  readonly given: ReadonlySet<Expression>;
  /** The values that the axioms of all sets treat one by one. */
  readonly named: readonly Expression[];
  domainOf(position: Position): Position;
}

/** A round goes on to more origins only while it has found fewer formulas. */
const ENOUGH = 30;

/** A witness that proofs seldom need counts as this many origins, so little is derived from it. */
const RARE_WITNESS = 3;

export class Round {
  readonly found = new Set<Bool>();
  readonly sets: KnownSet[] = [];
  readonly model: PartialModel;
  readonly #shared: Shared;
  readonly #grounder: Grounder;
  readonly #domains = new Map<Position, Domain>();
  readonly #origins = new Map<Expression, Origins>();
  /** The terms that must be false, those that must be true, and numbers. */
  readonly #visited = [new Set<Term>(), new Set<Term>(), new Set<Term>()] as const;
  readonly #reads = new Map<Unknown, Set<Expression | undefined>>();
  readonly #remainders: Term[] = [];
  /** By the number of origins. */
  readonly #work: (() => void)[][];
  readonly #universe: KnownSet;
  /** The deferred instances within which the visit is. */
  #deferred: readonly Bool[] = [];

  constructor(shared: Shared, model: PartialModel, depth: number, enough = ENOUGH) {
    const { grounder, roots } = shared;
    const { size, has, constants } = grounder.universe;
    this.model = model;
    this.#shared = shared;
    this.#grounder = grounder;
    this.#work = Array.from({ length: depth + 1 }, () => []);
    this.#universe = { id: -1, origins: [], size, has, rest: grounder.constant('rest') };
    for (const each of constants) this.#addKey(UNIVERSE, each, []);
    for (const root of roots) this.#visit(root, true, []);
    this.#schedule([0], () => this.keysAt(UNIVERSE).size > 0 || this.#addKey(UNIVERSE, 0, [0]));
    for (const [level] of this.#work.entries()) {
      if (this.found.size >= enough) break;
      for (let tasks = this.#take(level); tasks.length > 0; tasks = this.#take(level))
        for (const task of tasks) task();
    }
  }

  /** The keys of a domain on which the model relies, by their values. */
  keysAt(position: Position): ReadonlyMap<Expression, Key> {
    return this.#domainOf(position).keys;
  }

  /** Whether the model relies on a function at this first argument. */
  reads(unknown: Unknown, key: Expression): boolean {
    return this.#reads.get(unknown)?.has(key) === true;
  }

  /** The values of the keys of all domains. */
  get values(): readonly number[] {
    return [...this.#domains.values()].flatMap(({ keys }) =>
      [...keys.keys()].filter((each) => typeof each === 'number'),
    );
  }

  #take(level: number): readonly (() => void)[] {
    return this.#work.find((tasks, index) => index <= level && tasks.length > 0)?.splice(0) ?? [];
  }

  #schedule({ length }: Origins, task: () => void): void {
    this.#work[length]?.push(task);
  }

  #domainOf(position: Position): Domain {
    return cached(this.#domains, this.#shared.domainOf(position), () => ({
      keys: new Map(),
      quantifiers: [],
    }));
  }

  /** The formula holds if the condition does. That is new unless the model satisfies the formula. */
  #require(
    formula: Bool,
    origins: Origins,
    condition: Bool = true,
    deferred: readonly Bool[] = [],
  ): void {
    const outer = this.#deferred;
    const isTrue = this.model.evaluate(formula) === true;
    const instances = isTrue ? [] : [...deferred, or(not(condition), formula)];
    const isDeferred = isTrue || this.#mayHave(formula, true);
    if (!isDeferred) for (const each of instances) this.found.add(this.#grounder.replace(each));
    this.#deferred = isDeferred ? instances : [];
    this.#visit(formula, true, origins);
    this.#deferred = outer;
  }

  /** Whether a formula has the wanted value, if the quantifiers are true that the query lacks. */
  #mayHave(x: Expression, wanted: boolean): boolean {
    const value = this.model.evaluate(x);
    if (value !== undefined || !isTerm(x) || x.depth === 0) return value === wanted;
    const { operator, args } = x;
    if (operator === 'not') return this.#mayHave(args[0] as Bool, !wanted);
    if (operator !== 'and' && operator !== 'or') return operator === 'forall' && wanted;
    const mayHave = (arg: Expression): boolean => this.#mayHave(arg, wanted);
    return wanted === (operator === 'and') ? args.every(mayHave) : args.some(mayHave);
  }

  /** Follows the reasons why a formula has the wanted value, or may get it. */
  #visit(x: Expression, wanted: boolean, origins: Origins): void {
    if (!isTerm(x)) return;
    const visited = this.#visited[x.sort === 'boolean' ? (wanted ? 1 : 0) : 2];
    if (visited.has(x)) return;
    visited.add(x);
    const { operator, args } = x;
    if (operator === 'not') this.#visit(args[0] as Bool, !wanted, origins);
    else if (operator === 'and' || operator === 'or')
      for (const arg of wanted === (operator === 'and') ? args : this.#reasons(args, wanted))
        this.#visit(arg, wanted, origins);
    else if (operator === 'ite') this.#visitChoice(x, wanted, origins);
    else if (operator === 'forall') {
      if (wanted) this.#addQuantifier(x, origins);
      else this.#addWitness(x, origins);
    } else if (x.unknown === COUNT) this.#addCount(x, origins);
    else this.#visitOperands(x, origins);
  }

  /** One operand that has the wanted value, with few quantifiers. If there is none, all that may get it. */
  #reasons(args: readonly Expression[], wanted: boolean): readonly Expression[] {
    const reasons = args.filter((arg) => this.model.evaluate(arg) === wanted);
    if (reasons.length === 0) {
      const open = args.filter((arg) => this.model.evaluate(arg) === undefined);
      const hopeful = open.find((arg) => this.#mayHave(arg, wanted));
      return hopeful === undefined ? open : [hopeful];
    }
    return [reasons.reduce((best, each) => (depthOf(each) < depthOf(best) ? each : best))];
  }

  #visitChoice({ args }: Term, wanted: boolean, origins: Origins): void {
    const [condition, a, b] = args as [Bool, Expression, Expression];
    const value = this.model.evaluate(condition);
    for (const truth of [true, false]) {
      if (value === !truth) continue;
      this.#visit(condition, truth, origins);
      this.#visit(truth ? a : b, wanted, origins);
    }
  }

  #visitOperands(term: Term, origins: Origins): void {
    for (const [index, arg] of term.args.entries()) {
      const value = this.model.evaluate(arg);
      for (const truth of [true, false]) if (value !== !truth) this.#visit(arg, truth, origins);
      if (isFunction(term))
        this.#addKey(
          this.#grounder.positionOf(term.unknown, index),
          arg,
          this.#originsOf(arg, origins),
        );
    }
    const [first] = term.args;
    if (isFunction(term) && first !== undefined)
      cached(this.#reads, term.unknown, () => new Set()).add(this.model.evaluate(first));
    if (term.unknown !== REMAINDER) return;
    this.#require(remainderAxiom(term), origins);
    for (const other of this.#remainders) this.#require(periodAxiom(term, other), origins);
    this.#remainders.push(term);
  }

  #originsOf(key: Expression, around: Origins): Origins {
    return cached(this.#origins, key, () => {
      if (this.#shared.given.has(key)) return [];
      return isTerm(key) && key.unknown?.isDetermined ? around : joined(around, [key]);
    });
  }

  /** A derived key is used once the solver has given it a value. */
  #addKey(position: Position, term: Expression, origins: Origins): void {
    const value = this.model.evaluate(term) ?? (origins.length === 0 ? term : undefined);
    const { keys, quantifiers } = this.#domainOf(position);
    if (
      value === undefined
      || origins.length >= (keys.get(value)?.origins.length ?? Number.POSITIVE_INFINITY)
    )
      return;
    const key = { term, origins };
    keys.set(value, key);
    for (const each of quantifiers) this.#instantiate(each, key);
  }

  #addQuantifier(term: Term, origins: Origins): void {
    const { positions, equals, isKey } = this.#grounder.usesOf(term);
    const { keys, quantifiers } = this.#domainOf(positions[0] as Position);
    const quantifier = { term, origins, deferred: this.#deferred };
    quantifiers.push(quantifier);
    for (const key of keys.values()) this.#instantiate(quantifier, key);
    // Without keys, the ends of the list are the likely instances. The second host shows that there are others.
    const ends = [0, 1, add(this.#grounder.universe.bound as Int, -1)];
    for (const each of isKey ? equals : [...equals, ...ends])
      this.#instantiate(quantifier, { term: each, origins: this.#origins.get(each) ?? [] }, [0]);
  }

  #instantiate(
    { term, origins: around, deferred }: Quantifier,
    key: Key,
    offsets = this.#grounder.usesOf(term).offsets,
  ): void {
    const origins = joined(around, key.origins);
    this.#schedule(origins, () => {
      for (const offset of offsets)
        this.#require(
          this.#grounder.instance(term, withoutOffset(key.term, offset)),
          origins,
          term,
          deferred,
        );
    });
  }

  #addWitness(term: Term, around: Origins): void {
    const grounder = this.#grounder;
    const witness = grounder.constant(`witness${term.id}`);
    const { positions, offsets } = grounder.usesOf(term);
    const origins = this.#shared.given.has(term) ? [] : [...around, witness];
    const refutes = (value: Term): Bool =>
      not(grounder.instance(term, withoutOffset(value, offsets[0] as Int)));
    this.#witness(positions[0] as Position, { term: witness, origins }, refutes, not(term));
  }

  #addCount(term: Term, origins: Origins): void {
    const grounder = this.#grounder;
    // Shifting all elements changes no size. It turns the indices of a slice into those of the whole list.
    const [offset = 0] = grounder.usesOf(term).offsets;
    const set: KnownSet = {
      id: term.id,
      origins,
      size: grounder.replace(term),
      rest: grounder.constant(`rest${term.id}`),
      has: (value) => grounder.instance(term, withoutOffset(value, offset)),
    };
    this.#schedule(origins, () => this.#addSet(set));
  }

  #addSet(set: KnownSet): void {
    const universe = this.#universe;
    const { named } = this.#shared;
    this.#require(sizeAxiom(universe, universe.size, named), []);
    this.#require(sizeAxiom(set, set.size, named), set.origins);
    this.#compare(set, { ...EMPTY_SET, id: -2, origins: [], size: 0 });
    for (const other of [universe, ...this.sets]) {
      if (set.origins.length === 0 || other.origins.length === 0) {
        this.#compare(set, other);
        this.#compare(other, set);
      }
      if (other === universe) continue;
      const [a, b] = set.id < other.id ? [set, other] : [other, set];
      const isNeeded = lt(universe.rest, add(a.rest, b.rest));
      this.#addElement('common', [a, b], isNeeded, (witness) =>
        intersectionAxiom([a, b, universe], witness, named),
      );
    }
    this.sets.push(set);
  }

  #compare(a: KnownSet, b: KnownSet): void {
    const { named } = this.#shared;
    this.#addElement('extra', [a, b], lt(b.rest, a.rest), (witness) =>
      differenceAxiom([a, b], witness, named),
    );
  }

  /** Adds a witness of an axiom about two sets, if the model satisfies its premise. */
  #addElement(
    name: 'common' | 'extra',
    [a, b]: readonly [KnownSet, KnownSet],
    premise: Bool,
    axiomOf: (witness: Term) => Bool,
  ): void {
    if (this.model.evaluate(premise) !== true) return;
    const witness = this.#grounder.constant(`${name}${a.id}.${b.id}`);
    // Usually a proof intersects a set of its goal or step with another, or shows that one such set is within a second.
    const areGiven = [a, b].map(({ id, origins }) => id >= 0 && origins.length === 0);
    const areNear = a.origins.length <= 1 && b.origins.length <= 1;
    const isUsual =
      name === 'common' ? areGiven.includes(true) || areNear : !areGiven.includes(false);
    const weights = Array.from(
      { length: isUsual ? 0 : RARE_WITNESS - 1 },
      (_, index) => `${witness.id}.${index}`,
    );
    const origins = [...joined(a.origins, b.origins), witness, ...weights];
    this.#witness(UNIVERSE, { term: witness, origins }, axiomOf, true);
  }

  /** Satisfies a formula about some value. A known key does as well as the new one, if the model has one that fits. */
  #witness(position: Position, key: Key, formulaOf: (value: Term) => Bool, condition: Bool): void {
    const { term, origins } = key;
    this.#schedule(origins, () => {
      const fits = (each: Key): boolean =>
        this.model.evaluate(formulaOf(each.term as Term)) === true;
      const known =
        this.model.evaluate(condition) === true && this.keysAt(position).values().find(fits);
      if (known) return this.#visit(formulaOf(known.term as Term), true, origins);
      this.#origins.set(term, origins);
      this.#addKey(position, term, origins);
      this.#require(formulaOf(term as Term), origins, condition);
    });
  }
}
