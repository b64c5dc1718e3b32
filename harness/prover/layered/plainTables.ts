/** # A proof consists of plain tables. A getter could return one condition as a goal, and another as a premise. */
import { types } from 'node:util';
import { reject } from '../symbolic/context.ts';

const PLAIN: readonly unknown[] = [Object.prototype, Array.prototype];

export function requirePlainTables(root: object): void {
  const tables = new Set([root]);
  for (const table of tables) {
    const fields = Object.values(Object.getOwnPropertyDescriptors(table));
    const isPlain = !types.isProxy(table) && PLAIN.includes(Object.getPrototypeOf(table));
    if (!isPlain || fields.some((field) => !('value' in field)))
      reject('a proof with a getter, a proxy or an object of a class', 'Use plain objects.');
    for (const { value } of fields) if (typeof value === 'object' && value) tables.add(value);
  }
}
