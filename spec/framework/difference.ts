/**
 * # Differences
 *
 * Finds the first path at which two values differ, and prints both values there. It is slower than `equal`, so it is
 * used only after a comparison has failed.
 */
import { type Bytes, isBytes } from './bytes.ts';
import { commonPrefixLength, equal, unmatchedElements, unmatchedEntries } from './equal.ts';
import { classOf, kindOf } from './kind.ts';
import type { Log } from './log.ts';
import type { OrderedMap } from './orderedMap.ts';

/** A path at which two values differ, and their contents there (`undefined` if absent). */
export interface Difference {
  /** Such as `.hosts[2].votes.get(3).ballot`; empty if the values differ at the top level. */
  readonly path: string;
  readonly expected: unknown;
  readonly actual: unknown;
}

/**
 * Returns the first difference between two values, or `undefined` if and only if they are equal.
 *
 * @throws TypeError where `equal` does.
 */
export function difference(expected: unknown, actual: unknown, path = ''): Difference | undefined {
  if (equal(expected, actual)) return undefined;
  const kind = kindOf(expected);
  if (kind === kindOf(actual)) {
    switch (kind) {
      case 'array':
        return diffSequences(expected as readonly unknown[], actual as readonly unknown[], path);
      case 'log':
        return diffSequences([...(expected as Log<unknown>)], [...(actual as Log<unknown>)], path);
      case 'bytes':
        return diffSequences([...(expected as Uint8Array)], [...(actual as Uint8Array)], path);
      case 'record':
        return diffRecords(expected as PlainRecord, actual as PlainRecord, path);
      case 'map':
        return diffMaps(expected as AnyMap, actual as AnyMap, path);
      case 'set':
        return diffSets(expected as AnySet, actual as AnySet, path);
      case 'orderedMap':
        return diffOrderedMaps(expected as AnyOrderedMap, actual as AnyOrderedMap, path);
    }
  }
  return { path, expected, actual };
}

/** Values of at most this many characters are shown in full. */
const SHORT_LENGTH = 90;

const isShort = (value: unknown): boolean => print(value, SHORT_LENGTH).length <= SHORT_LENGTH;

/**
 * Formats the `at`, `expected` and `actual` lines of a mismatch. Long values are shown at their first difference.
 * `bound` is a qualifier such as `at most`, for values that need not be equal.
 */
export function formatDifference(
  subject: string,
  expected: unknown,
  actual: unknown,
  bound?: string,
) {
  const first = bound === undefined ? difference(expected, actual) : undefined;
  const shown = first && !(isShort(expected) && isShort(actual)) ? first : { expected, actual };
  const [expectedText, actualText] = showBoth(shown.expected, shown.actual);
  const path = first?.path ? `${shown === first ? ':' : ', first in'} ${first.path}` : '';
  return [
    `at        ${subject}${path}`,
    `expected  ${bound ? `${bound} ` : ''}${expectedText}`,
    `actual    ${actualText}`,
  ];
}

/** Each field or entry that differs between two values, as `path: before → after`. */
export function* formatChanges(before: unknown, after: unknown, path: string): Generator<string> {
  const first = difference(before, after, path);
  if (first === undefined) return;
  const kind = kindOf(before) === kindOf(after) ? kindOf(after) : undefined;
  const fitsOnLine = isShort([before, after]);
  if (kind === 'map' || (kind === 'record' && !fitsOnLine)) {
    const oldEntries = entriesIn(before);
    const newEntries = entriesIn(after);
    for (const key of new Set([...oldEntries.keys(), ...newEntries.keys()])) {
      const accessor = kind === 'map' ? `.get(${show(key)})` : fieldPath(String(key));
      yield* formatChanges(oldEntries.get(key), newEntries.get(key), path + accessor);
    }
  } else if (fitsOnLine) yield `${path}: ${showBoth(before, after).join(' → ')}`;
  else yield `${first.path}: ${showBoth(first.expected, first.actual).join(' → ')}`;
}

const entriesIn = (value: unknown): AnyMap =>
  kindOf(value) === 'map' ? (value as AnyMap) : new Map(Object.entries(value as PlainRecord));

