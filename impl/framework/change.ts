/**
 * # Changes of plain data
 *
 * How one value differs from another, as JSON: short where little of a long list or map has changed. Hosts write such
 * changes to disk, so every later release must read them:
 *
 *     { is: value }                               another value
 *     { edits: [[7, 2, [value, …]], …] }          a list: these take the place of two items from place 7 on
 *     { in: [[place, change], …] }                a list in which single items have changed
 *     { without: [key, …], in: [[key, change], …] }   a record or a map
 *     { without: [element, …], add: [element, …] }    a set
 *
 * Values, keys and elements are written as `json.ts` does.
 */
import { equal } from '../../spec/framework/equal.ts';
import { kindOf } from '../../spec/framework/kind.ts';
import { fromJson, toJson, UnknownKindError, UnreadableError } from './json.ts';
import { inGroups } from './wholeState.ts';

type List = readonly unknown[];
type Entries = ReadonlyMap<unknown, unknown>;
type Elements = ReadonlySet<unknown>;

type Edit = readonly [from: number, drop: number, add: List];

export interface Change {
  readonly is?: unknown;
  /** One after the other. */
  readonly edits?: readonly Edit[];
  readonly add?: List;
  readonly without?: List;
  readonly in?: readonly (readonly [key: unknown, change: Change])[];
}

/** What makes `after` of `before`; nothing if they are equal. Throws a TypeError where `after` is no plain data. */
export function changeOf(before: unknown, after: unknown): Change | undefined {
  if (Object.is(before, after)) return undefined;
  const kind = kindOf(after);
  if (kind === kindOf(before)) {
    switch (kind) {
      case 'array':
        return changeOfList(before as List, after as List);
      case 'record':
        return changeOfEntries(entriesOf(before), entriesOf(after));
      case 'map':
        if (!areFound(before as Entries) || !areFound(after as Entries)) break;
        return changeOfEntries(before as Entries, after as Entries);
      case 'set':
        if (!areFound(before as Elements) || !areFound(after as Elements)) break;
        return changeOfSet(before as Elements, after as Elements);
    }
    if (equal(before, after)) return undefined;
  }
  return { is: toJson(after) };
}

const entriesOf = (record: unknown): Entries => new Map(Object.entries(record as object));

/** Whether a map or a set finds these keys by their contents. It finds an object only by its identity. */
function areFound(collection: Entries | Elements): boolean {
  for (const key of collection.keys()) if (typeof key === 'object' && key !== null) return false;
  return true;
}

function changeOfList(before: List, after: List): Change | undefined {
  const shorter = Math.min(before.length, after.length);
  const adopts = isConstant(after[0]) && !Object.isFrozen(before);
  let from = 0;
  while (from < shorter && areEqualAt(before, after, from, adopts)) from++;
  if (from === before.length && from === after.length) return undefined;
  let end = 0;
  while (end < shorter - from && equal(before.at(-1 - end), after.at(-1 - end))) end++;
  const drop = before.length - from - end;
  const add = after.slice(from, after.length - end);
  const change = drop === 1 && add.length === 1 ? changeOf(before[from], add[0]) : undefined;
  if (change !== undefined) return { in: [[from, change]] };
  const gone = drop > 1 && add.length > 0 ? goneFrom(before, after, from) : 0;
  if (gone === 0) return { edits: [[from, drop, add.map((item) => toJson(item))]] };
  const left = before.length - gone;
  const joined = after.slice(left).map((item) => toJson(item));
  return {
    edits: [
      [from, gone, []],
      [left, 0, joined],
    ],
  };
}

/**
 * Whether two lists have the same item at a place. Items that can never change are adopted: they take the place of
 * their copies, so that they are found to be the same at once from then on. Otherwise long lists take long to compare.
 */
function areEqualAt(before: List, after: List, at: number, adopts: boolean): boolean {
  const item = after[at];
  if (Object.is(before[at], item)) return true;
  if (!equal(before[at], item)) return false;
  if (adopts && isConstant(item)) (before as unknown[])[at] = item;
  return true;
}

/** Whether a value is a frozen record or list, and so is all that is in it. */
function isConstant(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return true;
  const kind = kindOf(value);
  if ((kind !== 'record' && kind !== 'array') || !Object.isFrozen(value)) return false;
  return Object.values(value).every(isConstant);
}

