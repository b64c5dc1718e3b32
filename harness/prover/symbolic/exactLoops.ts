/**
 * # Exact formulas for loops over unbounded data
 *
 * The body runs once, for an arbitrary element. That describes the whole loop if the iterations do not depend on each
 * other. Two kinds of loops qualify:
 *
 * - A loop that visits all elements may send packets, add to *outputs* (arrays or Sets that it does not read), and change
 *   *cells* (other variables or collections from outside) in the ways that `accumulators.ts` lists.
 * - A loop with an exit may have effects only in the iteration that leaves it, as in `if (x > 0) { found = x; break; }`.
 *
 * An `Item` stands for many elements. Those of several items may be interleaved: `xs.flatMap((x) => [x, -x])` has two
 * items. The body then runs once for each item, and these runs must commute.
 */

import { codeOf, stringAt } from '../smt/erasure.ts';
import { rewriting } from '../smt/rewriting.ts';
import { and, apply, type Bool, eq, exists, type Term, variable } from '../smt/terms.ts';
import { Accumulators, type Change, rejectDependent } from './accumulators.ts';
import { keepBest } from './bestElement.ts';
import {
  attempt,
  checkpoint,
  context,
  inRegion,
  mode,
  reject,
  relaxFailures,
  rollBack,
  Unsupported,
} from './context.ts';
import { search } from './control.ts';
import { areInLockstep, type Items, interleaved, isSingle, type Segment } from './items.ts';
import {
  addTo,
  assign,
  type Cell,
  type Exit,
  foldBy,
  type Iteration,
  leaves,
  Outputs,
  read,
  write,
} from './loopBody.ts';
import { firstOf } from './positions.ts';
import {
  Collection,
  type Item,
  instantiate,
  NO_VALUE,
  renamed,
  sortKeyOf,
  substitute,
  termsOf,
  uncountable,
  type Value,
} from './values.ts';

/** Runs a loop over an unbounded segment. Returns the exits, of which the first that applies is taken. */
export function runExactLoop(segment: Segment, iteration: Iteration): readonly Exit[] {
  const exits = tryExactLoop(segment, iteration);
  if (!(exits instanceof Unsupported)) return exits;
  const [item, other] = segment;
  if (!mode.hasUnboundedHosts || other || exits.isAfterChange) throw exits;
  // The body may change a Map at the name of a host.
  const byName = withNameAsVariable(item);
  const again = byName && tryExactLoop([byName], iteration);
  if (again && !(again instanceof Unsupported)) return again;
  if (again?.isAfterChange) throw again;
  keepBest(item, iteration, exits);
  return [];
}

function tryExactLoop(segment: Segment, iteration: Iteration): readonly Exit[] | Unsupported {
  const loop = new ExactLoop(segment, iteration);
  const exits = attempt(() => loop.run());
  if (exits instanceof Unsupported) exits.isAfterChange ||= loop.hasTakenEffect;
  return exits;
}

/** The same elements, if the variable is the id of a host whose name they contain. */
function withNameAsVariable(item: Item): Item | undefined {
  const [id, other] = item.variables as [Term, Term?];
  if (other || id.sort !== 'number' || !termsOf(item.value).includes(stringAt(id)))
    return undefined;
  const name = variable('string');
  const element = instantiate({ ...item, sortKey: sortKeyOf(item) }, [codeOf(name)]);
  const simplify = rewriting((term) => (term === stringAt(codeOf(name)) ? name : undefined));
  if (uncountable.has(id)) uncountable.add(name);
  return {
    variables: [name],
    guard: simplify(element.guard),
    key: substitute(element.key, simplify),
    value: substitute(element.value, simplify),
    sortKey: element.sortKey,
  };
}

/** `reduce`, over an unbounded segment. */
export const foldExactly = (
  segment: Segment,
  initial: Value,
  step: (total: Value, item: Item) => Value,
): Value => foldBy((iteration) => runExactLoop(segment, iteration), initial, step);

