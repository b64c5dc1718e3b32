/**
 * # The cells of a state
 *
 * A cell is a part of a host's state that changes on its own: a field of the state or of a role in it,
 * and if that is a map or a set, each of its entries. States are compared by cells, and made from others
 * in which some cells have other values.
 */

import { equal } from '../../../spec/framework/equal.ts';
import { differingKeys, InsertionOrderMap } from '../../../spec/framework/insertionOrderMap.ts';
import { kindOf } from '../../../spec/framework/kind.ts';
import { OrderedMap } from '../../../spec/framework/orderedMap.ts';

/** Fields of fields may be cells; what is deeper inside is not. */
const DEPTH = 2;

/** What is in the cell of an entry that is not there. */
export const ABSENT = Symbol('absent');

export interface Cell {
  /** The fields that lead there, and the key if it is an entry. */
  readonly path: readonly unknown[];
  /** The field, such as `proposer.promises`. */
  readonly field: string;
}

export interface CellValue extends Pick<Cell, 'path'> {
  readonly value: unknown;
}

export interface Change extends Cell {
  readonly before: unknown;
  readonly after: unknown;
}

/** The cells in which two states differ. */
export const changesOf = (before: unknown, after: unknown): readonly Change[] =>
  compare(before, after, { path: [], field: '' });

function compare(before: unknown, after: unknown, cell: Cell): readonly Change[] {
  if (isSame(before, after)) return [];
  const { path, field } = cell;
  const keys = kindOf(before) === kindOf(after) ? differing(before, after, path.length) : undefined;
  if (keys === undefined) return [{ ...cell, before, after }];
  const isRecord = kindOf(before) === 'record';
  return [...keys].flatMap((key) => {
    const [old, now] = [partOf(before, key), partOf(after, key)];
    const inside = { path: [...path, key], field };
    if (!isRecord) return isSame(old, now) ? [] : [{ ...inside, before: old, after: now }];
    return compare(old, now, { ...inside, field: `${field}${field && '.'}${key}` });
  });
}

export const isSame = (a: unknown, b: unknown): boolean =>
  Object.is(a, b) || (a !== ABSENT && b !== ABSENT && equal(a, b));

/** The keys at which two values of a kind may differ; nothing if they have no cells inside. */
function differing(a: unknown, b: unknown, depth: number): Iterable<unknown> | undefined {
  if (a instanceof OrderedMap && b instanceof OrderedMap) return a.differences(b);
  if (isMap(a) && isMap(b)) return differingKeys(a, b);
  if (a instanceof Set && b instanceof Set) {
    return [...a, ...b].filter((member) => a.has(member) !== b.has(member));
  }
  if (depth >= DEPTH || kindOf(a) !== 'record') return undefined;
  return new Set([...Object.keys(Object(a)), ...Object.keys(Object(b))]);
}

/** Keys may be anything: they are only handed on. */
const isMap = (value: unknown): value is ReadonlyMap<string, unknown> =>
  value instanceof Map || value instanceof InsertionOrderMap;

const isOrderedMap = (value: unknown): value is OrderedMap<unknown> => value instanceof OrderedMap;

/** What is at a key of a record, a map or a set. */
function partOf(value: unknown, key: unknown): unknown {
  if (value instanceof Set) return value.has(key) ? key : ABSENT;
  if (isOrderedMap(value)) return value.has(key as bigint) ? value.get(key as bigint) : ABSENT;
  if (isMap(value)) return value.has(key as string) ? value.get(key as string) : ABSENT;
  return (Object(value) as Readonly<Record<string, unknown>>)[key as string];
}

/** What is in a cell of a state. */
export const cellAt = (state: unknown, { path }: Pick<Cell, 'path'>): unknown =>
  path.reduce((value, key) => (value === ABSENT ? ABSENT : partOf(value, key)), state);

/** The state in which some cells have other values. */
export function withCells(state: unknown, cells: readonly CellValue[], depth = 0): unknown {
  if (cells.length === 0) return state;
  const whole = cells.find(({ path }) => path.length === depth);
  if (whole !== undefined) return whole.value;
  const inside = new Map<unknown, CellValue[]>();
  for (const cell of cells) {
    const key = cell.path[depth];
    const others = inside.get(key);
    if (others === undefined) inside.set(key, [cell]);
    else others.push(cell);
  }
  const parts = [...inside].map(
    ([key, values]) => [key, withCells(partOf(state, key), values, depth + 1)] as const,
  );
  return withParts(state, parts);
}

function withParts(value: unknown, parts: readonly (readonly [unknown, unknown])[]): unknown {
  if (value instanceof Set) {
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
