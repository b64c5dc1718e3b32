/**
 * # Differences
 *
 * Finds the first place where two values differ, and shows both values there. It is slower than `equal`, so it is
 * used only after a comparison has failed.
 */
import { type Bytes, isBytes } from './bytes.ts';
import { equal, unmatchedElements, unmatchedEntries } from './equal.ts';
import { classOf, kindOf } from './kind.ts';
import type { Log } from './log.ts';
import type { OrderedMap } from './orderedMap.ts';

/** A place where two values differ, and what each has there; `undefined` if it has nothing. */
export interface Difference {
  /** Such as `.hosts[2].votes.get(3).ballot`; empty when the values differ as a whole. */
  readonly path: string;
  readonly expected: unknown;
  readonly actual: unknown;
}

/**
 * The first place where two values differ; nothing if and only if they are equal.
 *
 * @throws TypeError where `equal` does.
 */
export function difference(expected: unknown, actual: unknown, path = ''): Difference | undefined {
  if (equal(expected, actual)) return undefined;
  const kind = kindOf(expected);
  if (kind === kindOf(actual)) {
    switch (kind) {
      case 'array':
        return inSequence(expected as readonly unknown[], actual as readonly unknown[], path);
      case 'log':
        return inSequence([...(expected as Log<unknown>)], [...(actual as Log<unknown>)], path);
      case 'bytes':
        return inSequence([...(expected as Uint8Array)], [...(actual as Uint8Array)], path);
      case 'record':
        return inRecord(expected as PlainRecord, actual as PlainRecord, path);
      case 'map':
        return inMap(expected as AnyMap, actual as AnyMap, path);
      case 'set':
        return inSet(expected as AnySet, actual as AnySet, path);
      case 'orderedMap':
        return inOrderedMap(expected as AnyOrderedMap, actual as AnyOrderedMap, path);
    }
  }
  return { path, expected, actual };
}

/** Values of at most this many characters are shown whole. */
const SHORT = 90;

const isShort = (value: unknown): boolean => print(value, SHORT).length <= SHORT;

/**
 * Lines that say what was expected of something, and what is there. Long values are shown where they first differ.
 * `bound` is such as `at most`, if the values need not be equal.
 */
export function tellDifference(what: string, expected: unknown, actual: unknown, bound?: string) {
  const first = bound === undefined ? difference(expected, actual) : undefined;
  const shown = first && !(isShort(expected) && isShort(actual)) ? first : { expected, actual };
  const [wanted, found] = showBoth(shown.expected, shown.actual);
  const path = first?.path ? `${shown === first ? ':' : ', first in'} ${first.path}` : '';
  return [
    `at        ${what}${path}`,
    `expected  ${bound ? `${bound} ` : ''}${wanted}`,
    `actual    ${found}`,
  ];
}

/** Each field or entry that differs between two values, as `path: before → after`. */
export function* tellChanges(before: unknown, after: unknown, path: string): Generator<string> {
  const first = difference(before, after, path);
  if (first === undefined) return;
  const kind = kindOf(before) === kindOf(after) ? kindOf(after) : undefined;
  const isWhole = isShort([before, after]);
  if (kind === 'map' || (kind === 'record' && !isWhole)) {
    const [was, is] = [entriesIn(before), entriesIn(after)];
    for (const key of new Set([...was.keys(), ...is.keys()])) {
      const inside = kind === 'map' ? `.get(${show(key)})` : field(String(key));
      yield* tellChanges(was.get(key), is.get(key), path + inside);
    }
  } else if (isWhole) yield `${path}: ${showBoth(before, after).join(' → ')}`;
  else yield `${first.path}: ${showBoth(first.expected, first.actual).join(' → ')}`;
}

const entriesIn = (value: unknown): AnyMap =>
  kindOf(value) === 'map' ? (value as AnyMap) : new Map(Object.entries(value as PlainRecord));

type PlainRecord = Readonly<Record<string, unknown>>;
type AnyMap = ReadonlyMap<unknown, unknown>;
type AnySet = ReadonlySet<unknown>;
type AnyOrderedMap = OrderedMap<unknown>;

function inSequence(
  expected: readonly unknown[],
  actual: readonly unknown[],
  path: string,
): Difference | undefined {
  const common = Math.min(expected.length, actual.length);
  for (let index = 0; index < common; index++) {
    const at = difference(expected[index], actual[index], `${path}[${index}]`);
    if (at) return at;
  }
  // One is longer, so its next item is the place, unless that item looks like nothing itself.
  return (
    difference(expected[common], actual[common], `${path}[${common}]`)
    ?? difference(expected.length, actual.length, `${path}.length`)
  );
}

function inRecord(
  expected: PlainRecord,
  actual: PlainRecord,
  path: string,
): Difference | undefined {
  for (const key of new Set([...Object.keys(expected), ...Object.keys(actual)])) {
    const of = (record: PlainRecord) => (Object.hasOwn(record, key) ? record[key] : undefined);
    const at =
      difference(of(expected), of(actual), `${path}${field(key)}`)
      ?? difference(
        Object.hasOwn(expected, key),
        Object.hasOwn(actual, key),
        `${path}.has(${show(key)})`,
      );
    if (at) return at;
  }
  return undefined;
}

function inMap(expected: AnyMap, actual: AnyMap, path: string): Difference | undefined {
  const [missing, added] = unmatchedEntries(expected, actual);
  const entry = missing[0] ?? added[0];
  if (entry === undefined) return undefined;
  const [key] = entry;
  const there = missing.find(([other]) => equal(key, other));
  const here = added.find(([other]) => equal(key, other));
  return (
    difference(there?.[1], here?.[1], `${path}.get(${show(key)})`)
    ?? difference(there !== undefined, here !== undefined, `${path}.has(${show(key)})`)
  );
}

