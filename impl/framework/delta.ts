/**
 * # Deltas of plain data
 *
 * A delta is the difference between two values, as JSON. It is short if little of a long list or map has changed. Hosts
 * write deltas to disk, so every later release must read these forms:
 *
 * - `{ is: value }` replaces the value.
 * - `{ edits: [[7, 2, [value, …]], …] }` splices a list: the values replace two items from index 7.
 * - `{ in: [[index, delta], …] }` changes single items of a list, before any `edits`.
 * - `{ without: [key, …], in: [[key, delta], …] }` changes a record or a map.
 * - `{ without: [element, …], add: [element, …] }` changes a set.
 *
 * Values, keys and elements are encoded by `json.ts`. Hosts mutate their state, so `compare` takes the earlier value as
 * a *shadow*: an immutable record of its contents (`shadow.ts`). Recovery uses `applyDelta`.
 */
import { equal } from '../../spec/framework/equal.ts';
import { kindOf } from '../../spec/framework/kind.ts';
import { areListsShared, concat, LONG_LIST } from '../../spec/framework/sharedList.ts';
import { deepFreeze } from '../../spec/framework/support/deepFreeze.ts';
import { fromJson, toJson, UnknownKindError, UnreadableError } from './json.ts';
import { KeyMatcher } from './keyMatcher.ts';
import {
  Copy,
  countUnchanged,
  isObject,
  isUnchanged,
  recordedValue,
  type Shadow,
  shadowOf,
  shallowCopy,
  valueOrCopy,
} from './shadow.ts';
import { inGroups } from './snapshotChunks.ts';

type List = readonly unknown[];
type PlainRecord = Record<string, unknown>;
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

export interface Comparison {
  readonly delta: Delta | undefined;
  /** The shadow of the new value. */
  readonly shadow: Shadow;
}

/**
 * Compares a value with the shadow of an earlier one. With `keepsOrder`, a key that has moved is removed and added
 * again. Throws a TypeError if the value is not plain data.
 */
export function compare(shadow: Shadow, value: unknown, keepsOrder = false): Comparison {
  if (Object.is(shadow, value)) return { delta: undefined, shadow };
  const before = shadow instanceof Copy ? shadow : shallowCopy(shadow);
  const after = shallowCopy(value);
  if (after !== undefined && before?.kind === after.kind) {
    // Both functions replace the parts of `after` with their shadows.
    const delta =
      after.kind === 'array'
        ? diffLists(before.items, after.items, keepsOrder)
        : diffEntries(before, after, keepsOrder);
    if (delta !== 'replace') return { delta, shadow: valueOrCopy(value as object, after) };
  }
  if (isUnchanged(shadow, value)) return { delta: undefined, shadow };
  return !(keepsOrder && after) && equal(recordedValue(shadow), value)
    ? { delta: undefined, shadow: shadowOf(value) }
    : replacement(value);
}

export const replacement = (value: unknown): Comparison => ({
  delta: { is: toJson(value) },
  shadow: shadowOf(value),
});

/**
 * Each round skips the unchanged items, compares the changed ones in pairs, and turns the surplus on either side into
 * an edit. `from` indexes the shadows in `before`, and `to` the items of `after`, which are replaced by their shadows.
 */
function diffLists(before: List, after: unknown[], keepsOrder: boolean): Delta | undefined {
  const nested: [number, Delta][] = [];
  const edits: Edit[] = [];
  let from = 0;
  let to = 0;
  while (from < before.length || to < after.length) {
    const unchanged = countUnchanged(before, from, after, to);
    copyItems(before, from, after, to, unchanged);
    from += unchanged;
    to += unchanged;
    const [removed, added] = changedLengths(before, from, after, to);
    const paired = Math.min(removed, added);
    for (let offset = 0; offset < paired; offset++) {
      const { delta, shadow } = compare(before[from + offset], after[to + offset], keepsOrder);
      if (delta !== undefined) nested.push([from + offset, delta]);
      after[to + offset] = shadow;
    }
    if (removed !== added) {
      const inserted = after.slice(to + paired, to + added);
      edits.push([to + paired, removed - paired, inserted.map(toJson)]);
      copyItems(inserted.map(shadowOf), 0, after, to + paired, inserted.length);
    }
    from += removed;
    to += added;
  }
  if (edits.length === 0) return nested.length === 0 ? undefined : { in: nested };
  // Edits can cancel out, since `isUnchanged` is false for some equal items.
  if (haveEqualItems(before, after)) return undefined;
  return { ...(nested.length > 0 && { in: nested }), edits };
}

