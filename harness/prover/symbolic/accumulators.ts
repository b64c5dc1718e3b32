/**
 * # The exact values of the cells that a loop changes
 *
 * An iteration does not know what the others have done to a cell. So the body gets a *probe*, which has *hidden* unknowns
 * for those parts. What the body makes of the probe must fit one of these patterns, and no result may mention them.
 *
 *     body, for an element x       probe                     value after the loop
 *     if (x > 0) found = true;     a hidden boolean          found ∨ ∃ x : x > 0
 *     best = Math.max(best, x);    a hidden number           the maximum of `best` and all x
 *     if (x > 0) count++;          a hidden number           `count` plus the number of such x, with any number of hosts
 *     map.set(x, map.get(x) + 1);  hidden at all keys but x  at each key, the result of its iteration
 *
 * A probe must allow every kind of value that the cell may have. Comparing values of different kinds is simply false, so
 * the result would not mention a hidden unknown.
 */
import { rewriting } from '../smt/rewriting.ts';
import {
  add,
  and,
  apply,
  type Bool,
  cached,
  type Expression,
  eq,
  exists,
  forall,
  type Int,
  isTerm,
  ite,
  max,
  min,
  not,
  or,
  type Sort,
  subterms,
  type Term,
  type Unknown,
  variable,
} from '../smt/terms.ts';
import { extremumOf } from './approximation.ts';
import { context, type Failure, mode, reject } from './context.ts';
import { branch, split, unsupported } from './control.ts';
import {
  areInLockstep,
  entriesAt,
  equalValues,
  hasKey,
  type Items,
  isIdentical,
  valueAt,
} from './items.ts';
import type { Cell } from './loopBody.ts';
import { binary, isTruthy } from './operators.ts';
import { SEALED_NAME } from './sealed.ts';
import { exactLength } from './unboundedHosts.ts';
import {
  alternativesOf,
  Collection,
  entriesOfRecord,
  type Item,
  isInteger,
  itemOf,
  kindOf,
  merge,
  NO_VALUE,
  RecordValue,
  renamed,
  substitute,
  termsOf,
  type Value,
} from './values.ts';

/** A cell in one run of the body: its value before the loop, what the body got instead, and what it made of that. */
export interface Change<Probe = Value, After = Probe> {
  readonly cell: Cell;
  readonly before: Value;
  readonly probe: Probe;
  readonly after: After;
}

type Direction = 'rises' | 'falls' | 'counts';

/** A value of a cell, and what the body makes of it. */
type Step = readonly [from: Value, to: Value];

/** The parts of the probe of a number that is infinite before the loop. */
interface MaybeInfinite {
  readonly infinity: number;
  readonly isStillInfinite: Term;
  readonly number: Term;
}

export class Accumulators {
  readonly #isLockstep: boolean;
  readonly #hidden = new Set<Unknown | undefined>();
  readonly #counters = new Set<Term>();
  readonly #maybeInfinite = new Map<Value, MaybeInfinite>();
  readonly #directions = new Map<Cell, Direction>();

  constructor(items: Items) {
    this.#isLockstep = areInLockstep(items);
  }

  probeOf(value: Value, item: Item): Value {
    const before = emptyAsDictionary(value);
    if (before instanceof RecordValue || isKeyed(before)) return this.#hideOtherKeys(before, item);
    const values = alternativesOf(before).map(({ value }) => value);
    if (values.every(isInteger)) return this.#hide('number');
    if (values.every((value) => kindOf(value) === 'boolean')) return this.#hide('boolean');
    const [infinity, ...others] = values.filter((value) => !isInteger(value));
    if (!isInfinite(infinity) || others.length > 0) return rejectDependent();
    const isStillInfinite = this.#hide('boolean');
    const number = this.#hide('number');
    const probe = merge(isStillInfinite, infinity, number);
    this.#maybeInfinite.set(probe, { infinity, isStillInfinite, number });
    return probe;
  }

  /** The value of a cell, or of one of its fields, after all elements of the item. */
  finalValue({ cell, before: value, probe, after }: Change, item: Item): Value {
    if (probe === after) return value;
    const before = isKeyed(probe) ? emptyAsDictionary(value) : value;
    if (before instanceof RecordValue && probe instanceof RecordValue) {
      if (!(after instanceof RecordValue) || kindOf(after) !== kindOf(before))
        return rejectDependent();
      return before.map((field, name) => {
        const change = {
          cell,
          before: field,
          probe: probe.fields[name],
          after: after.fields[name],
        };
        return this.finalValue(change, item);
      });
    }
    if (isIdentical(probe, after, haveSameTraits)) return before;
    if (isKeyed(probe) && after instanceof Collection)
      return this.#finalEntries(before as Collection, probe, after, this.#keyOf(item));
    const parts = this.#maybeInfinite.get(probe);
    if (parts === undefined) return this.#finalScalar({ cell, before, probe, after }, item);
    const [ifFinite, ifInfinite] = [false, true].map((truth) =>
      substitute(after, replacing(parts.isStillInfinite, truth)),
    );
    const change = { cell, before, probe: parts.number, after: ifFinite };
    return this.#finalScalar(change, item, [parts.infinity, ifInfinite]);
  }

