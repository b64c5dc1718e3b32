/**
 * # What a loop changes
 *
 * A *cell* is a variable or a mutable collection. `explore` finds the cells that a loop changes, and their types, by
 * running its body on arbitrary values. Each discovery starts the body again, until it stays within what is known.
 */
import type { Term } from '../smt/terms.ts';
import { context, inRegion, reject } from './context.ts';
import { havoc } from './encoding.ts';
import { isBounded } from './items.ts';
import { assign, type Cell, read, write } from './loopBody.ts';
import type { Type } from './types.ts';
import { Collection, kindOf, RecordValue, type Value } from './values.ts';
import { joinTypes, type TypePolicy, typeOfValue } from './valueTypes.ts';

/** An array that grows beyond this in a loop may have any length. */
const MAX_BOUNDED = 2;
const MAX_ATTEMPTS = 40;

const POLICY: TypePolicy = {
  covers: () => true,
  boundOf: ({ items }) =>
    isBounded(items) && items.length <= MAX_BOUNDED ? items.length : undefined,
};

/** What is known of a cell in every iteration: the parts that stay, and the types of the others. */
type Summary =
  | { readonly stays: Value }
  | { readonly fields: ReadonlyMap<string, Summary> }
  | { readonly type: Type };

function anyValue(summary: Summary): Value {
  if ('stays' in summary) return summary.stays;
  if ('type' in summary) return havoc(summary.type, 'loop');
  return new RecordValue(
    Object.fromEntries([...summary.fields].map(([name, part]) => [name, anyValue(part)])),
  );
}

function fieldsOf(summary: Summary): ReadonlyMap<string, Summary> | undefined {
  if ('fields' in summary) return summary.fields;
  if (!('stays' in summary && summary.stays instanceof RecordValue)) return undefined;
  return new Map(Object.entries(summary.stays.fields).map(([name, stays]) => [name, { stays }]));
}

/** Returns the same summary if it already covers the value. */
function widen(summary: Summary, value: Value): Summary {
  if ('stays' in summary && summary.stays === value) return summary;
  const fields = fieldsOf(summary);
  if (
    fields
    && value instanceof RecordValue
    && JSON.stringify([...fields.keys()].sort()) === kindOf(value)
  ) {
    const wider = new Map(
      [...fields].map(([name, part]) => [name, widen(part, value.fields[name])]),
    );
    const isSame =
      'fields' in summary && [...wider].every(([name, part]) => part === fields.get(name));
    return isSame ? summary : { fields: wider };
  }
  const before = 'type' in summary ? summary.type : typeOfValue(anyValue(summary), POLICY);
  const type = joinTypes([before, typeOfValue(value, POLICY)]);
  return 'type' in summary && type === before ? summary : { type };
}

export class LoopState {
  readonly #cells = new Map<Cell, { readonly before: Value; summary: Summary }>();
  /** The value of each cell before and after an arbitrary iteration. */
  protected readonly changes = new Map<Cell, { readonly start: Value; readonly end: Value }>();

  has(cell: Cell): boolean {
    return this.#cells.has(cell);
  }

  /** Called before the body changes something that was created outside. */
  willChange(cell: Cell): void {
    if (this.#cells.has(cell)) return;
    if (cell instanceof Collection) cell.onRead = undefined;
    const before = read(cell);
    this.#cells.set(cell, { before, summary: { stays: before } });
    this.restart();
  }

  /** Abandons this run of the body. `explore` catches the throw, and runs the body again. */
  restart(): never {
    throw this;
  }

  /** Runs the body for any values of the variables and of the cells. It leaves the cells as they were. */
  explore<Result>(variables: readonly Term[], body: () => Result): Result {
    const saved = { ...context };
    const start = context.failures.length;
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      try {
        return inRegion(variables, false, () => this.#attempt(body), this);
      } catch (thrown) {
        if (thrown !== this) throw thrown;
        saved.failures.length = start;
      } finally {
        Object.assign(context, saved);
        for (const [cell, { before }] of this.#cells) write(cell, before);
      }
    }
    return reject('a loop whose variables have no stable type', 'Simplify it.');
  }

  #attempt<Result>(body: () => Result): Result {
    for (const [cell, { summary }] of this.#cells) write(cell, anyValue(summary));
    const starts = [...this.#cells.keys()].map((cell) => ({ cell, start: read(cell) }));
    const result = body();
    for (const { cell, start } of starts) this.changes.set(cell, { start, end: read(cell) });
    let isStable = true;
    for (const [cell, known] of this.#cells) {
      const summary = widen(known.summary, read(cell));
      isStable &&= summary === known.summary;
      known.summary = summary;
    }
    return isStable ? result : this.restart();
  }

  /** Gives the cells any values that they may have after some iterations, or else the `known` ones. */
  forget(known?: ReadonlyMap<Cell, Value>): void {
    for (const [cell, { summary }] of this.#cells)
      assign(cell, known?.get(cell) ?? anyValue(summary));
  }
}