function inOrderedMap(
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

function inSet(expected: AnySet, actual: AnySet, path: string): Difference | undefined {
  const [missing, added] = unmatchedElements(expected, actual);
  const [rest, inExpected] = missing.length > 0 ? [missing, true] : [added, false];
  return rest.length === 0
    ? undefined
    : { path: `${path}.has(${show(rest[0])})`, expected: inExpected, actual: !inExpected };
}

const IDENTIFIER = /^[\p{ID_Start}$_][\p{ID_Continue}$]*$/u;

const field = (key: string): string => (IDENTIFIER.test(key) ? `.${key}` : `[${show(key)}]`);

/**
 * A value as one short line of at most `limit` characters. It accepts anything and never throws. Byte strings that
 * are not text are shown as bytes.
 */
export function show(value: unknown, limit = 120): string {
  const text = print(value, limit);
  return text.length > limit ? `${text.slice(0, limit - 1)}…` : text;
}

/** If two values begin with this number of equal characters or bytes, most of them are left out. */
const LONG_BEGINNING = 48;
const KEPT = 8;

/**
 * Two different values, each as one short line. Both are shown in the same form and from where they differ, so that
 * the lines show the difference.
 */
export function showBoth(expected: unknown, actual: unknown): readonly [string, string] {
  const [a, b] = inOneForm(expected, actual);
  if (kindOf(a) !== kindOf(b) || !isSequence(a) || !isSequence(b)) {
    // The length of bytes looks like the beginning of the bytes themselves.
    const isMixed = isSequence(a) !== isSequence(b);
    const tell = (value: unknown): string =>
      isMixed && typeof value === 'number' ? `the number ${value}` : show(value);
    return [tell(a), tell(b)];
  }
  let same = 0;
  while (same < a.length && a[same] === b[same]) same++;
  if (same < LONG_BEGINNING) return [show(a), show(b)];
  const start = same - KEPT;
  const from = `from ${typeof a === 'string' ? 'character' : 'byte'} ${start} on: `;
  return [from + show(a.slice(start)), from + show(b.slice(start))];
}

/** Turns byte strings into arrays, if one of the two is binary. */
function inOneForm(...both: readonly [unknown, unknown]): readonly [unknown, unknown] {
  if (!both.some((value) => isSequence(value) && (typeof value !== 'string' || isBinary(value)))) {
    return both;
  }
  const [a, b] = both.map((value) => (isBytes(value) ? toArray(value) : value));
  return [a, b];
}

const isSequence = (value: unknown): value is string | Uint8Array =>
  typeof value === 'string' || value instanceof Uint8Array;

// biome-ignore lint/suspicious/noControlCharactersInRegex: they tell bytes from text.
const BINARY = /^(?=.*[\0-\x08\x0e-\x1f])[\0-\xff]+$/s;
/** Of a long string, only the beginning is looked at. */
const LOOKED_AT = 1_000;

/** Whether a string is a byte string that is no text: it has control characters. */
export const isBinary = (text: string): boolean => BINARY.test(text.slice(0, LOOKED_AT));

const toArray = (bytes: Bytes): Uint8Array => Uint8Array.from(bytes, (byte) => byte.charCodeAt(0));

/**
 * The value as text, which may be cut off anywhere once it is longer than `room`. Every level of
 * nesting has less room than the one around it, so a value within itself ends there too.
 */
function print(value: unknown, room: number): string {
  switch (kindOf(value)) {
    case undefined:
      return classOf(value);
    case 'undefined':
      return 'nothing';
    case 'string':
      return printString(value as string, room);
    case 'number':
      return Object.is(value, -0) ? '-0' : String(value);
    case 'bigint':
      return `${value}n`;
    case 'null':
    case 'boolean':
      return String(value);
    case 'bytes':
      return printBytes(value as Uint8Array, room);
    case 'array':
      return printList('[', value as readonly unknown[], ']', room, print);
    case 'log':
      return printList('⟨', value as Log<unknown>, '⟩', room, print);
    case 'set':
      return printList('Set {', value as AnySet, '}', room, print);
    case 'map':
      return printList('Map {', value as AnyMap, '}', room, printEntry);
    case 'orderedMap':
      return printList('OrderedMap {', value as AnyOrderedMap, '}', room, printEntry);
    case 'record':
      return printList(
        '{',
        Object.entries(value as PlainRecord),
        '}',
        room,
        ([key, content], left) => {
          const name = IDENTIFIER.test(key) ? key : JSON.stringify(key);
          return `${name}: ${print(content, left - name.length)}`;
        },
      );
  }
}

function printString(text: string, room: number): string {
  const shown = text.slice(0, Math.max(room, 0) + 1);
  return isBinary(text) ? printBytes(toArray(shown), room, text.length) : JSON.stringify(shown);
}

function printEntry([key, content]: readonly [unknown, unknown], room: number): string {
  const name = print(key, room);
  return `${name} → ${print(content, room - name.length)}`;
}

function printBytes(bytes: Uint8Array, room: number, length = bytes.length): string {
  const shown = bytes.subarray(0, Math.max(room, 0));
  return `${length} bytes ${Array.from(shown, (b) => b.toString(16).padStart(2, '0')).join('')}`;
}

function printList<T>(
  open: string,
  items: Iterable<T>,
  close: string,
  room: number,
  printItem: (item: T, room: number) => string,
): string {
  let text = open;
  let separator = '';
  for (const item of items) {
    text += separator;
    if (text.length > room) return text;
    text += printItem(item, room - text.length);
    separator = ', ';
  }
  return text + close;
}
