/** # The iteration order of Sets, Maps and records, which `equal` ignores and a program can read */
import { equal } from '../../../spec/framework/equal.ts';
import { kindOf } from '../../../spec/framework/kind.ts';

/** Whether all Sets, Maps and records in two equal values iterate in the same order, and arrays have the same holes. */
export function hasSameOrder(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  const kind = kindOf(a);
  if (kind === 'set' || kind === 'map' || kind === 'log') {
    const left = [...(a as Iterable<unknown>)];
    const right = [...(b as Iterable<unknown>)];
    return equal(left, right) && hasSameOrder(left, right);
  }
  if (kind !== 'array' && kind !== 'record') return true;
  const other = b as Readonly<Record<string, unknown>>;
  const keys = Object.keys(other);
  const entries = Object.entries(a as object);
  return (
    entries.length === keys.length
    && entries.every(([key, part], index) => key === keys[index] && hasSameOrder(part, other[key]))
  );
}
