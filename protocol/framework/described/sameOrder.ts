/** # The iteration order of Sets and Maps, which `equal` ignores and a program can read */
import { equal } from '../../../spec/framework/equal.ts';
import { kindOf } from '../../../spec/framework/kind.ts';

/** Whether all Sets and Maps in two equal values iterate in the same order. */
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
  return Object.entries(a as object).every(([key, part]) => hasSameOrder(part, other[key]));
}
