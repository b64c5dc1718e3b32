/**
 * # Shadows of mutable data
 *
 * Durable hosts use shadows to find what a step has changed; see `delta.ts`. A shadow records what a value contained at
 * one time, in a form that is fast to compare with the value later. It never changes, so successive shadows share their
 * parts. A value that cannot change is its own shadow, and is compared by identity. All others have a {@link Copy}.
 *
 * Comparing visits every mutable part. Proxies could record writes instead, but they miss those through a reference to
 * the original object, and they break `===` and `structuredClone`.
 */
import { equal } from '../../spec/framework/equal.ts';
import { type DataKind, kindOf, notDataError } from '../../spec/framework/kind.ts';
import { fromJson, toJson } from './json.ts';

export type Shadow = unknown;

type List = readonly unknown[];
type PlainRecord = Readonly<Record<string, unknown>>;

/** The contents of a value, in order of iteration. Bytes and ordered maps have one item: a clone of the value. */
export class Copy {
  readonly kind: DataKind;
  /** The keys of a record or a map, or the elements of a set. */
  readonly keys: Shadow[];
  /** The items of a list, or the value for each key. */
  readonly items: Shadow[];

  constructor(kind: DataKind, keys: Shadow[], items: Shadow[]) {
    this.kind = kind;
    this.keys = keys;
    this.items = items;
  }
}

export const isObject = (value: unknown): value is object =>
  typeof value === 'object' && value !== null;

/** Copies the top level of a collection or a record. Returns `undefined` for any other value. */
export function shallowCopy(value: unknown): Copy | undefined {
  const kind = kindOf(value);
  switch (kind) {
    case 'array':
      return new Copy(kind, [], [...(value as List)]);
    case 'set':
      return new Copy(kind, [...(value as ReadonlySet<unknown>)], []);
    case 'map': {
      const map = value as ReadonlyMap<unknown, unknown>;
      return new Copy(kind, [...map.keys()], [...map.values()]);
    }
    case 'record': {
      // `Object.values` would sort the keys of a large record a second time.
      const keys = Object.keys(value as object);
      const items = keys.map((key) => (value as PlainRecord)[key]);
      return new Copy(kind, keys, items);
    }
    default:
      return undefined;
  }
}

/** Throws a TypeError if the value is not plain data. */
export function shadowOf(value: unknown): Shadow {
  const kind = kindOf(value);
  if (kind === undefined) throw notDataError(value);
  if (!isObject(value)) return value;
  const copy = shallowCopy(value);
  if (copy === undefined) return new Copy(kind, [], [fromJson(toJson(value))]);
  return valueOrCopy(value, new Copy(kind, copy.keys.map(shadowOf), copy.items.map(shadowOf)));
}

/** It is faster to compare a list of this length than to search it for getters. */
const LONG_LIST = 256;

/** Returns the value itself if it cannot change, and otherwise `copy`, which has the shadows of its parts. */
export function valueOrCopy(value: object, copy: Copy): Shadow {
  const { kind, items } = copy;
  const isImmutable =
    (kind === 'record' || (kind === 'array' && items.length < LONG_LIST))
    && Object.isFrozen(value)
    && !items.some((item) => item instanceof Copy)
    && Object.keys(value).every((key) => !Object.getOwnPropertyDescriptor(value, key)?.get);
  return isImmutable ? value : copy;
}

/** Returns the value that a shadow has recorded. It shares parts with the shadow, and must not be mutated. */
export function recordedValue(shadow: Shadow): unknown {
  if (!(shadow instanceof Copy)) return shadow;
  const keys = shadow.keys.map(recordedValue);
  const items = shadow.items.map(recordedValue);
  switch (shadow.kind) {
    case 'array':
      return items;
    case 'set':
      return new Set(keys);
    case 'map':
      return new Map(keys.map((key, index) => [key, items[index]]));
    case 'record':
      return Object.fromEntries(keys.map((key, index) => [key, items[index]]));
    default:
      return items[0];
  }
}

/**
 * True only if the value is as the shadow has recorded it. It is also false for an equal value with another order of
 * keys, or with other immutable objects.
 */
export const isUnchanged = (shadow: Shadow, value: unknown): boolean =>
  Object.is(shadow, value) || (shadow instanceof Copy && hasContents(value, shadow));

function hasContents(value: unknown, { kind, keys, items }: Copy): boolean {
  // Looking up the prototype, as `kindOf` does, takes longer than comparing a short record.
  const isPlainRecord = isObject(value) && value.constructor === Object;
  if (kind !== (isPlainRecord ? 'record' : kindOf(value))) return false;
  if (kind === 'array') return areUnchanged(items, value as List);
  if (kind === 'record') return hasFields(value as PlainRecord, keys, items);
  const copy = shallowCopy(value);
  if (copy === undefined) return equal(items[0], value);
  return areUnchanged(keys, copy.keys) && areUnchanged(items, copy.items);
}

function hasFields(record: PlainRecord, keys: List, items: List): boolean {
  let index = 0;
  for (const key in record) {
    if (key !== keys[index] || !isUnchanged(items[index], record[key])) return false;
    index++;
  }
  return index === keys.length;
}

const areUnchanged = (shadows: List, values: List): boolean =>
  shadows.length === values.length && countUnchanged(shadows, 0, values, 0) === values.length;

/** Counts the consecutive unchanged items from these indices on, up to `limit`. */
export function countUnchanged(
  shadows: List,
  from: number,
  values: List,
  to: number,
  limit = values.length,
): number {
  const end = Math.min(shadows.length - from, values.length - to, limit);
  let count = 0;
  while (count < end && isUnchanged(shadows[from + count], values[to + count])) count++;
  return count;
}
