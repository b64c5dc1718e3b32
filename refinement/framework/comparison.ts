/**
 * # Comparing states without copying
 *
 * Compares the state of a running host with that of the protocol, and stops at the first difference. It makes no
 * copies, so it takes little time if they are equal. The running state comes first, and is called `actual`.
 */

import type { Bytes } from '../../spec/framework/bytes.ts';
import type { Difference } from '../../spec/framework/difference.ts';
import { toBytes } from './byteStrings.ts';

/**
 * Returns the first difference, or `undefined`. `known` is the state that `actual` was equal to before its latest step.
 * If a collection is the same object in `known` and in `expected`, only its size is compared again.
 * `before` is the protocol's previous state, for an abstraction function that remembers; by default it is `expected`.
 */
export type Comparison<Actual, Expected> = (
  actual: Actual,
  expected: Expected,
  known?: Expected,
  before?: Expected,
) => Difference | undefined;

/**
 * For each field of a record, its comparison with the field of the same name in `actual`, or `'constant'` if it never
 * changes. The compiler requires an entry for every field, so that none is forgotten when the record grows.
 */
export type FieldComparisons<Actual, Expected> = {
  readonly [Field in keyof Expected]-?:
    | 'constant'
    | (Field extends keyof Actual ? Comparison<Actual[Field], Expected[Field]> : never);
};

/** Compares the fields of a record one after the other. */
export function compareFields<Actual extends object, Expected extends object>(
  fields: FieldComparisons<Actual, Expected>,
): Comparison<Actual, Expected> {
  const compared = Object.entries<unknown>(fields).filter(([, compare]) => compare !== 'constant');
  const names = compared.map(([name]) => name);
  const key = JSON.stringify(names);
  const build = BUILDERS.get(key) ?? builderFor(names);
  BUILDERS.set(key, build);
  const comparisons = compared.map(([, compare]) => compare);
  return build(comparisons, prefixPath) as Comparison<Actual, Expected>;
}

/** Combines the comparisons of a fixed list of fields into one. */
type Builder = (comparisons: readonly unknown[], addPrefix: typeof prefixPath) => unknown;

/** Cached builders, keyed by their field names. */
const BUILDERS = new Map<string, Builder>();

/**
 * Generates a function specialised for these fields. The JavaScript engine then knows their offsets, and reads them
 * several times as fast as in a loop over their names. Fields are usually equal numbers, for which `===` is faster than
 * a call. Zero is the exception, because 0 and -0 must differ.
 */
function builderFor(names: readonly string[]): Builder {
  const steps = names.map((field, index) => {
    const name = JSON.stringify(field);
    return `
      actualField = actual[${name}]; expectedField = expected[${name}];
      if (actualField !== expectedField || actualField === 0) {
        found = comparisons[${index}](actualField, expectedField, known?.[${name}]);
        if (found !== undefined) return within('.' + ${name}, found);
      }`;
  });
  const source = `return (actual, expected, known) => { let actualField, expectedField, found; ${steps.join('')} }`;
  return new Function('comparisons', 'within', source) as Builder;
}

/** Prepends the path of the enclosing value to a difference. */
export const prefixPath = (path: string, diff: Difference): Difference => ({
  ...diff,
  path: path + diff.path,
});

/** Compares primitive values. */
export const same = (actual: unknown, expected: unknown): Difference | undefined =>
  Object.is(actual, expected) ? undefined : { path: '', expected, actual };

/** Compares values that may be absent. */
export const compareOptional =
  <Actual, Expected>(
    compare: Comparison<Actual, Expected>,
  ): Comparison<Actual | undefined, Expected | undefined> =>
  (actual, expected, known) =>
    actual === undefined || expected === undefined
      ? same(actual, expected)
      : compare(actual, expected, known);

/** Longer arrays are converted and compared natively, which is many times as fast as a loop. */
const MAX_LOOPED_BYTES = 8_192;

/** Compares bytes with a byte string. */
export function sameBytes(actual: Uint8Array, expected: Bytes): Difference | undefined {
  const { length } = actual;
  if (length > MAX_LOOPED_BYTES && toBytes(actual) === expected) return undefined;
  let index = length === expected.length ? 0 : length + 1;
  while (index < length && actual[index] === expected.charCodeAt(index)) index++;
  return index === length ? undefined : { path: '', expected, actual: toBytes(actual) };
}

/** A collection with an order and a size. */
type Sequence<T> = Iterable<T> & ({ readonly length: number } | { readonly size: number });

