/**
 * # A uniform view of containers
 *
 * Presents a record, map, list or set as a list of entries, from which a container of the same kind can be rebuilt.
 */
import { InsertionOrderMap } from '../../../spec/framework/insertionOrderMap.ts';
import { kindOf } from '../../../spec/framework/kind.ts';
import { Log } from '../../../spec/framework/log.ts';
import { OrderedMap } from '../../../spec/framework/orderedMap.ts';

/** The key of a set element is the element itself; the key of a list item is its index. */
export type ContainerEntry = readonly [key: unknown, part: unknown];

export interface ContainerContents {
  readonly entries: readonly ContainerEntry[];
  /** True if the order of the entries does not affect equality. */
  readonly hasNoOrder: boolean;
  make(entries: readonly ContainerEntry[]): unknown;
}

const partOf = ([, part]: ContainerEntry): unknown => part;

/** Returns `undefined` if the value is not a container. */
export function contentsOf(value: unknown): ContainerContents | undefined {
  const contents = (
    entries: Iterable<ContainerEntry>,
    make: ContainerContents['make'],
    hasNoOrder = false,
  ): ContainerContents => ({ entries: [...entries], hasNoOrder, make });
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

/** Returns a copy of a container with `replace` applied to each key and part. Other values are returned unchanged. */
export function mapParts<T>(value: T, replace: (part: unknown) => unknown): T {
  const contents = contentsOf(value);
  if (contents === undefined) return value;
  return contents.make(contents.entries.map(([key, part]) => [replace(key), replace(part)])) as T;
}

/** An equal value that shares no object with this one, except for byte arrays. */
export const deepCopy = <T>(value: T): T => mapParts(value, deepCopy);

/** An equal value in which all parts with the same entries, in the same order, are one object. */
export function sharedCopy<T>(root: T): T {
  const ids = new Map<unknown, number>();
  const idOf = (value: unknown): number | string => {
    if (Object.is(value, -0)) return '-0';
    if (!ids.has(value)) ids.set(value, ids.size);
    return ids.get(value) as number;
  };
  const copies = new Map<string, unknown>();
  const copyOf = (value: unknown): unknown => {
    const contents = contentsOf(value);
    if (contents === undefined) return value;
    const entries = contents.entries.map(([key, part]) => [copyOf(key), copyOf(part)] as const);
    const description = `${idOf(Object.getPrototypeOf(value))} ${entries.flat().map(idOf)}`;
    if (!copies.has(description)) copies.set(description, contents.make(entries));
    return copies.get(description);
  };
  return copyOf(root) as T;
}