/** How many items have left a queue at this place, where others have joined it at its end. */
function goneFrom(before: List, after: List, from: number): number {
  const next = before.findIndex((item, at) => at > from && equal(item, after[from]));
  const gone = next - from;
  const isQueue =
    next > 0
    && before.length - gone <= after.length
    && before.every((item, at) => at < next || equal(item, after[at - gone]));
  return isQueue ? gone : 0;
}

function changeOfEntries(before: Entries, after: Entries): Change | undefined {
  const inside: [unknown, Change][] = [];
  for (const [key, value] of after) {
    const change = before.has(key) ? changeOf(before.get(key), value) : { is: toJson(value) };
    if (change !== undefined) inside.push([toJson(key), change]);
  }
  const without = missing(before, after);
  if (inside.length === 0 && without.length === 0) return undefined;
  return { ...(without.length > 0 && { without }), in: inside };
}

function changeOfSet(before: Elements, after: Elements): Change | undefined {
  const [without, add] = [missing(before, after), missing(after, before)];
  return without.length === 0 && add.length === 0 ? undefined : { without, add };
}

/** The keys of one collection that another does not have. */
function missing(all: Entries | Elements, others: Entries | Elements): List {
  const found: unknown[] = [];
  for (const key of all.keys()) if (!others.has(key)) found.push(toJson(key));
  return found;
}

/**
 * What a change makes of a value. That may be changed itself where it is not frozen, which is faster, unless it is to
 * stay as it is. Throws an UnreadableError where it is no change of the value.
 */
export function changed(before: unknown, change: Change, stays = true): unknown {
  if ('is' in change) return fromJson(change.is);
  switch (kindOf(before)) {
    case 'array':
      return changedList(before as List, change, stays);
    case 'record':
      return Object.fromEntries(changedEntries(entriesOf(before), change, stays));
    case 'map':
      return changedEntries(before as Entries, change, stays);
    case 'set':
      return changedSet(before as Elements, change, stays);
  }
  throw unreadable(before, change);
}

function changedList(before: List, change: Change, stays: boolean): List {
  const { edits, in: inside } = change;
  if (edits === undefined && inside === undefined) throw unreadable(before, change);
  const after = stays || Object.isFrozen(before) ? before.slice() : (before as unknown[]);
  for (const [at, each] of inside ?? [])
    after[Number(at)] = changed(after[Number(at)], each, stays);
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

function changedEntries(before: Entries, change: Change, stays: boolean): Entries {
  if (change.in === undefined) throw unreadable(before, change);
  const after = stays ? new Map(before) : (before as Map<unknown, unknown>);
  for (const key of change.without ?? []) after.delete(fromJson(key));
  for (const [written, each] of change.in) {
    const key = fromJson(written);
    after.set(key, changed(after.get(key), each, stays));
  }
  return after;
}

function changedSet(before: Elements, change: Change, stays: boolean): Elements {
  if (change.add === undefined) throw unreadable(before, change);
  const after = stays ? new Set(before) : (before as Set<unknown>);
  for (const element of change.without ?? []) after.delete(fromJson(element));
  for (const element of change.add) after.add(fromJson(element));
  return after;
}

const KINDS: readonly string[] = ['is', 'edits', 'add', 'without', 'in'] satisfies (keyof Change)[];

function unreadable(before: unknown, change: Change): UnreadableError {
  const unknown = Object.keys(change).find((key) => !KINDS.includes(key));
  if (unknown !== undefined) return new UnknownKindError(`"${unknown}" is no known kind of change`);
  const found = before === undefined ? 'no earlier record has' : 'is of another kind';
  return new UnreadableError(`changes a part of a value that ${found}`);
}

/** How many items are written at once. */
const GROUP = 256;

/** Changes that make a value out of nothing. Each takes a short time to write. */
export function* piecesOf(value: unknown): Generator<Change> {
  const kind = kindOf(value);
  const isFound = (kind === 'map' || kind === 'set') && areFound(value as Entries | Elements);
  if (kind !== 'array' && !isFound) {
    yield { is: toJson(value) };
    return;
  }
  yield { is: toJson(kind === 'array' ? [] : kind === 'map' ? new Map() : new Set()) };
  let from = 0;
  for (const group of inGroups(value as Iterable<unknown>, GROUP, () => 1)) {
    const items = group.map((item) => toJson(item));
    if (kind === 'array') yield { edits: [[from, 0, items]] };
    else if (kind === 'set') yield { add: items };
    else yield { in: (items as [unknown, unknown][]).map(([key, is]) => [key, { is }]) };
    from += group.length;
  }
}
