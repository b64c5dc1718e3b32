/**
 * # Values in ITF
 *
 * The expressions of the Informal Trace Format (ADR 15 of Apalache), which TLA+ and Quint tools read
 * and write. It has no bytes and no absence: bytes become hexadecimal text, and what is absent the
 * variant `None`, as in Quint.
 */

import { UnreadableError } from '../../../impl/framework/json.ts';
import { show } from '../../../spec/framework/difference.ts';
import { equal } from '../../../spec/framework/equal.ts';
import { kindOf, MAX_DEPTH } from '../../../spec/framework/kind.ts';

export type ItfValue =
  | boolean
  | string
  | number
  | readonly ItfValue[]
  | { readonly [field: string]: ItfValue };

const NONE: ItfValue = { tag: 'None', value: { '#tup': [] } };

export function toItfValue(value: unknown): ItfValue {
  const items = (all: unknown): readonly ItfValue[] =>
    Array.from(all as Iterable<unknown>, toItfValue);
  switch (kindOf(value)) {
    case 'undefined':
      return NONE;
    case 'boolean':
    case 'string':
      return value as boolean | string;
    case 'number':
      return Number.isSafeInteger(value) ? { '#bigint': String(value) } : unserializable(value);
    case 'bigint':
      return { '#bigint': String(value) };
    case 'bytes':
      return Buffer.from(value as Uint8Array).toString('hex');
    case 'array':
    case 'log':
      return items(value);
    case 'set':
      return { '#set': items(value) };
    case 'map':
    case 'orderedMap':
      return { '#map': items(value) };
    case 'record':
      return recordToItf(Object.entries(value as object));
    default:
      return unserializable(value);
  }
}

const unserializable = (value: unknown): ItfValue => ({ '#unserializable': show(value) });

/** Names that begin with `#` are the format's own. */
const recordToItf = (entries: readonly (readonly [string, unknown])[]): ItfValue =>
  entries.some(([name]) => name.startsWith('#') || name === '__proto__')
    ? { '#map': entries.map(([name, value]) => [name, toItfValue(value)]) }
    : Object.fromEntries(entries.map(([name, value]) => [name, toItfValue(value)]));

/**
 * What a value means, so that two that mean the same are equal. Tools differ in how they write them:
 * an integer may be big or not, a sequence a list or a tuple, a function from strings a map or a
 * record, an optional value `Some` or the value itself, a variant without content its name, and a text
 * a value of a type that has no others, such as `a_OF_HOST`.
 *
 * Throws an UnreadableError where it is no value of the format.
 */
export function fromItfValue(json: unknown, depth = 0): unknown {
  if (depth > MAX_DEPTH) throw new UnreadableError('a value is nested too deeply');
  if (typeof json === 'number') return Number.isSafeInteger(json) ? BigInt(json) : json;
  if (typeof json === 'string') return json.replace(UNINTERPRETED, '');
  if (typeof json !== 'object' || json === null) return json;
  const read = (value: unknown): unknown => fromItfValue(value, depth + 1);
  if (Array.isArray(json)) return json.map(read);
  const entries = Object.entries(json);
  const [name, content] = entries[0] ?? [];
  if (name?.startsWith('#')) return readMarked(name, content, read);
  if (equal(json, UNIT)) return [];
  if (entries.length === 2 && 'tag' in json && 'value' in json) {
    if (json.tag === 'None') return undefined;
    if (json.tag === 'Some') return read(json.value);
    if (UNITS.some((unit) => equal(unit, json.value))) return json.tag;
  }
  return recordOf(entries.map(([field, value]) => [field, read(value)]));
}

/** How Apalache names the type of a value that is nothing but a name. */
const UNINTERPRETED = /_OF_[A-Z_][A-Z0-9_]*$/;

/** The empty tuple of Quint, as Apalache has it. */
const UNIT = { tag: 'UNIT' };

/** What Quint and Apalache write as the content of a variant that has none. */
const UNITS: readonly unknown[] = [{}, { '#tup': [] }, UNIT, 'U_OF_UNIT'];

/** Absent fields are left out. */
const recordOf = (entries: readonly (readonly [string, unknown])[]): object =>
  Object.fromEntries(entries.filter(([, value]) => value !== undefined));

function readMarked(name: string, content: unknown, read: (json: unknown) => unknown): unknown {
  if (name === '#bigint' && typeof content === 'string' && /^-?\d{1,10000}$/.test(content)) {
    return BigInt(content);
  }
  if (name === '#unserializable') return { [name]: content };
  if (Array.isArray(content)) {
    if (name === '#tup') return content.map(read);
    if (name === '#set') return new Set(content.map(read));
    if (name === '#map' && content.every((pair) => Array.isArray(pair) && pair.length === 2)) {
      const entries = content.map(([key, value]) => [read(key), read(value)] as const);
      const isNamed = (entry: readonly [unknown, unknown]): entry is readonly [string, unknown] =>
        typeof entry[0] === 'string';
      return entries.every(isNamed) ? recordOf(entries) : new Map(entries);
    }
  }
  throw new UnreadableError(`${show(name)} is not followed by what belongs to it`);
}