type PlainRecord = Readonly<Record<string, unknown>>;
type AnyMap = ReadonlyMap<unknown, unknown>;
type AnySet = ReadonlySet<unknown>;
type AnyOrderedMap = OrderedMap<unknown>;

function diffSequences(
  expected: readonly unknown[],
  actual: readonly unknown[],
  path: string,
): Difference | undefined {
  const common = commonPrefixLength(expected, actual);
  // If one sequence only has a further item that is `undefined`, report the lengths.
  return (
    difference(expected[common], actual[common], `${path}[${common}]`)
    ?? difference(expected.length, actual.length, `${path}.length`)
  );
}

function diffRecords(
  expected: PlainRecord,
  actual: PlainRecord,
  path: string,
): Difference | undefined {
  for (const key of new Set([...Object.keys(expected), ...Object.keys(actual)])) {
    const fieldOf = (record: PlainRecord) => (Object.hasOwn(record, key) ? record[key] : undefined);
    const diff =
      difference(fieldOf(expected), fieldOf(actual), `${path}${fieldPath(key)}`)
      ?? difference(
        Object.hasOwn(expected, key),
        Object.hasOwn(actual, key),
        `${path}.has(${show(key)})`,
      );
    if (diff) return diff;
  }
  return undefined;
}

function diffMaps(expected: AnyMap, actual: AnyMap, path: string): Difference | undefined {
  const [missing, added] = unmatchedEntries(expected, actual);
  const entry = missing[0] ?? added[0];
  if (entry === undefined) return undefined;
  const [key] = entry;
  const expectedEntry = missing.find(([other]) => equal(key, other));
  const actualEntry = added.find(([other]) => equal(key, other));
  return (
    difference(expectedEntry?.[1], actualEntry?.[1], `${path}.get(${show(key)})`)
    ?? difference(
      expectedEntry !== undefined,
      actualEntry !== undefined,
      `${path}.has(${show(key)})`,
    )
  );
}

function diffOrderedMaps(
  expected: AnyOrderedMap,
  actual: AnyOrderedMap,
  path: string,
): Difference | undefined {
  for (const key of expected.differences(actual, equal)) {
    return (
      difference(expected.get(key), actual.get(key), `${path}.get(${show(key)})`)
      ?? difference(expected.has(key), actual.has(key), `${path}.has(${show(key)})`)
    );
  }
  return undefined;
}

function diffSets(expected: AnySet, actual: AnySet, path: string): Difference | undefined {
  const [missing, added] = unmatchedElements(expected, actual);
  const [rest, inExpected] = missing.length > 0 ? [missing, true] : [added, false];
  return rest.length === 0
    ? undefined
    : { path: `${path}.has(${show(rest[0])})`, expected: inExpected, actual: !inExpected };
}

const IDENTIFIER = /^[\p{ID_Start}$_][\p{ID_Continue}$]*$/u;

const fieldPath = (key: string): string => (IDENTIFIER.test(key) ? `.${key}` : `[${show(key)}]`);

/**
 * A value as one short line of at most `limit` characters. It accepts anything and never throws. Byte strings that
 * are not text are shown as bytes.
 */
export function show(value: unknown, limit = 120): string {
  const text = print(value, limit);
  return text.length > limit ? `${text.slice(0, limit - 1)}…` : text;
}

/** A common prefix of at least this length is omitted, except for its last `CONTEXT_LENGTH` characters or bytes. */
const LONG_PREFIX_LENGTH = 48;
const CONTEXT_LENGTH = 8;

/**
 * Two different values, each as one short line. Both are shown in the same form and from where they differ, so that
 * the lines show the difference.
 */