/** Compares two collections item by item. */
export function compareSequences<Actual, Expected>(
  actual: Sequence<Actual>,
  expected: Sequence<Expected>,
  compare: Comparison<Actual, Expected>,
  known?: Sequence<Expected>,
): Difference | undefined {
  if (Array.isArray(actual) && Array.isArray(expected))
    return compareArrays<Actual, Expected>(actual, expected, compare, known);
  const length = lengthOf(expected);
  const lengths = same(lengthOf(actual), length);
  if (lengths !== undefined) return prefixPath('.length', lengths);
  if (length === 0 || expected === known) return undefined;
  const items = expected[Symbol.iterator]();
  let index = 0;
  for (const item of actual) {
    const diff = compare(item, items.next().value as Expected);
    if (diff !== undefined) return prefixPath(`[${index}]`, diff);
    index++;
  }
  return same(index, length);
}

/** Arrays are the common case, and indexing is much faster than an iterator. */
function compareArrays<Actual, Expected>(
  actual: readonly Actual[],
  expected: readonly Expected[],
  compare: Comparison<Actual, Expected>,
  known: unknown,
): Difference | undefined {
  const { length } = expected;
  if (actual.length !== length) return { path: '.length', expected: length, actual: actual.length };
  if (expected === known) return undefined;
  for (let index = 0; index < length; index++) {
    const diff = compare(actual[index] as Actual, expected[index] as Expected);
    if (diff !== undefined) return prefixPath(`[${index}]`, diff);
  }
  return undefined;
}

/** Lifts a comparison of items to a comparison of lists. */
export const listComparison =
  <Actual, Expected>(
    compare: Comparison<Actual, Expected>,
  ): Comparison<Sequence<Actual>, Sequence<Expected>> =>
  (actual, expected, known) =>
    compareSequences(actual, expected, compare, known);

const lengthOf = <T>(items: Sequence<T>): number => ('length' in items ? items.length : items.size);

/** The part of the `Map` interface that comparisons need. */
export interface Lookup<Key, T> {
  readonly size: number;
  get(key: Key): T | undefined;
}

/** Compares the values of each key. */
export function compareMaps<Key, Actual, Expected>(
  actual: Lookup<Key, Actual>,
  expected: ReadonlyMap<Key, Expected>,
  compare: Comparison<Actual, Expected>,
  known?: ReadonlyMap<Key, Expected>,
): Difference | undefined {
  if (expected === known || expected.size === 0) return sameSize(actual, expected);
  for (const [key, value] of expected) {
    const other = actual.get(key);
    if (other === undefined)
      return { path: `.get(${String(key)})`, expected: value, actual: other };
    const diff = compare(other, value);
    if (diff !== undefined) return prefixPath(`.get(${String(key)})`, diff);
  }
  return sameSize(actual, expected);
}

/** Compares the sizes. This is checked last, because a missing key is more informative. */
export function sameSize(
  actual: { readonly size: number },
  expected: { readonly size: number },
): Difference | undefined {
  const sizes = same(actual.size, expected.size);
  return sizes && prefixPath('.size', sizes);
}

/** Lifts a comparison of values to a comparison of maps. */
export const mapComparison =
  <Key, Actual, Expected>(
    compare: Comparison<Actual, Expected>,
  ): Comparison<Lookup<Key, Actual>, ReadonlyMap<Key, Expected>> =>
  (actual, expected, known) =>
    compareMaps(actual, expected, compare, known);

/** Compares the elements of sets. */
export function compareSets<T>(
  actual: ReadonlySet<T>,
  expected: ReadonlySet<T>,
  known?: ReadonlySet<T>,
): Difference | undefined {
  if (expected === known) return sameSize(actual, expected);
  for (const element of expected) {
    if (!actual.has(element)) {
      return { path: `.has(${String(element)})`, expected: true, actual: false };
    }
  }
  return sameSize(actual, expected);
}

/**
 * Keeps a separate cache for each running host. `build` is called only once, because each trial recovery compares a new
 * host. Its argument returns the cache of the host that is being compared.
 */
export function perHostComparison<Actual extends object, Expected, Cache>(
  createCache: () => Cache,
  build: (cache: () => Cache) => Comparison<Actual, Expected>,
): Comparison<Actual, Expected> {
  const caches = new WeakMap<Actual, Cache>();
  let current = createCache();
  const compare = build(() => current);
  return (actual, expected, known) => {
    const cache = caches.get(actual);
    current = cache ?? createCache();
    if (cache === undefined) caches.set(actual, current);
    return compare(actual, expected, known);
  };
}

/** Compares each field of a summary with a state. */
export function summaryComparison<Summary extends object, State>(
  selectors: {
    readonly [Field in keyof Summary]-?: (state: State) => Summary[Field] | undefined;
  },
): Comparison<Summary, State> {
  const fields = Object.entries<(state: State) => unknown>(selectors);
  return (summary, state) => {
    for (const [name, select] of fields) {
      const actual: unknown = summary[name as keyof Summary];
      const expected: unknown = select(state);
      const diff =
        Array.isArray(actual) && Array.isArray(expected)
          ? compareSequences<unknown, unknown>(actual, expected, same)
          : same(actual, expected);
      if (diff !== undefined) return prefixPath(`.${name}`, diff);
    }
    return undefined;
  };
}