const haveEqualItems = (shadows: List, others: List): boolean =>
  shadows.length === others.length
  && shadows.every(
    (shadow, index) =>
      Object.is(shadow, others[index])
      || equal(recordedValue(shadow), recordedValue(others[index])),
  );

function copyItems(source: List, from: number, target: unknown[], to: number, count: number): void {
  for (let offset = 0; offset < count; offset++) target[to + offset] = source[from + offset];
}

/** Two lists are aligned again after this many unchanged items. Fewer might match by chance. */
const ALIGNED_ITEMS = 8;

/** The numbers of changed items that are looked for beside an insertion or a removal. */
const NEARBY_CHANGES = [0, 1, 2];

/**
 * Returns how many items of each list to skip until the lists are aligned again. Any result yields a correct delta, so
 * this tries only the common cases, in linear time.
 */
function changedLengths(
  before: List,
  from: number,
  after: List,
  to: number,
): readonly [removed: number, added: number] {
  const restBefore = before.length - from;
  const restAfter = after.length - to;
  const aligns = (removed: number, added: number): boolean => {
    const needed = Math.min(ALIGNED_ITEMS, restBefore - removed, restAfter - added);
    return (
      needed > 0 && countUnchanged(before, from + removed, after, to + added, needed) === needed
    );
  };
  for (let count = 1; count < Math.max(restBefore, restAfter); count++) {
    if (aligns(count, count)) return [count, count];
    for (const changed of NEARBY_CHANGES) {
      if (aligns(count + changed, changed)) return [count + changed, changed];
      if (aligns(changed, count + changed)) return [changed, count + changed];
    }
    const added = count + restAfter - restBefore; // Leaves equally many items in both lists.
    if (added > 0 && aligns(count, added)) return [count, added];
  }
  return [restBefore, restAfter];
}

/** Up to this size, `takeUnchanged` is skipped: it visits a changed entry too, which may hold nearly all data. */
const FEW_ENTRIES = 8;

/** Compares records, maps or sets. Returns `'replace'` if the delta would have to name an existing key that is an object. */
function diffEntries(
  before: Copy,
  after: Copy,
  keepsOrder: boolean,
): Delta | 'replace' | undefined {
  const { kind, keys, items } = after;
  const oldKeys = new KeyMatcher(before.keys);
  const nested: [unknown, Delta][] = [];
  const add: unknown[] = [];
  // A delta adds keys only at the end. So after a new or moved key, all others count as new.
  let isAppending = false;
  for (let to = 0; to < keys.length; to++) {
    if (keys.length > FEW_ENTRIES && !isAppending) to += takeUnchanged(before, oldKeys, after, to);
    if (to === keys.length) break;
    const key = keys[to];
    const from: number | undefined = isAppending ? undefined : oldKeys.take(key, keepsOrder);
    isAppending = keepsOrder && from === undefined;
    keys[to] = from === undefined ? shadowOf(key) : before.keys[from];
    if (kind === 'set') {
      if (from === undefined) add.push(toJson(key));
      continue;
    }
    const { delta, shadow } =
      from === undefined
        ? replacement(items[to])
        : compare(before.items[from], items[to], keepsOrder);
    items[to] = shadow;
    if (delta === undefined) continue;
    if (from !== undefined && isObject(key)) return 'replace';
    nested.push([toJson(key), delta]);
  }
  const removed = oldKeys.remaining();
  if (removed.some(isObject)) return 'replace';
  if (removed.length + nested.length + add.length === 0) return undefined;
  const without = removed.map(toJson);
  return kind === 'set' ? { without, add } : { ...(without.length > 0 && { without }), in: nested };
}