  #finalScalar({ cell, before, probe, after }: Change, item: Item, infinite?: Step): Value {
    const isHidden = isTerm(probe) && this.#hidden.has(probe.unknown);
    if (!isHidden || kindOf(after as Term) !== probe.sort) return rejectDependent();
    // The patterns replace the probe in the formula. That would miss a probe in an axiom, such as that of a maximum.
    const other = variable(probe.sort);
    this.requireIndependent(replacing(probe, other)(after as Term));
    if (mode.hasUnboundedHosts && !infinite && isInteger(after) && isIncremented(probe, after))
      return this.#finalCount({ cell, before, probe, after }, item);
    return probe.sort === 'boolean'
      ? this.#finalFlag({ cell, before, probe, after: after as Bool }, item)
      : this.#finalExtremum({ cell, before, probe, after: after as Int }, item, infinite);
  }

  /** Rejects failures that depend on other iterations. A count lies between its first and its final value, which is checked. */
  independentFailures(failures: readonly Failure[]): readonly Failure[] {
    const isOfCount = ({ kind, isByConstant, condition }: Failure): boolean =>
      kind === 'overflow'
      && isByConstant === true
      && termsOf(condition).some((term) => this.#counters.has(term));
    const others = failures.filter((failure) => !isOfCount(failure));
    for (const { condition } of others) this.requireIndependent(condition);
    return others;
  }

  /** Rejects a value that mentions a hidden unknown. */
  requireIndependent(value: Value): void {
    const isHidden = (term: Term): boolean => this.#hidden.has(term.unknown);
    if (this.#hidden.size > 0 && termsOf(value).some(isHidden)) rejectDependent();
  }

  #hide(sort: Sort, ...args: readonly Term[]): Term {
    const unknown = { name: 'hidden', sort };
    this.#hidden.add(unknown);
    return apply(unknown, [...context.region.variables, ...args]);
  }

  /** In each Map or Set of the value, hides all entries but that of the element. */
  #hideOtherKeys(before: Value, item: Item): Value {
    if (before instanceof RecordValue) return before.map((each) => this.#hideOtherKeys(each, item));
    if (!isKeyed(before)) return before;
    const key = this.#keyOf(item);
    const others = (): Item => {
      const other = variable(key.sort);
      const guard = and(this.#hide('boolean', other), not(eq(other, key)));
      const value =
        before.kind === 'set'
          ? other
          : new RecordValue({ [SEALED_NAME]: this.#hide('string', other) });
      return { variables: [other], key: other, guard, value };
    };
    // The probe is a copy and would miss changes of the original, so that becomes read-only.
    before.owner = undefined;
    // No iteration has its own entry among keys of another kind. Such a collection may be read, but not changed.
    if (!hasOnlyKeysOf(key.sort, before)) return before;
    const own = entryOf(before, key);
    // A single item would absorb a new entry, and hide its value.
    return new Collection(before.kind, [others(), own.guard === false ? others() : own]);
  }

  /** The item's only variable, which is the one key that an iteration may access. */
  #keyOf({ variables: [key, other] }: Item): Term {
    return key !== undefined && other === undefined && this.#isLockstep ? key : rejectDependent();
  }

  #finalEntries(before: Collection, probe: Collection, after: Collection, key: Term): Value {
    const keysFitBefore = hasOnlyKeysOf(key.sort, before);
    const keysFitAfter = after.items.every((item) => kindOf(item.key as Term) === key.sort);
    if (!differOnlyAt(key, probe, after) || !keysFitBefore || !keysFitAfter) rejectDependent();
    const entries = renamed({ ...entryOf(after, key), variables: [key] });
    const result = new Collection(before.kind, [entries]);
    this.requireIndependent(result);
    return result;
  }

  #finalFlag({ cell, before, probe, after }: Change<Term, Bool>, { variables }: Item): Value {
    const from = (start: boolean): Bool => replacing(probe, start)(after);
    const direction = from(true) === true ? 'rises' : 'falls';
    this.#requireOneDirection(cell, direction);
    if (direction === 'rises') return or(before as Bool, exists(variables, from(false)));
    if (from(false) !== false) rejectDependent();
    return and(before as Bool, forall(variables, from(true)));
  }

  /** Guesses that the body is `if (guard) count++`. The solver must confirm the guess. */
  #finalCount({ cell, before, probe, after }: Change<Term, Int>, item: Item): Value {
    this.#requireOneDirection(cell, 'counts');
    this.#counters.add(probe);
    const { variables } = item;
    const guard = and(item.guard, eq(replacing(probe, 0)(after), 1));
    const any = variable('number');
    const isGuessRight = eq(replacing(probe, any)(after), add(any, ite(guard, 1, 0)));
    unsupported(
      'a sum over unbounded data',
      'Only count, by adding 1 or 0, or keep the sum in a field of the state.',
      exists([...variables, any], and(item.guard, not(isGuessRight))),
    );
    const count = exactLength([{ variables, guard, value: undefined }]);
    return binary('+', before, count ?? rejectDependent());
  }

  /** Guesses that the body is `if (guard) best = max(best, candidate)`, or `min`. The solver must confirm the guess. */
  #finalExtremum(
    { cell, before, probe: best, after }: Change<Term, Int>,
    { variables }: Item,
    infinite: Step | undefined,
  ) {
    const [candidate, ...others] = new Set(branchesOf(after).filter((each) => each !== best));
    if (candidate === undefined || others.length > 0) return rejectDependent();
    this.requireIndependent(candidate);
    const direction = directionOf(best, after);
    this.#requireOneDirection(cell, direction);
    const { betterOf, operator, toWorse } = EXTREMA[direction];
    // The guard holds if the candidate would replace a `best` that is worse by 1.
    const guard = eq(replacing(best, add(candidate, toWorse))(after), candidate);
    const better = (value: Value, old: Value): Value =>
      split(old, (each) => merge(isTruthy(binary(operator, value, each)), value, each));
    const isGuessRight = and(
      eq(after, ite(guard, betterOf(best, candidate), best)),
      !infinite
        || equalValues(infinite[1], merge(guard, better(candidate, infinite[0]), infinite[0])),
    );
    const any = variable('number');
    unsupported(
      'a loop that computes something other than a maximum or minimum',
      'Write it as `best = Math.max(best, value)`.',
      exists([...variables, any], replacing(best, any)(not(isGuessRight))),
    );
    const found = extremumOf({ guard, value: candidate, variables }, operator);
    return branch(
      found.guard,
      () => better(found.value, before),
      () => before,
    );
  }

  /** If one item set a flag and another cleared it, the result would depend on their order. */
  #requireOneDirection(cell: Cell, direction: Direction): void {
    if (cached(this.#directions, cell, () => direction) !== direction) rejectDependent();
  }
}

