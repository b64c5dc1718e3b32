/**
 * # Deltas of plain data
 *
 * A delta is the difference between two values, as JSON. It is short if little of a long list or map has changed. Hosts
 * write deltas to disk, so every later release must read these forms:
 *
 * - `{ is: value }` replaces the value.
 * - `{ edits: [[7, 2, [value, …]], …] }` splices a list: the values replace two items from index 7.
 * - `{ in: [[index, delta], …] }` changes single items of a list.
 * - `{ without: [key, …], in: [[key, delta], …] }` changes a record or a map.
 * - `{ without: [element, …], add: [element, …] }` changes a set.
 *
 * Values, keys and elements are encoded by `json.ts`.
 */
import { equal } from '../../spec/framework/equal.ts';
import { kindOf } from '../../spec/framework/kind.ts';
import { fromJson, toJson, UnknownKindError, UnreadableError } from './json.ts';
import { inGroups } from './snapshotChunks.ts';

type List = readonly unknown[];
type Entries = ReadonlyMap<unknown, unknown>;
type Elements = ReadonlySet<unknown>;

type Edit = readonly [from: number, drop: number, add: List];

export interface Delta {
  readonly is?: unknown;
  /** Applied in order. */
  readonly edits?: readonly Edit[];
  readonly add?: List;
  readonly without?: List;
  readonly in?: readonly (readonly [key: unknown, delta: Delta])[];
}

/**
 * Returns the delta from `before` to `after`, or `undefined` if they are equal. Throws a TypeError if `after` is not
 * plain data.
 */
export function computeDelta(before: unknown, after: unknown): Delta | undefined {
  if (Object.is(before, after)) return undefined;
  const kind = kindOf(after);
  if (kind === kindOf(before)) {
    switch (kind) {
      case 'array':
        return diffLists(before as List, after as List);
      case 'record':
        return diffEntries(entriesOf(before), entriesOf(after));
      case 'map':
        if (!hasPrimitiveKeys(before as Entries) || !hasPrimitiveKeys(after as Entries)) break;
        return diffEntries(before as Entries, after as Entries);
      case 'set':
        if (!hasPrimitiveKeys(before as Elements) || !hasPrimitiveKeys(after as Elements)) break;
        return diffSets(before as Elements, after as Elements);
    }
    if (equal(before, after)) return undefined;
  }
  return { is: toJson(after) };
}

const entriesOf = (record: unknown): Entries => new Map(Object.entries(record as object));

/** Maps and sets look up only primitive keys by value. Objects are compared by identity. */
function hasPrimitiveKeys(collection: Entries | Elements): boolean {
  for (const key of collection.keys()) if (typeof key === 'object' && key !== null) return false;
  return true;
}

function diffLists(before: List, after: List): Delta | undefined {
  const shorter = Math.min(before.length, after.length);
  const sharesItems = isDeeplyFrozen(after[0]) && !Object.isFrozen(before);
  let from = 0;
  while (from < shorter && areEqualAt(before, after, from, sharesItems)) from++;
  if (from === before.length && from === after.length) return undefined;
  let suffixLength = 0;
  while (
    suffixLength < shorter - from
    && equal(before.at(-1 - suffixLength), after.at(-1 - suffixLength))
  )
    suffixLength++;
  const drop = before.length - from - suffixLength;
  const add = after.slice(from, after.length - suffixLength);
  const delta = drop === 1 && add.length === 1 ? computeDelta(before[from], add[0]) : undefined;
  if (delta !== undefined) return { in: [[from, delta]] };
  const dequeued = drop > 1 && add.length > 0 ? countDequeued(before, after, from) : 0;
  if (dequeued === 0) return { edits: [[from, drop, add.map((item) => toJson(item))]] };
  const remaining = before.length - dequeued;
  const enqueued = after.slice(remaining).map((item) => toJson(item));
  return {
    edits: [
      [from, dequeued, []],
      [remaining, 0, enqueued],
    ],
  };
}

/**
 * Compares two lists at `index`. With `sharesItems`, an immutable item of `after` replaces its equal copy in `before`,
 * so that later comparisons succeed by identity. Otherwise long lists are slow to compare.
 */
function areEqualAt(before: List, after: List, index: number, sharesItems: boolean): boolean {
  const item = after[index];
  if (Object.is(before[index], item)) return true;
  if (!equal(before[index], item)) return false;
  if (sharesItems && isDeeplyFrozen(item)) (before as unknown[])[index] = item;
  return true;
}

function isDeeplyFrozen(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return true;
  const kind = kindOf(value);
  if ((kind !== 'record' && kind !== 'array') || !Object.isFrozen(value)) return false;
  return Object.values(value).every(isDeeplyFrozen);
}

/**
 * If the list changed like a queue, with removals at `from` and additions at the end, returns the number removed.
 * Otherwise returns 0.
 */
function countDequeued(before: List, after: List, from: number): number {
  const next = before.findIndex((item, index) => index > from && equal(item, after[from]));
  const dequeued = next - from;
  const isQueue =
    next > 0
    && before.length - dequeued <= after.length
    && before.every((item, index) => index < next || equal(item, after[index - dequeued]));
  return isQueue ? dequeued : 0;
}

