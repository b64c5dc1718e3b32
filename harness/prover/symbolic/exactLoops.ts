/**
 * # Exact formulas for loops over unbounded data
 *
 * The body runs once, for an arbitrary element. That describes the whole loop if the iterations do not depend on each
 * other. So the body may:
 *
 * - send packets, and add to an array or Set that it does not read;
 * - read and change a Map or Set at the key of the element;
 * - raise or lower a number to a maximum or minimum, and set or clear a flag;
 * - or else leave the loop, with effects only in the iteration that leaves it.
 *
 * What other iterations may have changed is replaced by *hidden* unknowns. Nothing that leaves the body may mention them.
 *
 * The elements of several items may be interleaved, as after `flatMap`. The body then runs once for each item, and these
 * runs must commute. What one of them changes is hidden from all, and all must move a number or flag in one direction.
 * A *cell* is a variable or collection from outside the loop. `run` first runs the body to discover the cells that it
 * changes. It then runs it on a *probe* for each, a value with hidden unknowns, from which `#result` derives the final
 * one.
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
  type Term,
  type Unknown,
  variable,
} from '../smt/terms.ts';
import { extremumOf } from './approximation.ts';
import {
  changeCondition,
  context,
  type Effect,
  inRegion,
  reject,
  relaxFailures,
  rollBack,
} from './context.ts';
import { branch, mutate, search, split, unsupported } from './control.ts';
import {
  areInLockstep,
  entriesAt,
  hasKey,
  type Items,
  interleaved,
  isIdentical,
  isSingle,
  type Segment,
  valueAt,
} from './items.ts';
import { type Cell, read, write } from './loopState.ts';
import { addTo, type Exit, foldBy, type Iteration, leaves } from './loopSummary.ts';
import { binary, isTruthy } from './operators.ts';
import {
  alternativesOf,
  Collection,
  type Item,
  instantiate,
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

const rejectDependent = (): never =>
  reject(
    'a loop over unbounded data whose iterations depend on each other',
    'It may add to a collection, change a Map at its own key, or find a maximum. Keep a count or a sum in the state.',
  );

const rejectExit = (): never =>
  reject(
    'leaving this loop over unbounded data',
    'Use `some`, `every` or `find`, and act on the result afterwards.',
  );

/** A cell in one run of the body: its value before the loop, what the body got instead, and what it made of that. */
interface Change {
  readonly before: Value;
  readonly probe: Value;
  readonly after: Value;
}

/** One run of the body, for an arbitrary element of an item. */
interface Run {
  readonly item: Item;
  readonly exits: readonly Exit[];
  readonly changes: ReadonlyMap<Cell, Change>;
  readonly filled: ReadonlyMap<Collection, Items>;
  readonly effects: readonly Effect[];
  /** The conditions under which it changes a cell or sends. */
  readonly effectsWhen: readonly Bool[];
}

/** The input that selects an exit, if the elements of interleaved items would leave a loop in different ways. */
export const FIRST_EXIT = 'firstExit';

const areAlike = (exits: readonly Exit[]): boolean =>
  exits.every(({ kind, value }) => kind === exits[0]?.kind && value === exits[0].value);

/** Any of the possible exits may come first. */
function inAnyOrder(exits: readonly Exit[]): readonly Exit[] {
  if (areAlike(exits)) return [{ ...(exits[0] as Exit), when: leaves(exits) }];
  const first = apply(
    { name: FIRST_EXIT, sort: 'number', read: (inputs) => inputs.get(FIRST_EXIT) },
    context.region.variables,
  );
  const selected = exits.map((exit, index) => ({
    ...exit,
    when: and(exit.when, eq(first, index)),
  }));
  return [...selected, ...exits];
}

/** Whether it makes no difference which element of the item leaves the loop. */
const leavesUniformly = ({ exits, effectsWhen }: Run): boolean =>
  effectsWhen.length === 0
  && areAlike(exits)
  && exits.every(({ value }) => value === null || typeof value !== 'object');

const haveSameTraits = ({ traits: a }: RecordValue, { traits: b }: RecordValue): boolean =>
  a.identity === b.identity && Boolean(a.isOrdered) === Boolean(b.isOrdered);

class ExactLoop {
  readonly #items: Items;
  /** The item of the latest run. */
  #item: Item;
  readonly #iteration: Iteration;
  readonly #path = context.path;
  readonly #cells = new Set<Cell>();
  /** The collections that the body adds to and does not read, with the entries of one iteration. */
  readonly #filled = new Map<Collection, Item[]>();
  /** Counts the additions to `#cells` and `#filled`. */
  #discoveries = 0;
  readonly #hidden = new Set<Unknown>();
  /** For a number or flag, whether the loop raises it. */
  readonly #rises = new Map<Cell, boolean>();
  /** The conditions under which the body changes a cell. */
  #changesWhen: Bool[] = [];

