/** # How the body of a loop leaves it, and changes what was created outside */
import { type Bool, or } from '../smt/terms.ts';
import { changeCondition, context, currentOwner, type Owner } from './context.ts';
import { mutate, under } from './control.ts';
import { hasKey, type Items, isFixed, withEntries } from './items.ts';
import { afterSet, orders } from './mapOrder.ts';
import { Collection, type Item, isExpression, merge, type Value } from './values.ts';

/** A way out of a loop. */
export interface Exit {
  readonly kind: 'return' | 'break' | 'continue';
  readonly when: Bool;
  readonly value: Value;
}

/** Runs the body for one element, under its guard. */
export type Iteration = (item: Item) => readonly Exit[];

export const leaves = (exits: readonly Exit[]): Bool => or(...exits.map(({ when }) => when));

/** A mutable collection or a variable. */
export type Cell = Collection | { value: Value; readonly owner: Owner };

export const read = (cell: Cell): Value =>
  cell instanceof Collection ? new Collection(cell.kind, cell.items) : cell.value;

export function write(cell: Cell, value: Value): void {
  if (cell instanceof Collection) cell.items = (value as Collection).items;
  else cell.value = value;
}

/** Unlike `write`, this changes the cell only on the current path, and notifies the enclosing loops. */
export function assign(cell: Cell, value: Value): void {
  if (cell instanceof Collection) mutate(cell, (value as Collection).items);
  else cell.value = merge(changeCondition(cell.owner, cell), value, cell.value);
}

/** The collections that a body adds to and does not read, each with the entries of one iteration. */
export class Outputs extends Map<Collection, Item[]> {
  /** Empties the entries and runs the body. A collection that it reads is no output, so the loop is notified. */
  collect<Result>(loop: { willChange(cell: Cell): void }, body: () => Result): Result {
    const outer = Array.from(this.keys(), (each) => [each, each.onRead] as const);
    for (const collection of this.keys()) {
      this.set(collection, []);
      collection.onRead = () => loop.willChange(collection);
    }
    try {
      return body();
    } finally {
      for (const [collection, onRead] of outer) collection.onRead = onRead;
    }
  }
}

/** `reduce`, by a function that runs a loop. */
export function foldBy(
  runLoop: (iteration: Iteration) => unknown,
  initial: Value,
  step: (total: Value, item: Item) => Value,
): Value {
  const total = { value: initial, owner: currentOwner() };
  runLoop((item) => {
    under(item.guard, () => void assign(total, step(total.value, item)));
    return [];
  });
  return total.value;
}

/** `set`, `add` and `push`. Returns false if the entries appear only after the enclosing loop. */
export function addTo(collection: Collection, entries: Items): boolean {
  const { region } = context;
  const { kind, owner, readers } = collection;
  const mayFill = owner !== undefined && owner.region !== region && readers === 0;
  if (mayFill && region.loop?.adds?.(collection, entries)) return false;
  const { items, isKeyed } = collection;
  const after = isKeyed
    ? [...withEntries(kind === 'set' ? 'set' : 'map', items, entries)]
    : [...items, ...entries];
  const order = orders.get(items);
  const [entry] = entries;
  if (order && entry && entries.length === 1 && isFixed(entries) && isExpression(entry.key))
    orders.set(after, afterSet(order, entry.key, hasKey(items, entry.key)));
  mutate(collection, after);
  return true;
}