function diffEntries(before: Entries, after: Entries): Delta | undefined {
  const nested: [unknown, Delta][] = [];
  for (const [key, value] of after) {
    const delta = before.has(key) ? computeDelta(before.get(key), value) : { is: toJson(value) };
    if (delta !== undefined) nested.push([toJson(key), delta]);
  }
  const without = missingKeys(before, after);
  if (nested.length === 0 && without.length === 0) return undefined;
  return { ...(without.length > 0 && { without }), in: nested };
}

function diffSets(before: Elements, after: Elements): Delta | undefined {
  const without = missingKeys(before, after);
  const add = missingKeys(after, before);
  return without.length === 0 && add.length === 0 ? undefined : { without, add };
}

/** The keys of one collection that another does not have. */
function missingKeys(collection: Entries | Elements, others: Entries | Elements): List {
  const keys: unknown[] = [];
  for (const key of collection.keys()) if (!others.has(key)) keys.push(toJson(key));
  return keys;
}

/**
 * Returns the result of applying a delta. If `preserveInput` is false, unfrozen parts of `before` may be mutated, which
 * is faster. Throws an UnreadableError if the delta does not fit the value.
 */
export function applyDelta(before: unknown, delta: Delta, preserveInput = true): unknown {
  if ('is' in delta) return fromJson(delta.is);
  switch (kindOf(before)) {
    case 'array':
      return applyToList(before as List, delta, preserveInput);
    case 'record':
      return Object.fromEntries(applyToEntries(entriesOf(before), delta, preserveInput));
    case 'map':
      return applyToEntries(before as Entries, delta, preserveInput);
    case 'set':
      return applyToSet(before as Elements, delta, preserveInput);
  }
  throw invalidDeltaError(before, delta);
}

function applyToList(before: List, delta: Delta, preserveInput: boolean): List {
  const { edits, in: nested } = delta;
  if (edits === undefined && nested === undefined) throw invalidDeltaError(before, delta);
  const after = preserveInput || Object.isFrozen(before) ? before.slice() : (before as unknown[]);
  for (const [index, itemDelta] of nested ?? [])
    after[Number(index)] = applyDelta(after[Number(index)], itemDelta, preserveInput);
  for (const [from, drop, add] of edits ?? []) {
    if (from + drop > after.length) {
      throw new UnreadableError(`needs a list of ${from + drop} items, and finds ${after.length}`);
    }
    const rest = after.splice(from);
    for (const item of add) after.push(fromJson(item));
    for (const item of rest.slice(drop)) after.push(item);
  }
  return after;
}

function applyToEntries(before: Entries, delta: Delta, preserveInput: boolean): Entries {
  if (delta.in === undefined) throw invalidDeltaError(before, delta);
  const after = preserveInput ? new Map(before) : (before as Map<unknown, unknown>);
  for (const key of delta.without ?? []) after.delete(fromJson(key));
  for (const [encodedKey, itemDelta] of delta.in) {
    const key = fromJson(encodedKey);
    after.set(key, applyDelta(after.get(key), itemDelta, preserveInput));
  }
  return after;
}

function applyToSet(before: Elements, delta: Delta, preserveInput: boolean): Elements {
  if (delta.add === undefined) throw invalidDeltaError(before, delta);
  const after = preserveInput ? new Set(before) : (before as Set<unknown>);
  for (const element of delta.without ?? []) after.delete(fromJson(element));
  for (const element of delta.add) after.add(fromJson(element));
  return after;
}

const KINDS: readonly string[] = ['is', 'edits', 'add', 'without', 'in'] satisfies (keyof Delta)[];

function invalidDeltaError(before: unknown, delta: Delta): UnreadableError {
  const unknown = Object.keys(delta).find((key) => !KINDS.includes(key));
  if (unknown !== undefined) return new UnknownKindError(`"${unknown}" is no known kind of change`);
  const problem = before === undefined ? 'no earlier record has' : 'is of another kind';
  return new UnreadableError(`changes a part of a value that ${problem}`);
}

const ITEMS_PER_CHUNK = 256;

/** Yields deltas that build `value` from scratch, each small enough to write quickly. */
export function* chunkedDeltas(value: unknown): Generator<Delta> {
  const kind = kindOf(value);
  const isSplittable =
    (kind === 'map' || kind === 'set') && hasPrimitiveKeys(value as Entries | Elements);
  if (kind !== 'array' && !isSplittable) {
    yield { is: toJson(value) };
    return;
  }
  yield { is: toJson(kind === 'array' ? [] : kind === 'map' ? new Map() : new Set()) };
  let from = 0;
  for (const group of inGroups(value as Iterable<unknown>, ITEMS_PER_CHUNK, () => 1)) {
    const items = group.map((item) => toJson(item));
    if (kind === 'array') yield { edits: [[from, 0, items]] };
    else if (kind === 'set') yield { add: items };
    else yield { in: (items as [unknown, unknown][]).map(([key, is]) => [key, { is }]) };
    from += group.length;
  }
}
