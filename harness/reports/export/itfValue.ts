/**
 * # Values in ITF
 *
 * The expressions of the Informal Trace Format (ADR 15 of Apalache), which TLA+ and Quint tools read and write. ITF has
 * neither bytes nor `undefined`. Bytes become a hexadecimal string, and `undefined` becomes the variant `None`, as in
 * Quint.
 */

import { UnreadableError } from '../../../impl/framework/json.ts';
import { show } from '../../../spec/framework/difference.ts';
import { equal } from '../../../spec/framework/equal.ts';
import { kindOf, MAX_DEPTH } from '../../../spec/framework/kind.ts';

export type ItfValue =
  boolean | string | number | readonly ItfValue[] | { readonly [field: string]: ItfValue };

const NONE: ItfValue = { tag: 'None', value: { '#tup': [] } };

export function toItfValue(value: unknown): ItfValue {
  const items = (collection: unknown): readonly ItfValue[] =>
    Array.from(collection as Iterable<unknown>, toItfValue);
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

/** ITF reserves field names that start with `#`, so such records are written as maps. */
const recordToItf = (entries: readonly (readonly [string, unknown])[]): ItfValue =>
  entries.some(([name]) => name.startsWith('#') || name === '__proto__')
    ? { '#map': entries.map(([name, value]) => [name, toItfValue(value)]) }
    : Object.fromEntries(entries.map(([name, value]) => [name, toItfValue(value)]));

/**
 * Parses an ITF value into a normal form, so that equivalent values are equal. Tools differ in how they write:
 *
 * - an integer: as a number or a `#bigint`;
 * - a sequence: as a list or a tuple;
 * - a function from strings: as a map or a record;
 * - an optional value: as `Some` or the value itself;
 * - a variant without content: as a variant or its name;
 * - a string: as itself or a value of an uninterpreted type, such as `a_OF_HOST`.
 *
 * Throws an UnreadableError if `json` is not valid ITF.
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
  if (name?.startsWith('#')) return readTagged(name, content, read);
  if (equal(json, UNIT)) return [];
  if (entries.length === 2 && 'tag' in json && 'value' in json) {
    if (json.tag === 'None') return undefined;
    if (json.tag === 'Some') return read(json.value);
    if (UNITS.some((unit) => equal(unit, json.value))) return json.tag;
  }
  return recordOf(entries.map(([field, value]) => [field, read(value)]));
}

/** The suffix that Apalache adds to values of uninterpreted types. */
const UNINTERPRETED = /_OF_[A-Z_][A-Z0-9_]*$/;

/** Quint's empty tuple, as Apalache writes it. */
const UNIT = { tag: 'UNIT' };

/** The ways in which Quint and Apalache write the content of an empty variant. */
const UNITS: readonly unknown[] = [{}, { '#tup': [] }, UNIT, 'U_OF_UNIT'];

/** Absent fields are left out. */
const recordOf = (entries: readonly (readonly [string, unknown])[]): object =>
  Object.fromEntries(entries.filter(([, value]) => value !== undefined));

function readTagged(name: string, content: unknown, read: (json: unknown) => unknown): unknown {
  if (name === '#bigint' && typeof content === 'string' && /^-?\d{1,10000}$/.test(content)) {
    return BigInt(content);
  }
  if (name === '#unserializable') return { [name]: content };
  if (Array.isArray(content)) {
    if (name === '#tup') return content.map(read);
    if (name === '#set') return new Set(content.map(read));
    if (name === '#map' && content.every((pair) => Array.isArray(pair) && pair.length === 2)) {
      const entries = content.map(([key, value]) => [read(key), read(value)] as const);
      const hasStringKey = (
        entry: readonly [unknown, unknown],
      ): entry is readonly [string, unknown] => typeof entry[0] === 'string';
      return entries.every(hasStringKey) ? recordOf(entries) : new Map(entries);
    }
  }
  throw new UnreadableError(`${show(name)} is not followed by a valid value`);
}
