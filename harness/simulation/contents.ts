/**
 * # What a value contains
 *
 * Plain data is made of parts: those of a record or a map have keys, those of a list are in an order, and a
 * set has elements. Here they are all entries, of which a value of the same kind can be made again.
 */
import { InsertionOrderMap } from '../../spec/framework/insertionOrderMap.ts';
import { kindOf } from '../../spec/framework/kind.ts';
import { Log } from '../../spec/framework/log.ts';
import { OrderedMap } from '../../spec/framework/orderedMap.ts';

/** An element of a set is its own key, an item of a list has its place. */
export type Entry = readonly [key: unknown, part: unknown];

export interface Contents {
  readonly entries: readonly Entry[];
  /** Whether two values that differ in the order of entries are equal. */
  readonly hasNoOrder: boolean;
  make(entries: readonly Entry[]): unknown;
}

const partOf = ([, part]: Entry): unknown => part;

/** Nothing for a value without parts. */
export function contentsOf(value: unknown): Contents | undefined {
  const contents = (
    entries: Iterable<Entry>,
    make: Contents['make'],
    hasNoOrder = false,
  ): Contents => ({ entries: [...entries], hasNoOrder, make });
  switch (kindOf(value)) {
    case 'record':
      return contents(
        Object.entries(value as object),
        (entries) => Object.fromEntries(entries as readonly (readonly [string, unknown])[]),
        true,
      );
    case 'map':
      return contents(
        value as ReadonlyMap<unknown, unknown>,
        value instanceof InsertionOrderMap
          ? (entries) => InsertionOrderMap.from(entries as readonly (readonly [string, unknown])[])
          : (entries) => new Map(entries),
        true,
      );
    case 'set':
      return contents(
        (value as ReadonlySet<unknown>).entries(),
        (entries) => new Set(entries.map(partOf)),
        true,
      );
    case 'array':
      return contents((value as readonly unknown[]).entries(), (entries) => entries.map(partOf));
    case 'log':
      return contents([...(value as Log<unknown>)].entries(), (entries) =>
        Log.of(...entries.map(partOf)),
      );
    case 'orderedMap':
      return contents(value as OrderedMap<unknown>, (entries) =>
        OrderedMap.from(entries as readonly (readonly [bigint, unknown])[]),
      );
    default:
      return undefined;
  }
}

/** The value with each key and part replaced. */
export function mapParts<T>(value: T, replace: (part: unknown) => unknown): T {
  const contents = contentsOf(value);
  if (contents === undefined) return value;
  return contents.make(contents.entries.map(([key, part]) => [replace(key), replace(part)])) as T;
}

/** An equal value that shares no object with this one, except for byte arrays. */
export const deepCopy = <T>(value: T): T => mapParts(value, deepCopy);
