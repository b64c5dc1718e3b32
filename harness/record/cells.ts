/**
 * # The cells of a state
 *
 * A cell is a part of a host's state that changes independently: a field of the state or of one of its roles, or one
 * entry if that field is a map or a set. This module diffs and patches states cell by cell.
 */

import { equal } from '../../spec/framework/equal.ts';
import { differingKeys, InsertionOrderMap } from '../../spec/framework/insertionOrderMap.ts';
import { kindOf } from '../../spec/framework/kind.ts';
import { OrderedMap } from '../../spec/framework/orderedMap.ts';
import { isInstance } from '../../spec/framework/realms.ts';

/** Fields of fields can be cells; deeper values are not split. */
const MAX_DEPTH = 2;

/** The value of a missing entry's cell. */
export const ABSENT = Symbol('absent');

export interface Cell {
  /** The field names that lead to the cell, followed by the key if it is an entry. */
  readonly path: readonly unknown[];
  /** The field, such as `proposer.promises`. */
  readonly field: string;
}

export interface CellValue extends Pick<Cell, 'path'> {
  readonly value: unknown;
}

export interface CellChange extends Cell {
  readonly before: unknown;
  readonly after: unknown;
}

/** The cells in which two states differ. */
export const changesOf = (before: unknown, after: unknown): readonly CellChange[] =>
  diffCells(before, after, { path: [], field: '' });

function diffCells(before: unknown, after: unknown, cell: Cell): readonly CellChange[] {
  if (isSame(before, after)) return [];
  const { path, field } = cell;
  const keys =
    kindOf(before) === kindOf(after) ? candidateKeys(before, after, path.length) : undefined;
  if (keys === undefined) return [{ ...cell, before, after }];
  const isRecord = kindOf(before) === 'record';
  return [...keys].flatMap((key) => {
    const oldPart = partOf(before, key);
    const newPart = partOf(after, key);
    const child = { path: [...path, key], field };
    if (!isRecord)
      return isSame(oldPart, newPart) ? [] : [{ ...child, before: oldPart, after: newPart }];
    return diffCells(oldPart, newPart, { ...child, field: `${field}${field && '.'}${key}` });
  });
}

export const isSame = (a: unknown, b: unknown): boolean =>
  Object.is(a, b) || (a !== ABSENT && b !== ABSENT && equal(a, b));

/** Returns the keys at which two values of the same kind may differ, or `undefined` if they contain no cells. */
function candidateKeys(a: unknown, b: unknown, depth: number): Iterable<unknown> | undefined {
  if (a instanceof OrderedMap && b instanceof OrderedMap) return a.differences(b);
  if (isMap(a) && isMap(b)) return differingKeys(a, b);
  if (isInstance(a, Set) && isInstance(b, Set)) {
    return [...a, ...b].filter((member) => a.has(member) !== b.has(member));
  }
  if (depth >= MAX_DEPTH || kindOf(a) !== 'record') return undefined;
  return new Set([...Object.keys(Object(a)), ...Object.keys(Object(b))]);
}

/** Keys may have any type, because they are only passed through. */
const isMap = (value: unknown): value is ReadonlyMap<string, unknown> =>
  isInstance(value, Map) || value instanceof InsertionOrderMap;

const isOrderedMap = (value: unknown): value is OrderedMap<unknown> => value instanceof OrderedMap;

/** Returns the value at a key of a record, a map or a set. */
function partOf(value: unknown, key: unknown): unknown {
  if (isInstance(value, Set)) return value.has(key) ? key : ABSENT;
  if (isOrderedMap(value)) return value.has(key as bigint) ? value.get(key as bigint) : ABSENT;
  if (isMap(value)) return value.has(key as string) ? value.get(key as string) : ABSENT;
  return (Object(value) as Readonly<Record<string, unknown>>)[key as string];
}

/** Returns the value of a cell. */
export const cellAt = (state: unknown, { path }: Pick<Cell, 'path'>): unknown =>
  path.reduce((value, key) => (value === ABSENT ? ABSENT : partOf(value, key)), state);

/** Returns a copy of the state with these cells replaced. */
export function withCells(state: unknown, cells: readonly CellValue[], depth = 0): unknown {
  if (cells.length === 0) return state;
  const replacement = cells.find(({ path }) => path.length === depth);
  if (replacement !== undefined) return replacement.value;
  const cellsByKey = new Map<unknown, CellValue[]>();
  for (const cell of cells) {
    const key = cell.path[depth];
    const group = cellsByKey.get(key);
    if (group === undefined) cellsByKey.set(key, [cell]);
    else group.push(cell);
  }
  const parts = [...cellsByKey].map(
    ([key, values]) => [key, withCells(partOf(state, key), values, depth + 1)] as const,
  );
  return withParts(state, parts);
}

function withParts(value: unknown, parts: readonly (readonly [unknown, unknown])[]): unknown {
  if (isInstance(value, Set)) {
    const changed = new Set(value);
    for (const [key, part] of parts) part === ABSENT ? changed.delete(key) : changed.add(key);
    return changed;
  }
  if (isOrderedMap(value)) {
    return parts.reduce(
      (map, [key, part]) =>
        part === ABSENT ? map.without(key as bigint) : map.with(key as bigint, part),
      value,
    );
  }
  if (isMap(value)) {
    const changed = new Map(value);
    for (const [key, part] of parts) {
      if (part === ABSENT) changed.delete(key as string);
      else changed.set(key as string, part);
    }
    return value instanceof InsertionOrderMap ? InsertionOrderMap.from(changed) : changed;
  }
  return { ...Object(value), ...Object.fromEntries(parts as [string, unknown][]) };
}