const EXTREMA = {
  rises: { betterOf: max, operator: '>', toWorse: -1 },
  falls: { betterOf: min, operator: '<', toWorse: 1 },
} as const;

/** A maximum stays if it exceeds all else, so that `<=` holds only with `best` on side 1, the right. A minimum: 0. */
function directionOf(best: Term, after: Int): keyof typeof EXTREMA {
  const staysOn = (side: 0 | 1): boolean =>
    rewriting(({ operator, args }) =>
      operator === '<=' && args.includes(best) ? args[side] === best : undefined,
    )(after) === best;
  if (staysOn(1)) return 'rises';
  return staysOn(0) ? 'falls' : rejectDependent();
}

function differOnlyAt(key: Term, a: Collection, b: Collection): boolean {
  const other = variable(key.sort);
  const assumeDistinct = rewriting((term) =>
    term === eq(other, key) || term === eq(key, other) ? false : undefined,
  );
  const atOtherKey = ({ items }: Collection): Value => {
    const entries = items.flatMap((item) => entriesAt(item, other));
    const anonymous = entries.map((entry) => ({ ...entry, key: undefined }));
    return substitute(new Collection('array', anonymous), assumeDistinct);
  };
  return a.kind === b.kind && isIdentical(atOtherKey(a), atOtherKey(b));
}

const isIncremented = (count: Term, after: Int): boolean =>
  branchesOf(after).some(
    (each) => isTerm(each) && each.operator === '+' && subterms(each).includes(count),
  );

/** A loop may add keys to `{}`. */
const emptyAsDictionary = (value: Value): Value =>
  mode.hasUnboundedHosts && value instanceof RecordValue && Object.keys(value.fields).length === 0
    ? new Collection('dictionary', entriesOfRecord(value))
    : value;

const replacing = (old: Term, value: Expression) =>
  rewriting((term) => (term === old ? value : undefined));

const isKeyed = (value: Value): value is Collection & { isKeyed: true } =>
  value instanceof Collection && value.isKeyed;

const haveSameTraits = ({ traits: a }: RecordValue, { traits: b }: RecordValue): boolean =>
  a.identity === b.identity && Boolean(a.isOrdered) === Boolean(b.isOrdered);

const hasOnlyKeysOf = (sort: Sort, { items }: Collection): boolean =>
  items.every(({ key }) => alternativesOf(key).every(({ value }) => kindOf(value) === sort));

const isInfinite = (value: Value): value is number =>
  typeof value === 'number' && Math.abs(value) === Number.POSITIVE_INFINITY;

const entryOf = ({ kind, items }: Collection, key: Term): Item => ({
  ...itemOf(kind === 'set' ? key : valueAt(items, key, NO_VALUE), hasKey(items, key)),
  key,
});

const branchesOf = (root: Int): readonly Int[] =>
  isTerm(root) && root.operator === 'ite'
    ? root.args.slice(1).flatMap((each) => branchesOf(each as Int))
    : [root];

export const rejectDependent = (): never =>
  reject(
    'a loop over unbounded data whose iterations depend on each other',
    'It may add to a collection, change a Map at its own key, or find a maximum. Keep a count or a sum in the state.',
  );
