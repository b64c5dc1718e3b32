/**
 * # How two values compare
 *
 * A relation is a small number that ignores the values themselves: terms 1 and 2 relate as terms 7 and 9 do.
 */

type Fields = Readonly<Record<string, unknown>>;
type Collection = ReadonlySet<unknown> | ReadonlyMap<unknown, unknown>;

const INCOMPARABLE = 2;
/** The base of the relations between two lists of which neither is a prefix of the other. */
const DIVERGED = 32;

const isObject = (value: unknown): value is Fields => typeof value === 'object' && value !== null;
export const isCollection = (value: unknown): value is Collection =>
  value instanceof Map || value instanceof Set;

/** A number itself, or the size of a list, Set or Map. Other values have none. */
export function magnitudeOf(value: unknown): number | undefined {
  if (typeof value === 'number') return value;
  if (Array.isArray(value)) return value.length;
  return isCollection(value) ? value.size : undefined;
}

/** Returns -1, 0 or 1 by magnitude or by the first part that differs, or `INCOMPARABLE`, as for two unequal strings. */
function compare(a: unknown, b: unknown): number {
  if (a === b) return 0;
  const larger = Math.sign((magnitudeOf(a) ?? 0) - (magnitudeOf(b) ?? 0));
  if (larger !== 0) return larger;
  if (!isObject(a) || !isObject(b)) return INCOMPARABLE;
  if (a instanceof Map && b instanceof Map) {
    for (const [key, value] of a) {
      const result = compare(value, b.get(key));
      if (result !== 0) return result;
    }
  }
  for (const key in a) {
    const result = compare(a[key], b[key]);
    if (result !== 0) return result;
  }
  return 0;
}

/** The length of the longest common prefix. */
function commonLength(a: readonly unknown[], b: readonly unknown[]): number {
  let length = 0;
  while (length < a.length && length < b.length && compare(a[length], b[length]) === 0) length++;
  return length;
}

/** For lists that diverge, it encodes which is longer, and how their first different and their last items compare. */
export function relationOf(a: unknown, b: unknown): number {
  if (a === b) return 0;
  if (!Array.isArray(a) || !Array.isArray(b)) return compare(a, b);
  const common = commonLength(a, b);
  const longer = Math.sign(a.length - b.length);
  if (common === a.length || common === b.length) return longer;
  return DIVERGED + longer + 4 * compare(a[common], b[common]) + 16 * compare(a.at(-1), b.at(-1));
}

export const hasPrefix = (list: unknown, prefix: readonly unknown[]): boolean =>
  Array.isArray(list)
  && list.length >= prefix.length
  && commonLength(list, prefix) === prefix.length;

/** True for two lists of which neither is a prefix of the other. */
export const haveDiverged = (a: readonly unknown[], b: unknown): boolean =>
  Array.isArray(b) && commonLength(a, b) < Math.min(a.length, b.length);

/** True if a number has decreased, or a list or Map has lost items, as after a restart or a truncation. */
export function hasRegressed(before: unknown, after: unknown): boolean {
  if (before === after) return false;
  if (typeof before === 'number') return typeof after === 'number' && after < before;
  if (before instanceof Map) return after instanceof Map && after.size < before.size;
  return Array.isArray(before) && Array.isArray(after) && !hasPrefix(after, before);
}
