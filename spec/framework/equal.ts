/**
 * # Equality
 *
 * Two values are equal if they have the same contents. The order of a record's keys, and of the elements of a map or
 * a set, does not matter. A key with the value `undefined` is not the same as no key. Zero and minus zero differ;
 * `NaN` equals itself.
 *
 * Every verdict depends on this comparison, so it never guesses. An object of an unknown class may have private fields,
 * so comparing one throws an error.
 */
import { InsertionOrderMap } from './insertionOrderMap.ts';
import { kindOf, MAX_DEPTH, notDataError, tooDeepError } from './kind.ts';
import type { Log } from './log.ts';
import type { OrderedMap } from './orderedMap.ts';
import { LONG_LIST, sharedPrefixLength } from './sharedList.ts';

/**
 * Whether two values have the same contents.
 *
 * @throws TypeError if a value contains a function, a symbol or an object of an unknown class.
 */
export const equal = (a: unknown, b: unknown): boolean => equalWithin(MAX_DEPTH, a, b);

function equalWithin(depth: number, a: unknown, b: unknown): boolean {
  if (Object.is(a, b)) return true;
  if (depth === 0) throw tooDeepError();
  const kind = kindOf(a);
  if (kind === undefined) throw notDataError(a);
  const other = kindOf(b);
  if (other === undefined) throw notDataError(b);
  if (kind !== other) return false;
  switch (kind) {
    case 'array':
      return equalItems(depth - 1, a as readonly unknown[], b as readonly unknown[]);
    case 'record':
      return equalRecords(depth - 1, a as PlainRecord, b as PlainRecord);
    case 'map':
      return equalEntries(depth - 1, a as AnyMap, b as AnyMap);
    case 'set':
      return equalElements(depth - 1, a as AnySet, b as AnySet);
    case 'bytes':
      return equalBytes(a as Uint8Array, b as Uint8Array);
    case 'log':
      return equalLogs(depth - 1, a as Log<unknown>, b as Log<unknown>);
    case 'orderedMap':
      return equalOrderedMaps(depth - 1, a as OrderedMap<unknown>, b as OrderedMap<unknown>);
    default:
      return false; // `Object.is` has already compared primitives.
  }
}

type PlainRecord = Readonly<Record<string, unknown>>;
type AnyMap = ReadonlyMap<unknown, unknown>;
type AnySet = ReadonlySet<unknown>;

function equalItems(depth: number, a: readonly unknown[], b: readonly unknown[]): boolean {
  return a.length === b.length && commonPrefixLength(a, b, depth) === a.length;
}

/** Returns how many equal items two lists have at their start. */
export function commonPrefixLength(
  a: readonly unknown[],
  b: readonly unknown[],
  depth = MAX_DEPTH,
): number {
  const length = Math.min(a.length, b.length);
  const shared = length < LONG_LIST ? undefined : sharedPrefixLength(a, b, equal);
  if (shared !== undefined) return shared;
  let index = 0;
  while (index < length && equalWithin(depth, a[index], b[index])) index++;
  return index;
}

/**
 * Whether `list` begins with items that equal those of `prefix`. It skips the items that lists from {@link concat}
 * share.
 *
 * @example
 * const isAppendOnly = isPrefix(['a', 'b'], ['a', 'b', 'c']);
 */
export const isPrefix = <Item>(prefix: readonly Item[], list: readonly Item[]): boolean =>
  commonPrefixLength(prefix, list) === prefix.length;

function equalRecords(depth: number, a: PlainRecord, b: PlainRecord): boolean {
  // These loops are faster than `Object.keys`, and records have no inherited keys.
  let extraKeys = 0;
  for (const _ in a) extraKeys++;
  for (const _ in b) extraKeys--;
  if (extraKeys !== 0) return false;
  for (const key in a) {
    if (!Object.hasOwn(b, key) || !equalWithin(depth, a[key], b[key])) return false;
  }
  return true;
}

function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  for (let index = 0; index < a.length; index++) if (a[index] !== b[index]) return false;
  return true;
}

function equalLogs(depth: number, a: Log<unknown>, b: Log<unknown>): boolean {
  if (a.length !== b.length) return false;
  if (a.isPrefixOf(b)) return true; // Constant time if the logs share their array.
  for (let index = 0; index < a.length; index++) {
    if (!equalWithin(depth, a.at(index), b.at(index))) return false;
  }
  return true;
}

// Kept separate because creating a closure would slow down `equalWithin`.
const equalOrderedMaps = (depth: number, a: OrderedMap<unknown>, b: OrderedMap<unknown>): boolean =>
  a.equals(b, (x, y) => equalWithin(depth, x, y));

function equalEntries(depth: number, a: AnyMap, b: AnyMap): boolean {
  if (a.size !== b.size) return false;
  if (a instanceof InsertionOrderMap && b instanceof InsertionOrderMap) {
    const result = a.equals(b, (x, y) => equalWithin(depth, x, y));
    if (result !== undefined) return result;
  }
  let hasReferences = false;
  for (const [key, value] of a) {
    if (isReference(key)) hasReferences = true;
    else if (!b.has(key) || !equalWithin(depth, value, b.get(key))) return false;
  }
  return !hasReferences || unmatchedEntries(a, b, depth).every((rest) => rest.length === 0);
}

function equalElements(depth: number, a: AnySet, b: AnySet): boolean {
  if (a.size !== b.size) return false;
  let hasReferences = false;
  for (const element of a) {
    if (isReference(element)) hasReferences = true;
    else if (!b.has(element)) return false;
  }
  return !hasReferences || unmatchedElements(a, b, depth).every((rest) => rest.length === 0);
}

/** The elements of each of two sets that have no counterpart in the other. */
export function unmatchedElements(
  a: AnySet,
  b: AnySet,
  depth = MAX_DEPTH,
): readonly [unknown[], unknown[]] {
  const left = [...a].filter((element) => !b.has(element));
  const right = [...b].filter((element) => !a.has(element));
  return unmatched(left, right, (x, y) => equalWithin(depth, x, y));
}

type Entry = readonly [key: unknown, value: unknown];

/** The entries of each of two maps that have no counterpart in the other. */
export function unmatchedEntries(
  a: AnyMap,
  b: AnyMap,
  depth = MAX_DEPTH,
): readonly [Entry[], Entry[]] {
  const same = new Set<unknown>();
  for (const [key, value] of a) {
    if (b.has(key) && equalWithin(depth, value, b.get(key))) same.add(key);
  }
  const left = [...a].filter(([key]) => !same.has(key));
  const right = [...b].filter(([key]) => !same.has(key));
  return unmatched(
    left,
    right,
    ([k, v], [l, w]) => equalWithin(depth, k, l) && equalWithin(depth, v, w),
  );
}

/** Pairs up equal items of two lists, and returns the rest of each. Equality is transitive, so any pairing will do. */
function unmatched<T>(
  left: readonly T[],
  right: readonly T[],
  same: (a: T, b: T) => boolean,
): readonly [T[], T[]] {
  const rest = [...right];
  const unpaired = left.filter((item) => {
    const matchIndex = rest.findIndex((candidate) => same(item, candidate));
    if (matchIndex >= 0) rest.splice(matchIndex, 1);
    return matchIndex < 0;
  });
  return [unpaired, rest];
}

/** True for values that maps and sets look up by identity rather than by content. */
const isReference = (value: unknown): boolean =>
  (typeof value === 'object' && value !== null)
  || typeof value === 'function'
  || typeof value === 'symbol';