  constructor(segment: Segment, iteration: Iteration) {
    this.#items = segment.map(renamed);
    this.#item = segment[0];
    this.#iteration = iteration;
  }

  /** Called before the body changes a cell. For a new one, `throw this` makes `#runBody` start the body again. */
  willChange(cell: Cell): void {
    this.#changesWhen.push(context.path.since(this.#path));
    if (this.#cells.has(cell)) return;
    if (cell instanceof Collection) this.#filled.delete(cell);
    this.#cells.add(cell);
    throw this;
  }

  /** Called for `set`, `add` and `push`. Returns false if that is an ordinary change. */
  adds(collection: Collection, entries: Items): boolean {
    if (collection.kind === 'map' || this.#cells.has(collection)) return false;
    const filled = this.#filled.get(collection);
    if (filled === undefined) {
      this.#filled.set(collection, []);
      throw this;
    }
    const { variables, guard: isElement, count } = this.#item;
    const reached = context.path.since(this.#path);
    this.#changesWhen.push(reached);
    for (const entry of entries.map(renamed)) {
      const isOneEach = isSingle(entry) && entry.guard === true && reached === isElement;
      filled.push({
        guard: and(reached, entry.guard),
        key: entry.key,
        value: entry.value,
        order: entry.order,
        variables: [...variables, ...entry.variables],
        count: isOneEach && !collection.isKeyed ? count : undefined,
      });
    }
    return true;
  }

  run(): readonly Exit[] {
    const start = context.failures.length;
    const sent = context.effects.length;
    const undo = (): void => {
      context.failures.length = start;
      rollBack(sent);
    };
    let runs: readonly Run[];
    let known: number;
    do {
      undo();
      known = this.#discoveries;
      runs = this.#items.map((item) => this.#runBody(item, (before) => before));
    } while (runs.length > 1 && known < this.#discoveries);
    if (runs.some(({ exits }) => exits.length > 0)) {
      relaxFailures(start, 'mayThrow');
      rollBack(sent);
      return this.#exit(runs);
    }
    if (this.#cells.size > 0) {
      undo();
      runs = this.#items.map((item) => this.#changeCells(item));
    }
    this.#finish(runs);
    return [];
  }

  /** Runs the body with hidden cells, and gives these their values after all elements of the item. */
  #changeCells(item: Item): Run {
    const start = context.failures.length;
    const known = this.#discoveries;
    const run = this.#runBody(item, (before, cell) => this.#probe(before, cell));
    if (run.exits.length > 0) rejectExit();
    // The earlier runs may have read what this one changes.
    if (item !== this.#items[0] && known < this.#discoveries) rejectDependent();
    for (const { condition } of context.failures.slice(start)) this.#requireIndependent(condition);
    const results = Array.from(
      run.changes,
      ([cell, change]) => [cell, this.#result(change, cell)] as const,
    );
    for (const [cell, value] of results) {
      if (cell instanceof Collection) mutate(cell, (value as Collection).items);
      else cell.value = merge(changeCondition(cell.owner, cell), value, cell.value);
    }
    return run;
  }

  /** Runs the body until it changes no further cell. It leaves the cells as they were. */
  #runBody(item: Item, probeOf: (before: Value, cell: Cell) => Value): Run {
    this.#item = item;
    const saved = { ...context };
    const start = context.failures.length;
    const sent = context.effects.length;
    for (;;) {
      const inputs = Array.from(this.#cells, (cell) => {
        const before = read(cell);
        return { cell, before, probe: probeOf(before, cell) };
      });
      const watched = [...this.#filled.keys()].map((each) => ({ each, outer: each.onRead }));
      for (const { cell, probe } of inputs) write(cell, probe);
      for (const { each } of watched) {
        this.#filled.set(each, []);
        each.onRead = () => this.willChange(each);
      }
      this.#changesWhen = [];
      try {
        const exits = inRegion(item.variables, true, () => this.#iteration(item), this);
        const effects = context.effects.slice(sent);
        return {
          item,
          // An exception is a failure already.
          exits: exits.filter(({ value }) => value !== NO_VALUE),
          changes: new Map(
            inputs.map(({ cell, ...rest }) => [cell, { ...rest, after: read(cell) }]),
          ),
          filled: new Map(this.#filled),
          effects,
          effectsWhen: [...this.#changesWhen, ...effects.map(({ path }) => path.since(this.#path))],
        };
      } catch (thrown) {
        if (thrown !== this) throw thrown;
        this.#discoveries++;
        saved.failures.length = start;
        rollBack(sent);
      } finally {
        Object.assign(context, saved);
        for (const { each, outer } of watched) each.onRead = outer;
        for (const { cell, before } of inputs) write(cell, before);
      }
    }
  }

  /** The exits of the whole loop. The iterations before the one that leaves it must have no effect. */
  #exit(runs: readonly Run[]): readonly Exit[] {
    if (runs.every(leavesUniformly)) {
      return inAnyOrder(
        runs.flatMap(({ item, exits }) =>
          exits
            .slice(0, 1)
            .map((exit) => ({ ...exit, when: exists(item.variables, leaves(exits)) })),
        ),
      );
    }
    if (runs.length > 1) return rejectExit();
    const [{ item, exits, effectsWhen }] = runs as [Run];
    const { variables, count } = item;
    const isAtExit = (when: Bool): boolean => exits.some((exit) => exit.when === when);
    if (count === undefined || !effectsWhen.every(isAtExit)) return rejectExit();
    const leaving = { guard: leaves(exits), value: undefined, variables };
    const found = search(0, count, 1, (index) => instantiate(leaving, [index]).guard);
    return this.#iteration(instantiate(item, [found]));
  }

  /** Orders the packets, and fills the collections. */
  #finish(runs: readonly Run[]): void {
    const inOrder = (items: Items): Items => {
      this.#requireIndependent(new Collection('array', items));
      return interleaved(items, areInLockstep(this.#items));
    };
    const packets = runs.flatMap(({ effects }) => effects.map(({ item }) => item as Item));
    for (const [index, { order }] of inOrder(packets).entries())
      Object.assign(packets[index] as Item, { order });
    for (const collection of this.#filled.keys()) {
      const entries = runs.flatMap(({ filled }) => filled.get(collection) ?? []);
      addTo(collection, inOrder(entries).map(renamed));
    }
  }

  #requireOneDirection(cell: Cell, rises: boolean): void {
    if (cached(this.#rises, cell, () => rises) !== rises) rejectDependent();
  }

  #hide(sort: Sort, ...args: readonly Term[]): Term {
    const unknown = { name: 'hidden', sort };
    this.#hidden.add(unknown);
    return apply(unknown, [...context.region.variables, ...args]);
  }

  #isHidden(value: Value, except?: Term): boolean {
    return (
      this.#hidden.size > 0
      && termsOf(value).some((each) => each !== except && this.#hidden.has(each.unknown as Unknown))
    );
  }

  #requireIndependent(value: Value, except?: Term): void {
    if (this.#isHidden(value, except)) rejectDependent();
  }

  /** What the body may know of a value that other iterations change, too. */
  #probe(before: Value, cell?: Cell): Value {
    if (before instanceof RecordValue) return before.map((field) => this.#probe(field));
    if (before instanceof Collection && before.isKeyed) return this.#probeAtKey(before);
    if (cell === undefined) return before;
    const areAll = (holds: (value: Value) => boolean): boolean =>
      alternativesOf(before).every(({ value }) => holds(value));
    if (areAll((value) => isInfinite(value) || isInteger(value))) return this.#hide('number');
    return areAll((value) => kindOf(value as Expression) === 'boolean')
      ? this.#hide('boolean')
      : rejectDependent();
  }

  get #key(): Term {
    const [key, other] = this.#item.variables;
    return key !== undefined && other === undefined && areInLockstep(this.#items)
      ? key
      : rejectDependent();
  }

  #probeAtKey(before: Collection): Collection {
    const key = this.#key;
    const others = (): Item => {
      const other = variable(key.sort);
      const guard = and(this.#hide('boolean', other), not(eq(other, key)));
      const value = before.kind === 'set' ? other : this.#hide('number', other);
      return { variables: [other], key: other, guard, value };
    };
    before.owner = undefined;
    const own = entryOf(before, key);
    // A single item would absorb a new entry, and hide its value.
    return new Collection(before.kind, [others(), own.guard === false ? others() : own]);
  }

  /** The value after the whole loop. */
  #result({ before, probe, after }: Change, cell: Cell): Value {
    if (probe === after) return before;
    if (before instanceof RecordValue && probe instanceof RecordValue) {
      if (!(after instanceof RecordValue) || kindOf(after) !== kindOf(before)) rejectDependent();
      const { fields } = after as RecordValue;
      return before.map((field, name) =>
        this.#result({ before: field, probe: probe.fields[name], after: fields[name] }, cell),
      );
    }
    if (isIdentical(probe, after, haveSameTraits)) return before;
    if (probe instanceof Collection && probe.isKeyed && after instanceof Collection)
      return this.#resultAtKeys(before as Collection, probe, after);
    const isAccumulator = isTerm(probe) && this.#hidden.has(probe.unknown as Unknown);
    if (!isAccumulator || kindOf(after as Term) !== probe.sort) return rejectDependent();
    this.#requireIndependent(after, probe);
    return probe.sort === 'boolean'
      ? this.#flag(before as Bool, probe, after as Bool, cell)
      : this.#extremum(before, probe, after as Int, cell);
  }

  #resultAtKeys(before: Collection, probe: Collection, after: Collection): Value {
    const key = this.#key;
    const other = variable(key.sort);
    const differs = rewriting((term) =>
      term === eq(other, key) || term === eq(key, other) ? false : undefined,
    );
    const atOtherKey = ({ items }: Collection): Value => {
      const entries = items.flatMap((item) => entriesAt(item, other));
      const anonymous = entries.map((entry) => ({ ...entry, key: undefined }));
      return substitute(new Collection('array', anonymous), differs);
    };
    const hasSameKeys = before.items.every((item) =>
      alternativesOf(item.key).every(({ value }) => kindOf(value) === key.sort),
    );
    const hasOnlyThese = after.items.every((item) => kindOf(item.key as Term) === key.sort);
    const isLocal = after.kind === before.kind && isIdentical(atOtherKey(probe), atOtherKey(after));
    if (!hasSameKeys || !hasOnlyThese || !isLocal) rejectDependent();
    const result = new Collection(before.kind, [
      renamed({ ...entryOf(after, key), variables: [key] }),
    ]);
    this.#requireIndependent(result);
    return result;
  }

  #flag(before: Bool, flag: Term, after: Bool, cell: Cell): Value {
    const { variables } = this.#item;
    const from = (value: boolean) =>
      rewriting((term) => (term === flag ? value : undefined))(after);
    this.#requireOneDirection(cell, from(true) === true);
    if (from(true) === true) return or(before, exists(variables, from(false)));
    return from(false) === false ? and(before, forall(variables, from(true))) : rejectDependent();
  }

  #extremum(before: Value, best: Term, after: Int, cell: Cell): Value {
    const { variables } = this.#item;
    const [candidate, ...others] = new Set(branchesOf(after).filter((each) => each !== best));
    if (candidate === undefined || others.length > 0) return rejectDependent();
    this.#requireIndependent(candidate);
    // An infinite maximum never changes.
    const staysAtInfinity = (side: 0 | 1): boolean =>
      rewriting(({ operator, args }) =>
        operator === '<=' && args.includes(best) ? args[side] === best : undefined,
      )(after) === best;
    const isMax = staysAtInfinity(1);
    if (!isMax && !staysAtInfinity(0)) return rejectDependent();
    this.#requireOneDirection(cell, isMax);
    const worse = add(candidate, isMax ? -1 : 1);
    const guard = eq(rewriting((term) => (term === best ? worse : undefined))(after), candidate);
    const differs = not(eq(after, ite(guard, (isMax ? max : min)(best, candidate), best)));
    const any = variable('number');
    unsupported(
      'a loop that computes something other than a maximum or minimum',
      'Write it as `best = Math.max(best, value)`.',
      exists([...variables, any], rewriting((term) => (term === best ? any : undefined))(differs)),
    );
    const operator = isMax ? '>' : '<';
    const found = extremumOf({ guard, value: candidate, variables }, operator);
    const better = (): Value =>
      split(before, (old) => merge(isTruthy(binary(operator, found.value, old)), found.value, old));
    return branch(found.guard, better, () => before);
  }
}

const isInfinite = (value: Value): boolean =>
  typeof value === 'number' && Math.abs(value) === Number.POSITIVE_INFINITY;

const entryOf = ({ kind, items }: Collection, key: Term): Item => ({
  ...itemOf(kind === 'set' ? key : valueAt(items, key, NO_VALUE), hasKey(items, key)),
  key,
});

const branchesOf = (root: Int): readonly Int[] =>
  isTerm(root) && root.operator === 'ite'
    ? root.args.slice(1).flatMap((each) => branchesOf(each as Int))
    : [root];

/** Runs a loop over an unbounded segment. Returns the exits, of which the first that applies is taken. */
export const runExactLoop = (segment: Segment, iteration: Iteration): readonly Exit[] =>
  new ExactLoop(segment, iteration).run();

/** `reduce`, over an unbounded segment. */
export const foldExactly = (
  segment: Segment,
  initial: Value,
  step: (total: Value, item: Item) => Value,
): Value => foldBy((iteration) => runExactLoop(segment, iteration), initial, step);