export function showBoth(expected: unknown, actual: unknown): readonly [string, string] {
  const [a, b] = toCommonForm(expected, actual);
  if (kindOf(a) !== kindOf(b) || !isSequence(a) || !isSequence(b)) {
    // Label a number, since printed bytes also start with a number: their length.
    const isMixed = isSequence(a) !== isSequence(b);
    const format = (value: unknown): string =>
      isMixed && typeof value === 'number' ? `the number ${value}` : show(value);
    return [format(a), format(b)];
  }
  let prefixLength = 0;
  while (prefixLength < a.length && a[prefixLength] === b[prefixLength]) prefixLength++;
  if (prefixLength < LONG_PREFIX_LENGTH) return [show(a), show(b)];
  const start = prefixLength - CONTEXT_LENGTH;
  const from = `from ${typeof a === 'string' ? 'character' : 'byte'} ${start} on: `;
  return [from + show(a.slice(start)), from + show(b.slice(start))];
}

/** Turns byte strings into arrays, if one of the two is binary. */
function toCommonForm(...both: readonly [unknown, unknown]): readonly [unknown, unknown] {
  if (!both.some((value) => isSequence(value) && (typeof value !== 'string' || isBinary(value)))) {
    return both;
  }
  const [a, b] = both.map((value) => (isBytes(value) ? toArray(value) : value));
  return [a, b];
}

const isSequence = (value: unknown): value is string | Uint8Array =>
  typeof value === 'string' || value instanceof Uint8Array;

// biome-ignore lint/suspicious/noControlCharactersInRegex: they distinguish bytes from text.
const BINARY = /^(?=.*[\0-\x08\x0e-\x1f])[\0-\xff]+$/s;
/** Only this many leading characters are inspected. */
const SAMPLE_LENGTH = 1_000;

/** True for a byte string that contains control characters. */
export const isBinary = (text: string): boolean => BINARY.test(text.slice(0, SAMPLE_LENGTH));

const toArray = (bytes: Bytes): Uint8Array => Uint8Array.from(bytes, (byte) => byte.charCodeAt(0));

/**
 * Prints a value, and may stop anywhere after `budget` characters. The budget shrinks with each level of nesting, so
 * printing terminates for cyclic values too.
 */
function print(value: unknown, budget: number): string {
  switch (kindOf(value)) {
    case undefined:
      return classOf(value);
    case 'undefined':
      return 'nothing';
    case 'string':
      return printString(value as string, budget);
    case 'number':
      return Object.is(value, -0) ? '-0' : String(value);
    case 'bigint':
      return `${value}n`;
    case 'null':
    case 'boolean':
      return String(value);
    case 'bytes':
      return printBytes(value as Uint8Array, budget);
    case 'array':
      return printList('[', value as readonly unknown[], ']', budget, print);
    case 'log':
      return printList('⟨', value as Log<unknown>, '⟩', budget, print);
    case 'set':
      return printList('Set {', value as AnySet, '}', budget, print);
    case 'map':
      return printList('Map {', value as AnyMap, '}', budget, printEntry);
    case 'orderedMap':
      return printList('OrderedMap {', value as AnyOrderedMap, '}', budget, printEntry);
    case 'record':
      return printList(
        '{',
        Object.entries(value as PlainRecord),
        '}',
        budget,
        ([key, content], remaining) => {
          const name = IDENTIFIER.test(key) ? key : JSON.stringify(key);
          return `${name}: ${print(content, remaining - name.length)}`;
        },
      );
  }
}

function printString(text: string, budget: number): string {
  const shown = text.slice(0, Math.max(budget, 0) + 1);
  return isBinary(text) ? printBytes(toArray(shown), budget, text.length) : JSON.stringify(shown);
}

function printEntry([key, content]: readonly [unknown, unknown], budget: number): string {
  const name = print(key, budget);
  return `${name} → ${print(content, budget - name.length)}`;
}

function printBytes(bytes: Uint8Array, budget: number, length = bytes.length): string {
  const shown = bytes.subarray(0, Math.max(budget, 0));
  return `${length} bytes ${Array.from(shown, (b) => b.toString(16).padStart(2, '0')).join('')}`;
}

function printList<T>(
  open: string,
  items: Iterable<T>,
  close: string,
  budget: number,
  printItem: (item: T, budget: number) => string,
): string {
  let text = open;
  let separator = '';
  for (const item of items) {
    text += separator;
    if (text.length > budget) return text;
    text += printItem(item, budget - text.length);
    separator = ', ';
  }
  return text + close;
}