/** One run of the body, for an arbitrary element of an item. */
interface Run {
  readonly item: Item;
  readonly exits: readonly Exit[];
  readonly changes: readonly Change[];
  readonly outputs: ReadonlyMap<Collection, Items>;
  readonly packets: Items;
  /** The conditions under which it changes a cell, adds to an output, or sends. */
  readonly effectsWhen: readonly Bool[];
}

class ExactLoop {
  /** True once it may have changed a cell or an output for good. `attempt` does not undo that. */
  hasTakenEffect = false;
  readonly #items: Items;
  readonly #iteration: Iteration;
  readonly #accumulators: Accumulators;
  readonly #path = context.path;
  readonly #cells = new Set<Cell>();
  readonly #outputs = new Outputs();
  /** Counts the additions to `#cells` and `#outputs`. */
  #discoveries = 0;
  /** The run in progress. */
  #current: { readonly item: Item; readonly changesWhen: Bool[] };

  constructor(segment: Segment, iteration: Iteration) {
    this.#items = segment.map(renamed);
    this.#iteration = iteration;
    this.#accumulators = new Accumulators(this.#items);
    this.#current = { item: segment[0], changesWhen: [] };
  }

  run(): readonly Exit[] {
    const start = context.failures.length;
    const sent = context.effects.length;
    const undo = checkpoint();
    let runs = this.#discover(undo);
    if (runs.some(({ exits }) => exits.length > 0)) {
      relaxFailures(start, 'mayThrow');
      rollBack(sent);
      return runs.every(leavesUniformly) ? exitsOfAnyElement(runs) : this.#runFirstToLeave(runs);
    }
    if (this.#cells.size > 0) {
      undo();
      runs = this.#items.map((item) => this.#accumulate(item));
    }
    this.#emit(runs);
    return [];
  }

  /** Finds the cells and outputs. One item may read what a later one adds to, so a discovery repeats all runs. */
  #discover(undo: () => void): readonly Run[] {
    const known = this.#discoveries;
    const runs = this.#items.map((item) => this.#runBody(item, (before) => before));
    if (runs.length === 1 || known === this.#discoveries) return runs;
    undo();
    return this.#discover(undo);
  }

