/**
 * # A proof consists of plain tables and functions
 *
 * Otherwise its code would run while the prover reads it. A getter could return one condition as a goal, and another as
 * a premise.
 */
import { types } from 'node:util';
import { reject } from '../symbolic/context.ts';

const PLAIN: readonly unknown[] = [Object.prototype, Array.prototype, Function.prototype];

const isPlain = (table: object): boolean =>
  !types.isProxy(table)
  && PLAIN.includes(Object.getPrototypeOf(table))
  && (!Array.isArray(table) || Reflect.ownKeys(table).at(-1) === 'length');

/** Checks all objects that `root` reaches. It also freezes them, so that a method of one cannot change another. */
export function requirePlainTables(root: object): void {
  const tables = new Set([root]);
  for (const table of tables) {
    const fields = Reflect.ownKeys(table).map(
      (key) => Object.getOwnPropertyDescriptor(table, key) ?? {},
    );
    if (!isPlain(table) || fields.some((field) => !('value' in field)))
      reject('a proof with a getter, a proxy or an object of a class', 'Use plain objects.');
    Object.freeze(table);
    for (const { value } of fields) if (Object(value) === value) tables.add(value);
  }
}
