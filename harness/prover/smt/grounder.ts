/** # What the instantiations of one proof share: instances, the constants for quantifiers, and how variables are used */
import { COUNT, definitionOf, isCounted, REMAINDER } from './counting.ts';
import { Erasure, offsetIn, solve } from './erasure.ts';
import {
  apply,
  areSame,
  type Bool,
  cached,
  type Expression,
  freeIn,
  type Int,
  instanceOf,
  isTerm,
  subterms,
  type Term,
  type Unknown,
  withArgs,
} from './terms.ts';

/** The set within which others are expected to overlap. */
export interface Universe {
  readonly size: Int;
  /** A variable that is compared with this term ranges over the universe. */
  readonly bound: Expression;
  /** Elements that are keys of every formula. */
  readonly constants: readonly Expression[];
  has(value: Expression): Bool;
}

/** Stands for the arguments of all functions at one index, or for the universe. */
export type Position = object;

/** How a quantifier or a count uses its variable. */
interface Uses {
  readonly positions: readonly Position[];
  readonly offsets: readonly Int[];
  /** The closed terms that it is compared with. */
  readonly equals: readonly Expression[];
  /** False if it is the argument of no function, so that keys may not suffice. */
  readonly isKey: boolean;
}

export const UNIVERSE: Position = {};

export class Grounder {
  readonly erasure = new Erasure();
  readonly universe: Universe;
  readonly #positions = new Map<Unknown, Position[]>();
  readonly #uses = new Map<Term, Uses>();
  readonly #replacements = new Map<Term, Expression>();
  readonly #instances = new Map<Term, Map<Expression, Bool>>();
  readonly #constants = new Map<string, Term>();

  constructor(universe: Universe) {
    this.universe = universe;
  }

  /** One constant for each name. */
  constant(name: string): Term {
    return cached(this.#constants, name, () => apply({ name, sort: 'number' }));
  }

  /** The body of a quantifier, or the formula of a count, for one value. */
  instance(binder: Term, value: Expression): Bool {
    const instances = cached(this.#instances, binder, () => new Map<Expression, Bool>());
    return cached(instances, value, () =>
      binder.unknown === COUNT ? isCounted(binder, value) : instanceOf(binder, value),
    );
  }

  usesOf(binder: Term): Uses {
    return cached(this.#uses, binder, () => {
      const isCount = binder.unknown === COUNT;
      const [variable, body] = isCount ? definitionOf(binder) : (binder.args as [Term, Bool]);
      const positions = new Set<Position>();
      const offsets = new Set<Int>();
      const equals = new Set<Expression>();
      for (const term of subterms(body, ({ free }) => free.includes(variable))) {
        const value = solve(term, variable);
        if (value !== undefined && freeIn(value).length === 0) equals.add(value);
        for (const [index, arg] of term.args.entries()) {
          const offset = offsetIn(arg, variable);
          if (offset === undefined || freeIn(offset).length > 0) continue;
          if (term.operator === '<=' && this.#isBound(term.args[1 - index] as Int))
            positions.add(UNIVERSE);
          if (!isFunction(term)) continue;
          positions.add(this.positionOf(term.unknown, index));
          offsets.add(offset);
        }
      }
      if (isCount || positions.size === 0) positions.add(UNIVERSE);
      return {
        positions: [...positions],
        offsets: offsets.size > 0 ? [...offsets] : [0],
        equals: [...equals],
        isKey: offsets.size > 0,
      };
    });
  }

  #isBound(x: Int): boolean {
    const { bound } = this.universe;
    return x === bound || (isTerm(x) && x.operator === '+' && x.args[0] === bound);
  }

  positionOf(unknown: Unknown, index: number): Position {
    const positions = cached(this.#positions, unknown, () => []);
    positions[index] ??= {};
    return positions[index];
  }

  isBinder({ operator, unknown }: Term): boolean {
    return operator === 'forall' || unknown === COUNT;
  }

  /** Replaces the outermost quantifiers and counts by their constants. */
  replace<T extends Expression>(x: T): T {
    if (!isTerm(x) || x.depth === 0) return x;
    return cached(this.#replacements, x, () => {
      if (x.operator === 'forall') return apply({ name: 'all', sort: 'boolean' });
      if (x.unknown === COUNT) return apply({ name: 'size', sort: 'number' });
      const args = x.args.map((arg) => this.replace(arg));
      return areSame(args, x.args) ? x : withArgs(x, args);
    }) as T;
  }
}

export const isFunction = (term: Term): term is Term & { readonly unknown: Unknown } =>
  term.unknown !== undefined && term.unknown !== COUNT && term.unknown !== REMAINDER;