  /** Runs the body for the first element that leaves the loop. The iterations before it must have no effect. */
  #runFirstToLeave(runs: readonly Run[]): readonly Exit[] {
    if (runs.length > 1) return rejectExit();
    const [{ item, exits, effectsWhen }] = runs as [Run];
    const { variables, count } = item;
    const isAtExit = (when: Bool): boolean => exits.some((exit) => exit.when === when);
    if (!effectsWhen.every(isAtExit)) return rejectExit();
    if (count === undefined) {
      if (!mode.hasUnboundedHosts) return rejectExit();
      this.hasTakenEffect = true;
      return this.#iteration(firstOf({ ...item, guard: and(item.guard, leaves(exits)) }));
    }
    const leaving = { guard: leaves(exits), value: undefined, variables };
    const found = search(0, count, 1, (index) => instantiate(leaving, [index]).guard);
    this.hasTakenEffect = true;
    return this.#iteration(instantiate(item, [found]));
  }

  /** Runs the body on probes, and gives the cells their values after all elements of the item. */
  #accumulate(item: Item): Run {
    const start = context.failures.length;
    const known = this.#discoveries;
    const run = this.#runBody(item, (before) => this.#accumulators.probeOf(before, item));
    if (run.exits.length > 0) rejectExit();
    // The earlier runs may have read what this one changes.
    if (item !== this.#items[0] && known < this.#discoveries) rejectDependent();
    const failures = context.failures.splice(start);
    const values = run.changes.map((change) => this.#accumulators.finalValue(change, item));
    context.failures.splice(start, 0, ...this.#accumulators.independentFailures(failures));
    this.hasTakenEffect = true;
    for (const [index, { cell }] of run.changes.entries()) assign(cell, values[index]);
    return run;
  }

  /** Orders the packets, and fills the outputs. */
  #emit(runs: readonly Run[]): void {
    const inOrder = (items: Items): Items => {
      this.#accumulators.requireIndependent(new Collection('array', items));
      return interleaved(items, areInLockstep(this.#items));
    };
    this.hasTakenEffect = true;
    const packets = runs.flatMap((run) => run.packets);
    for (const [index, { order }] of inOrder(packets).entries())
      Object.assign(packets[index] as Item, { order });
    for (const collection of this.#outputs.keys()) {
      const entries = runs.flatMap(({ outputs }) => outputs.get(collection) ?? []);
      addTo(collection, inOrder(entries).map(renamed));
    }
  }

  /** `willChange` and `adds` throw this loop when they discover a cell or an output. The body then starts again. */
  #runBody(item: Item, probeOf: (before: Value) => Value): Run {
    const undo = checkpoint();
    try {
      return this.#tryBody(item, probeOf);
    } catch (thrown) {
      if (thrown !== this) throw thrown;
      this.#discoveries++;
      undo();
      return this.#runBody(item, probeOf);
    }
  }

  /** Runs the body with a probe in each cell, and then restores the cells. */
  #tryBody(item: Item, probeOf: (before: Value) => Value): Run {
    const saved = { ...context };
    const sent = context.effects.length;
    const inputs = Array.from(this.#cells, (cell) => {
      const before = read(cell);
      return { cell, before, probe: probeOf(before) };
    });
    for (const { cell, probe } of inputs) write(cell, probe);
    this.#current = { item, changesWhen: [] };
    try {
      const body = () => inRegion(item.variables, true, () => this.#iteration(item), this);
      // An exit without a value is an exception, which is a failure already.
      const exits = this.#outputs.collect(this, body).filter(({ value }) => value !== NO_VALUE);
      const changes = inputs.map((input) => ({ ...input, after: read(input.cell) }));
      const sends = context.effects.slice(sent);
      const packets = sends.map((send) => send.item as Item);
      const sendsWhen = sends.map(({ path }) => path.since(this.#path));
      const effectsWhen = [...this.#current.changesWhen, ...sendsWhen];
      return { item, exits, changes, outputs: new Map(this.#outputs), packets, effectsWhen };
    } finally {
      Object.assign(context, saved);
      for (const { cell, before } of inputs) write(cell, before);
    }
  }

  /** Called before the body changes a cell. */
  willChange(cell: Cell): void {
    this.#current.changesWhen.push(context.path.since(this.#path));
    if (this.#cells.has(cell)) return;
    if (cell instanceof Collection) this.#outputs.delete(cell);
    this.#cells.add(cell);
    throw this;
  }

  /** Called for `set`, `add` and `push` in the body. Returns false if the collection is no output. */
  adds(collection: Collection, entries: Items): boolean {
    const hasValues = collection.isKeyed && collection.kind !== 'set';
    if (hasValues || this.#cells.has(collection)) return false;
    const added = this.#outputs.get(collection);
    if (added === undefined) {
      this.#outputs.set(collection, []);
      throw this;
    }
    const { variables, guard: isElement, count } = this.#current.item;
    const reached = context.path.since(this.#path);
    this.#current.changesWhen.push(reached);
    for (const entry of entries.map(renamed)) {
      const isOneEach = isSingle(entry) && entry.guard === true && reached === isElement;
      added.push({
        guard: and(reached, entry.guard),
        key: entry.key,
        value: entry.value,
        order: entry.order,
        sortKey: sortKeyOf(this.#current.item),
        variables: [...variables, ...entry.variables],
        count: isOneEach && !collection.isKeyed ? count : undefined,
      });
    }
    return true;
  }
}

/** The input that selects an exit, if the elements of interleaved items would leave a loop in different ways. */
export const FIRST_EXIT = 'firstExit';

const areAlike = (exits: readonly Exit[]): boolean =>
  exits.every(({ kind, value }) => kind === exits[0]?.kind && value === exits[0].value);

/** Each item has one exit, which applies if some element takes it. Any exit that applies may come first. */
function exitsOfAnyElement(runs: readonly Run[]): readonly Exit[] {
  const exits = runs.flatMap(({ item, exits: alike }) =>
    alike[0] ? { ...alike[0], when: exists(item.variables, leaves(alike)) } : [],
  );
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

const rejectExit = (): never =>
  reject(
    'leaving this loop over unbounded data',
    'Use `some`, `every` or `find`, and act on the result afterwards.',
  );
