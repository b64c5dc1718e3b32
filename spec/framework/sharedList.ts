/**
 * # Shared lists
 *
 * A shared list is a proxy that behaves like an array. It keeps its items in chunks, which it shares with the lists
 * that it was made from. So extending it, taking a prefix and comparing it cost about as much as what differs. That
 * keeps the check of a long trace linear. No other tool has lists that long, so they all get plain arrays.
 */
import { kindOf } from './kind.ts';

type List<Item = unknown> = readonly Item[];

const CHUNK_LENGTH = 128;

/** Shorter lists are always plain arrays. */
export const LONG_LIST = 2 * CHUNK_LENGTH;

/** All chunks of a list but the last are full. A chunk always follows the same chunks. */
interface Chunk {
  readonly items: List;
  isFrozen: boolean;
  /** If chunks have the same id, their lists are equal up to their end, and stay so. */
  id: number;
  /** For each item, an equal value that cannot change, or else the item itself. */
  equals?: unknown[];
}

let nextId = 0;

const chunkOf = (items: List): Chunk => ({ items, isFrozen: false, id: nextId++ });

/** In the registry, because a user's module may have loaded another copy of this package. */
const CONTENTS = Symbol.for('ironfleet.sharedList');

const contentsOf = (list: List): Contents | undefined => Reflect.get(list, CONTENTS);

let isSharing = false;

/** True within {@link sharingLists}. */
export const areListsShared = (): boolean => isSharing;

/** Calls a function, during which {@link concat} returns long lists as shared lists. */
export function sharingLists<Result>(call: () => Result): Result {
  const wasSharing = isSharing;
  isSharing = true;
  try {
    return call();
  } finally {
    isSharing = wasSharing;
  }
}

/**
 * Returns `[...list, ...added]`. When traces are checked, a long result shares its items with `list`, and so does its
 * `slice(0, end)`: neither copies a log. `structuredClone` does not take such a list.
 *
 * @example
 * const log = concat(['a', 'b'], ['c']);
 */
export function concat<Item>(list: readonly Item[], added: readonly Item[]): readonly Item[] {
  const length = list.length + added.length;
  if (!isSharing || length < LONG_LIST) return [...list, ...added];
  const shared = contentsOf(list)?.chunks;
  const chunks = shared?.slice() ?? [];
  const rest = [...(shared ? (chunks.pop()?.items ?? []) : list), ...added];
  for (let start = 0; start < rest.length; start += CHUNK_LENGTH)
    chunks.push(chunkOf(rest.slice(start, start + CHUNK_LENGTH)));
  return new Proxy([], new Contents(chunks, length)) as List<Item>;
}

/** These usually stop after a few items, so they read the proxy. All other methods that only read get a plain copy. */
const BY_INDEX: readonly unknown[] = [
  'at',
  'findLast',
  'findLastIndex',
  'lastIndexOf',
  'constructor',
];
const MUTATING = [
  'copyWithin',
  'fill',
  'pop',
  'push',
  'reverse',
  'shift',
  'sort',
  'splice',
  'unshift',
];
const ON_COPY: ReadonlySet<unknown> = new Set(
  Reflect.ownKeys(Array.prototype).filter(
    (name) =>
      typeof Reflect.get([], name) === 'function' && ![...BY_INDEX, ...MUTATING].includes(name),
  ),
);

/** The handler of the proxy. Its target stays empty until the list is changed or its properties are inspected. */
class Contents implements ProxyHandler<unknown[]> {
  readonly chunks: readonly Chunk[];
  isFrozen = false;
  readonly #length: number;
  #isFilled = false;

  constructor(chunks: readonly Chunk[], length: number) {
    this.chunks = chunks;
    this.#length = length;
  }