/** Gives the consecutive unchanged entries from `to` on their old shadows, and returns their number. */
function takeUnchanged(
  before: Copy,
  oldKeys: KeyMatcher,
  { kind, keys, items }: Copy,
  to: number,
): number {
  const hasItems = kind !== 'set';
  let index = to;
  for (; index < keys.length && oldKeys.isNext(keys[index]); index++) {
    if (hasItems && !isUnchanged(before.items[oldKeys.next], items[index])) break;
    const from = oldKeys.takeNext();
    keys[index] = before.keys[from];
    if (hasItems) items[index] = before.items[from];
  }
  return index - to;
}

/**
 * Returns the result of applying a delta. If `preserveInput` is false, unfrozen parts of `before` may be mutated, which
 * is faster. Throws an UnreadableError if the delta does not fit the value.
 */
export function applyDelta(before: unknown, delta: Delta, preserveInput = true): unknown {
  if ('is' in delta) return areListsShared() ? shareLists(fromJson(delta.is)) : fromJson(delta.is);
  switch (kindOf(before)) {
    case 'array':
      return applyToList(before as List, delta, preserveInput);
    case 'record':
      return applyToRecord(before as PlainRecord, delta, preserveInput);
    case 'map':
      return applyToEntries(before as Entries, delta, preserveInput);
    case 'set':
      return applyToSet(before as Elements, delta, preserveInput);
  }
  throw invalidDeltaError(before, delta);
}

/** Replaces the long lists in a new value, and in its records, with shared ones. */
function shareLists(value: unknown): unknown {
  if (Array.isArray(value)) return value.length < LONG_LIST ? value : deepFreeze(concat(value, []));
  if (kindOf(value) !== 'record') return value;
  const fields = Object.entries(value as PlainRecord);
  return Object.fromEntries(fields.map(([key, field]) => [key, shareLists(field)]));
}

function applyToList(before: List, delta: Delta, preserveInput: boolean): List {
  const { edits, in: nested } = delta;
  if (edits === undefined && nested === undefined) throw invalidDeltaError(before, delta);
  const isCopied = preserveInput || Object.isFrozen(before);
  // Only the items from `start` on are copied. A shared list keeps sharing the others.
  let start = isCopied ? before.length : 0;
  for (const [index] of [...(nested ?? []), ...(edits ?? [])])
    start = Math.min(start, Number(index));
  const after = isCopied ? [...before.slice(start)] : (before as unknown[]);
  for (const [index, itemDelta] of nested ?? []) {
    const offset = Number(index) - start;
    after[offset] = applyDelta(after[offset], itemDelta, preserveInput);
  }
  for (const [from, drop, add] of edits ?? []) {
    const length = start + after.length;
    if (from + drop > length)
      throw new UnreadableError(`needs a list of ${from + drop} items, and finds ${length}`);
    const rest = after.splice(from - start);
    for (const item of add) after.push(fromJson(item));
    for (const item of rest.slice(drop)) after.push(item);
  }
  if (!isCopied) return after;
  const list = concat(before.slice(0, start), after);
  // Comparisons remember only immutable items.
  if (areListsShared()) deepFreeze(list.length < LONG_LIST ? after : list);
  return list;
}

function applyToRecord(before: PlainRecord, delta: Delta, preserveInput: boolean): PlainRecord {
  if (delta.in === undefined) throw invalidDeltaError(before, delta);
  const after = preserveInput || Object.isFrozen(before) ? { ...before } : before;
  for (const key of delta.without ?? []) delete after[String(key)];
  for (const [encodedKey, itemDelta] of delta.in) {
    const key = String(encodedKey);
    const item = Object.hasOwn(after, key) ? after[key] : undefined;
    const value = applyDelta(item, itemDelta, preserveInput);
    // An assignment to `__proto__` would set the prototype.
    Object.defineProperty(after, key, {
      value,
      writable: true,
      enumerable: true,
      configurable: true,
    });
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

/** Maps and sets look up only primitive keys by value. Objects are compared by identity. */
const hasPrimitiveKeys = (collection: Entries | Elements): boolean =>
  ![...collection.keys()].some(isObject);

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
