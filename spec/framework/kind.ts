/**
 * # Kinds of values
 *
 * States and messages are plain data: primitives, arrays, records, maps, sets, bytes, logs and ordered maps. The
 * functions that compare, print or hash values support only these kinds and reject all others. An object of another
 * class may have private fields, so different objects could look equal.
 */

import { InsertionOrderMap } from './insertionOrderMap.ts';
import { Log } from './log.ts';
import { OrderedMap } from './orderedMap.ts';
import { builtInClassOf } from './realms.ts';

export type DataKind =
  | 'undefined'
  | 'null'
  | 'boolean'
  | 'number'
  | 'bigint'
  | 'string'
  | 'array'
  | 'record'
  | 'map'
  | 'set'
  | 'bytes'
  | 'log'
  | 'orderedMap';

/** Returns the kind of a value, or `undefined` for a function, a symbol, or an object of an unknown class. */
export function kindOf(value: unknown): DataKind | undefined {
  if (value === null) return 'null';
  const type = typeof value;
  if (type === 'object') return kindOfObject(value as object);
  return type === 'function' || type === 'symbol' ? undefined : type;
}

function kindOfObject(value: object): DataKind | undefined {
  const prototype = Object.getPrototypeOf(value);
  switch (prototype) {
    case Object.prototype:
    case null:
      return 'record';
    case Array.prototype:
      return 'array';
    case Map.prototype:
    case InsertionOrderMap.prototype:
      return 'map';
    case Set.prototype:
      return 'set';
    case Log.prototype:
      return 'log';
    case OrderedMap.prototype:
      return 'orderedMap';
  }
  // Node's `Buffer` is a class derived from this one, without private fields.
  if (value instanceof Uint8Array) return 'bytes';
  if (!otherKinds.has(prototype))
    otherKinds.set(prototype, BUILT_IN_KINDS.get(builtInClassOf(prototype)));
  return otherKinds.get(prototype);
}

const BUILT_IN_KINDS: ReadonlyMap<string | undefined, DataKind> = new Map([
  ['Object', 'record'],
  ['Array', 'array'],
  ['Map', 'map'],
  ['Set', 'set'],
]);

/** A cache for all other prototypes, such as those of another realm. */
const otherKinds = new WeakMap<object, DataKind | undefined>();

/** The class of a value that is not plain data, for messages. */
export const classOf = (value: unknown): string =>
  typeof value === 'object' && value !== null
    ? `an object of class ${value.constructor?.name || 'without a name'}`
    : `a ${typeof value}`;

/** Values nested deeper than this are taken to be cyclic. */
export const MAX_DEPTH = 1000;

/** The error for a value that is not plain data. */
export const notDataError = (value: unknown): TypeError =>
  new TypeError(`${classOf(value)} is not plain data, so its contents cannot be inspected`);

/** The error for a value that contains itself. */
export const tooDeepError = (): TypeError =>
  new TypeError(`a value nested more than ${MAX_DEPTH} deep, possibly cyclic, is not data`);