  get(target: unknown[], name: string | symbol): unknown {
    if (name === CONTENTS) return this.#isFilled && !this.isFrozen ? undefined : this;
    if (this.#isFilled) return Reflect.get(target, name);
    if (name === 'length') return this.#length;
    const index = this.#indexOf(name);
    if (index >= 0) return this.#at(index);
    const method = Reflect.get(target, name);
    if (!ON_COPY.has(name)) return method;
    return (...args: unknown[]) =>
      name === 'slice' && args.every((each) => each === undefined || Number.isInteger(each))
        ? this.#slice(...(args as number[]))
        : method.apply(this.#toArray(), args);
  }

  has(target: unknown[], name: string | symbol): boolean {
    return name in target || (!this.#isFilled && this.#indexOf(name) >= 0);
  }

  /** Returns the target with all items. The other traps forward to it. */
  fill(target: unknown[]): unknown[] {
    if (!this.#isFilled) for (const { items } of this.chunks) target.push(...items);
    this.#isFilled = true;
    return this.isFrozen ? (Object.freeze(target) as unknown[]) : target;
  }

  #indexOf(name: string | symbol): number {
    const index = typeof name === 'string' ? Number(name) >>> 0 : -1;
    return index < this.#length && `${index}` === name ? index : -1;
  }

  #at(index: number): unknown {
    return this.chunks[Math.floor(index / CHUNK_LENGTH)]?.items[index % CHUNK_LENGTH];
  }

  #toArray(): List {
    const items: unknown[] = new Array(this.#length);
    let index = 0;
    for (const chunk of this.chunks) for (const item of chunk.items) items[index++] = item;
    return items;
  }

  #slice(from = 0, to = this.#length): List {
    const clamp = (index: number): number =>
      index < 0 ? Math.max(0, this.#length + index) : Math.min(index, this.#length);
    const start = clamp(from);
    const end = clamp(to);
    if (start > 0 || end < LONG_LIST)
      return Array.from({ length: end - start }, (_, offset) => this.#at(start + offset));
    const chunks = this.chunks.slice(0, Math.ceil(end / CHUNK_LENGTH));
    const { items = [] } = chunks.at(-1) ?? {};
    const kept = end - CHUNK_LENGTH * (chunks.length - 1);
    if (kept < items.length) chunks[chunks.length - 1] = chunkOf(items.slice(0, kept));
    return new Proxy([], new Contents(chunks, end));
  }
}

for (const trap of [
  'set',
  'defineProperty',
  'deleteProperty',
  'getOwnPropertyDescriptor',
  'ownKeys',
  'preventExtensions',
] as const) {
  Reflect.set(
    Contents.prototype,
    trap,
    function (this: Contents, target: unknown[], ...args: unknown[]) {
      return Reflect.apply(Reflect[trap], undefined, [this.fill(target), ...args]);
    },
  );
}

/** Freezes a shared list, and calls `freeze` for the items that may need it. Returns false for any other list. */
export function freezeShared(list: List, freeze: (item: unknown) => unknown): boolean {
  const contents = contentsOf(list);
  if (contents === undefined) return false;
  contents.isFrozen = true;
  const { chunks } = contents;
  for (const chunk of chunks.slice(chunks.findLastIndex(({ isFrozen }) => isFrozen) + 1)) {
    chunk.isFrozen = true;
    for (const item of chunk.items) freeze(item);
  }
  return true;
}

/** For an immutable object, the latest one that was found equal. Unlike `equals`, it outlives a chunk. */
const TWINS = new WeakMap<object, unknown>();

/** Returns how many items two lists have in common at their start, or `undefined` if neither is shared. */
export function sharedPrefixLength(
  a: List,
  b: List,
  equal: (a: unknown, b: unknown) => boolean,
): number | undefined {
  const chunks = contentsOf(a)?.chunks;
  const others = contentsOf(b)?.chunks;
  if (chunks === undefined) return others && sharedPrefixLength(b, a, equal);
  const length = Math.min(a.length, b.length);
  const known = others ? chunks.findLastIndex(({ id }, index) => id === others[index]?.id) + 1 : 0;
  let staysEqual = true;
  for (let start = known * CHUNK_LENGTH; start < length; start += CHUNK_LENGTH) {
    const chunk = chunks[start / CHUNK_LENGTH] as Chunk;
    const other = others?.[start / CHUNK_LENGTH];
    const { items } = chunk;
    chunk.equals ??= items.slice();
    const { equals } = chunk;
    const count = Math.min(CHUNK_LENGTH, length - start);
    for (let offset = 0; offset < count; offset++) {
      const item = other ? other.items[offset] : b[start + offset];
      // `===` is much faster than `Object.is`, but takes 0 for -0.
      if (item === equals[offset] && item !== 0) continue;
      const own = items[offset];
      if (Object.is(item, own)) continue;
      const isTwin = TWINS.get(own as object) === item && item !== undefined;
      if (!isTwin && !equal(item, own)) return start + offset;
      if (isTwin || (isImmutable(item) && isImmutable(own))) {
        equals[offset] = item;
        if (!isTwin) TWINS.set(own as object, item);
      } else staysEqual = false;
    }
    if (other && staysEqual && count === CHUNK_LENGTH)
      chunk.id = other.id = Math.min(chunk.id, other.id);
  }
  return length;
}

/** Freezing does not protect the contents of byte arrays, maps and sets. */
function isImmutable(value: unknown): boolean {
  const kind = kindOf(value);
  if (typeof value !== 'object' || value === null) return kind !== undefined;
  const isFreezable = kind === 'array' || kind === 'record';
  return isFreezable && Object.isFrozen(value) && Object.values(value).every(isImmutable);
}
