/**
 * # Plain data as JSON, and back
 *
 * JSON has no maps, sets, bytes, big integers or `undefined`. Each is encoded as an object with a single key that names
 * its type. All other values are written unchanged, to stay human-readable.
 */
/// <reference lib="es2026.typedarrays" />
import { kindOf, notDataError } from '../../spec/framework/kind.ts';
import { OrderedMap } from '../../spec/framework/orderedMap.ts';

/** The input is not a valid encoding. */
export class UnreadableError extends Error {
  override readonly name = 'UnreadableError';
}

/** The input uses a type tag that this release does not know. */
export class UnknownKindError extends UnreadableError {}

/** Encodes a value. Throws a TypeError if any part of it is not plain data. */
export function toJson(value: unknown): unknown {
  switch (kindOf(value)) {
    case 'undefined':
      return { $undefined: true };
    case 'null':
    case 'boolean':
    case 'string':
      return value;
    case 'number':
      return Number.isFinite(value) && !Object.is(value, -0)
        ? value
        : { $number: formatNumber(value) };
    case 'bigint':
      return { $bigint: String(value) };
    case 'bytes':
      return { $bytes: Buffer.from(value as Uint8Array).toString('hex') };
    case 'array':
      // Spreading fills holes with `undefined`. JSON would turn them into `null`.
      return [...(value as readonly unknown[])].map(toJson);
    case 'map':
      return { $map: [...(value as ReadonlyMap<unknown, unknown>)].map(toJson) };
    case 'orderedMap':
      return { $orderedMap: [...(value as OrderedMap<unknown>)].map(toJson) };
    case 'set':
      return { $set: [...(value as ReadonlySet<unknown>)].map(toJson) };
    case 'record':
      return recordToJson(Object.entries(value as object));
    case 'log':
    case undefined:
      throw notDataError(value);
  }
}

const formatNumber = (value: unknown): string => (Object.is(value, -0) ? '-0' : String(value));

/** A record whose keys could be mistaken for type tags is encoded as a list of entries. */
function recordToJson(entries: readonly (readonly [string, unknown])[]): unknown {
  const encoded = entries.map(([key, value]) => [key, toJson(value)] as const);
  return entries.some(([key]) => key.startsWith('$') || key === '__proto__')
    ? { $record: encoded }
    : Object.fromEntries(encoded);
}

/** Returns the name of the first field that is not entirely plain data. */
export const findNonPlainField = (record: Readonly<Record<string, unknown>>): string | undefined =>
  Object.keys(record).find((name) => {
    try {
      toJson(record[name]);
      return false;
    } catch {
      return true;
    }
  });

/** The inverse of {@link toJson}. Throws an UnreadableError on invalid input. */
export function fromJson(json: unknown): unknown {
  if (Array.isArray(json)) return json.map(fromJson);
  if (typeof json !== 'object' || json === null) {
    if (['string', 'number', 'boolean'].includes(typeof json) || json === null) return json;
    throw new UnreadableError(`a ${typeof json} is not JSON`);
  }
  const entries = Object.entries(json);
  const [key = '', content] = entries[0] ?? [];
  if (!key.startsWith('$')) {
    return Object.fromEntries(entries.map(([name, value]) => [name, fromJson(value)]));
  }
  const read = READERS[key];
  if (read === undefined || entries.length > 1)
    throw new UnknownKindError(`${key} is not a known type tag`);
  return read(content);
}

const readItems = (json: unknown): readonly unknown[] => {
  if (Array.isArray(json)) return json.map(fromJson);
  throw new UnreadableError('a map, set or record must be encoded as a list');
};

const readPairs = (json: unknown): readonly (readonly [unknown, unknown])[] =>
  readItems(json).map((pair) => {
    if (Array.isArray(pair) && pair.length === 2) return [pair[0], pair[1]];
    throw new UnreadableError('an entry must be a pair');
  });

const readString = (json: unknown, pattern: RegExp): string => {
  if (typeof json === 'string' && pattern.test(json)) return json;
  throw new UnreadableError(`${JSON.stringify(json)} is malformed`);
};

function orderedMap(entries: readonly (readonly [unknown, unknown])[]): OrderedMap<unknown> {
  const read = entries.map(([key, value]): [bigint, unknown] => {
    if (typeof key === 'bigint' && key >= 0n && key >> 64n === 0n) return [key, value];
    throw new UnreadableError('a key of an ordered map must be an unsigned 64-bit integer');
  });
  return OrderedMap.from(read);
}

const READERS: Readonly<Record<string, (json: unknown) => unknown>> = {
  $undefined: () => undefined,
  $number: (json) => Number(readString(json, /^(?:NaN|-?Infinity|-0)$/)),
  $bigint: (json) => BigInt(readString(json, /^-?\d+$/)),
  $bytes: (json) => Uint8Array.fromHex(readString(json, /^([0-9a-f]{2})*$/)),
  $map: (json) => new Map(readPairs(json)),
  $orderedMap: (json) => orderedMap(readPairs(json)),
  $set: (json) => new Set(readItems(json)),
  $record: (json) =>
    Object.fromEntries(readPairs(json).map(([key, value]) => [String(key), value])),
};
