/**
 * # The table
 *
 * An ordered map from keys to values. Entries are stored in sorted blocks, with an index of the blocks' lower bounds,
 * so a lookup is two searches. An insertion or deletion shifts entries within one block, and moving a range
 * removes entire blocks. No operation scans all keys, and the table never stalls to grow, as a large `Map` does
 * whenever it doubles.
 *
 * A key is stored and compared as two 32-bit halves, because a `bigint` would be a heap object. An entry therefore
 * takes about twenty bytes besides its value.
 */
import { highHalf, lowHalf } from '../framework/halves.ts';
import { Limit, Probe } from '../framework/probes.ts';
import { type Bound, KEY_INF, type Key, type Request, type Value } from './messages.ts';
import { keyOf, PackedEntries, type TableEntries } from './packedEntries.ts';

// A block holds consecutive entries in key order. Values delegated by another host stay packed in the bytes of their
// message until much of the block has changed.

export interface Block {
  /** The high and low 32 bits of each key, interleaved. */
  readonly halves: Uint32Array;
  /** One value per key; `undefined` if the value is still in `packed`. */
  readonly values: (Value | undefined)[];
  packed?: PackedValues | undefined;
  /** The number of snapshots taken before the block was created. Any later snapshot shares the block. */
  readonly since: number;
}

/** Values in the bytes of a message. */
interface PackedValues {
  readonly entries: PackedEntries;
  /** The index in `entries` of the block's first entry. */
  readonly from: number;
  /** How many of the block's values are still packed. */
  left: number;
}

/** The first entries of a range, up to a size limit. */
export interface RangePrefix {
  readonly entries: readonly (readonly [Key, Value])[];
  /** The first key that did not fit, if there is one. */
  readonly next: Key | undefined;
}

export const newBlock = (capacity: number, since: number): Block => ({
  halves: new Uint32Array(2 * capacity),
  values: [],
  since,
});

/** Splits `entries` into blocks, leaving the values packed. */
export function packedBlocks(entries: PackedEntries, capacity: number, since: number): Block[] {
  const { halves, length } = entries;
  const blocks: Block[] = [];
  for (let from = 0; from < length; from += capacity) {
    const count = Math.min(capacity, length - from);
    const block = newBlock(capacity, since);
    block.halves.set(halves.subarray(2 * from, 2 * (from + count)));
    for (let index = 0; index < count; index++) block.values.push(undefined);
    block.packed = { entries, from, left: count };
    blocks.push(block);
  }
  return blocks;
}

/** Removes the entries at indices [from, to). */
export function remove({ halves, values }: Block, from: number, to: number): void {
  halves.copyWithin(2 * from, 2 * to, 2 * values.length);
  values.splice(from, to - from);
}

export const valueAt = ({ values, packed }: Block, index: number): Value =>
  values[index] ?? (packed as PackedValues).entries.valueAt((packed as PackedValues).from + index);

/** Returns the length of a value in bytes. */
export const lengthAt = ({ values, packed }: Block, index: number): number =>
  values[index]?.length
  ?? (packed as PackedValues).entries.lengthAt((packed as PackedValues).from + index);

/** Decodes all packed values, so that the block no longer refers to the message. */
export function unpack(block: Block): void {
  for (let index = 0; index < block.values.length; index++) {
    block.values[index] = valueAt(block, index);
  }
  block.packed = undefined;
}

export function* entriesOf(blocks: readonly Block[]): Generator<readonly [Key, Value]> {
  for (const block of blocks) {
    for (let index = 0; index < block.values.length; index++) {
      yield [keyAt(block, index), valueAt(block, index)];
    }
  }
}

export const keyAt = ({ halves }: Block, index: number): Key => keyOf(halves, index);

/** The overhead per entry that counts against the store's budget. */
export const ENTRY_BYTES = 64;

/** The maximum number of entries in a block. */
const BLOCK_CAPACITY = new Limit(256, {
  name: 'tableBlockSize',
  scope: 'table',
  small: [2, 4],
  goal: 'a block of the table is split',
});

const CUT_BY_BYTES = new Probe('table', 'a move is cut off by its bytes');
const BLOCKS_MERGED = new Probe('table', 'two blocks of the table are merged');
const BLOCKS_DROPPED = new Probe('table', 'a move removes whole blocks of the table');
const BLOCKS_INSERTED = new Probe('table', 'a move inserts whole blocks into the table');
const BLOCK_COPIED = new Probe('table', 'a block of the table is copied for a snapshot');

export class Table implements Iterable<readonly [Key, Value]> {
  readonly #blocks: Block[] = [newBlock(BLOCK_CAPACITY.value, 0)];
  #snapshots = 0;
  /**
   * For each block, the halves of a bound that is at most its first key and above all keys of earlier blocks. The array
   * has spare capacity.
   */
  #lowerBounds = new Uint32Array(16);
  #size = 0;
  /** The bytes of all values. */
  #valueBytes = 0;
  /** The position found by the last search. */
  #blockIndex = 0;
  #entryIndex = 0;
  /** Keeps the compiler from removing the reads of `prefetch`. */
  #prefetchedBits = 0;

  get size(): number {
    return this.#size;
  }

  /** The total size of all entries, including their overhead. */
  get bytes(): number {
    return this.#valueBytes + ENTRY_BYTES * this.#size;
  }

  get(key: Key): Value | undefined {
    return this.#find(key) ? valueAt(this.#blockAt(this.#blockIndex), this.#entryIndex) : undefined;
  }

  /**
   * Loads the values of the gets into the processor's cache. The cache misses of a short loop overlap, whereas each
   * request would wait for its own.
   */
  prefetch(requests: readonly Request[]): void {
    const values: Value[] = [];
    for (const { type, key } of requests) {
      if (type !== 'get' || !this.#find(key)) continue;
      const value = this.#blockAt(this.#blockIndex).values[this.#entryIndex];
      if (value !== undefined) values.push(value);
    }
    let bits = this.#prefetchedBits;
    for (const value of values) {
      if (value.length === 0) continue;
      bits ^= value.charCodeAt(value.length >> 1) ^ value.charCodeAt(value.length - 1);
    }
    this.#prefetchedBits = bits;
  }

  set(key: Key, value: Value): void {
    const found = this.#find(key);
    this.#valueBytes += value.length;
    if (found) {
      this.#replace(value);
      return;
    }
    const block = this.#writableBlockAt(this.#blockIndex);
    this.#size++;
    if (!BLOCK_CAPACITY.isReachedBy(block.values.length)) {
      insert(block, this.#entryIndex, key, value);
      return;
    }
    const right = this.#split(this.#blockIndex, this.#entryIndex, key);
    const leftCount = block.values.length;
    if (
      this.#entryIndex < leftCount
      || (this.#entryIndex === leftCount && leftCount < BLOCK_CAPACITY.value)
    ) {
      insert(block, this.#entryIndex, key, value);
    } else {
      insert(right, this.#entryIndex - leftCount, key, value);
    }
  }

  /** Replaces the value at the position of the last search. */
  #replace(value: Value): void {
    const block = this.#writableBlockAt(this.#blockIndex, true);
    const { values, packed } = block;
    this.#valueBytes -= lengthAt(block, this.#entryIndex);
    if (packed !== undefined && values[this.#entryIndex] === undefined) packed.left--;
    values[this.#entryIndex] = value;
    if (packed !== undefined && 2 * packed.left < values.length) unpack(block);
  }

  /**
   * Sets several keys. Inserts entire blocks if the keys are packed and ascending, and the table has none between them.
   */
  add(entries: TableEntries): void {
    if (!(entries instanceof PackedEntries && entries.isAscending && this.#hasGapFor(entries))) {
      for (const [key, value] of entries) this.set(key, value);
      return;
    }
    const { length } = entries;
    for (let index = 0; index < length; index++) this.#valueBytes += entries.lengthAt(index);
    const added = packedBlocks(entries, BLOCK_CAPACITY.value, this.#snapshots);
    BLOCKS_INSERTED.hitIf(added.length > 1);
    this.#size += length;
    this.#insertBlocks(added);
  }

  /**
   * True if the table has no key in the span of these entries. Leaves the search position where they would be inserted.
   */
  #hasGapFor({ halves, length }: PackedEntries): boolean {
    if (length === 0) return false;
    const low = keyOf(halves, 0);
    const isGap = this.count(low, keyOf(halves, length - 1) + 1n) === 0;
    this.#find(low);
    return isGap;
  }

  /** Inserts blocks at the position of the last search. */
  #insertBlocks(added: readonly Block[]): void {
    const blockIndex = this.#blockIndex;
    const index = this.#entryIndex;
    const { values, halves } = this.#blockAt(blockIndex);
    const after = newBlock(BLOCK_CAPACITY.value, this.#snapshots);
    if (index < values.length) {
      const left = this.#writableBlockAt(blockIndex);
      after.halves.set(halves.subarray(2 * index, 2 * values.length));
      after.values.push(...left.values.splice(index));
    }
    const blocks = after.values.length > 0 ? [...added, after] : added;
    const isEmpty = index === 0;
    this.#blocks.splice(isEmpty ? blockIndex : blockIndex + 1, isEmpty ? 1 : 0, ...blocks);
    const first = isEmpty ? blockIndex : blockIndex + 1;
    const count = this.#blocks.length;
    if (2 * count > this.#lowerBounds.length) {
      const grown = new Uint32Array(4 * count);
      grown.set(this.#lowerBounds);
      this.#lowerBounds = grown;
    }
    const growth = blocks.length - (isEmpty ? 1 : 0);
    this.#lowerBounds.copyWithin(
      2 * (first + blocks.length),
      2 * (first + blocks.length - growth),
      2 * (count - growth),
    );
    // Also update the following block, whose old lower bound may now be too low.
    for (let next = first; next <= first + blocks.length && next < count; next++) {
      this.#lowerBounds.set(this.#blockAt(next).halves.subarray(0, 2), 2 * next);
    }
    this.#merge(first + blocks.length - 1);
    if (first > 0) this.#mergeNext(first - 1);
  }

  delete(key: Key): void {
    if (!this.#find(key)) return;
    this.#trim(this.#blockIndex, this.#entryIndex, this.#entryIndex + 1);
    this.#merge(this.#blockIndex);
  }

  /** Returns the number of keys in a range. */
  count(low: Bound, high: Bound): number {
    if (high <= low) return 0;
    this.#seek(low);
    const first = this.#blockIndex;
    const from = this.#entryIndex;
    this.#seek(high);
    let count = this.#entryIndex - from;
    for (let blockIndex = first; blockIndex < this.#blockIndex; blockIndex++)
      count += this.#blockAt(blockIndex).values.length;
    return count;
  }

  /**
   * Returns the longest prefix of a range with at most `maxKeys` keys and `maxBytes` bytes of values. The first entry
   * is always included.
   */
  prefix(low: Bound, high: Bound, maxKeys: number, maxBytes: number): RangePrefix {
    const entries: (readonly [Key, Value])[] = [];
    let bytes = 0;
    for (const entry of this.within(low, high)) {
      const [key, value] = entry;
      bytes += value.length;
      if (
        entries.length > 0
        && (entries.length === maxKeys || CUT_BY_BYTES.hitIf(bytes > maxBytes))
      ) {
        return { entries, next: key };
      }
      entries.push(entry);
    }
    return { entries, next: undefined };
  }

  /** Removes all keys of a range. */
  clear(low: Bound, high: Bound): void {
    if (high <= low) return;
    this.#seek(low);
    const first = this.#blockIndex;
    const from = this.#entryIndex;
    this.#seek(high);
    const last = this.#blockIndex;
    const to = this.#entryIndex;
    if (first === last) {
      this.#trim(first, from, to);
    } else {
      this.#trim(last, 0, to);
      this.#trim(first, from, this.#blockAt(first).values.length);
      for (let blockIndex = first + 1; blockIndex < last; blockIndex++)
        this.#subtractFromTotals(blockIndex, 0, BLOCK_CAPACITY.value);
      BLOCKS_DROPPED.hitIf(last > first + 1);
      this.#drop(first + 1, last);
    }
    this.#merge(first);
  }

  /** Returns the keys at the given zero-based ranks, which must be ascending. */
  keysAtRanks(ranks: Iterable<number>): Key[] {
    const keys: Key[] = [];
    let blockIndex = 0;
    let skipped = 0;
    for (const rank of ranks) {
      for (; rank - skipped >= this.#blockAt(blockIndex).values.length; blockIndex++) {
        skipped += this.#blockAt(blockIndex).values.length;
      }
      keys.push(keyAt(this.#blockAt(blockIndex), rank - skipped));
    }
    return keys;
  }

  /** Iterates over a range in key order. The table must not change meanwhile. */
  *within(low: Bound, high: Bound): Generator<readonly [Key, Value]> {
    this.#seek(low);
    let blockIndex = this.#blockIndex;
    let index = this.#entryIndex;
    for (; blockIndex < this.#blocks.length; blockIndex++, index = 0) {
      const block = this.#blockAt(blockIndex);
      for (; index < block.values.length; index++) {
        const key = keyAt(block, index);
        if (key >= high) return;
        yield [key, valueAt(block, index)];
      }
    }
  }

  /** Returns the current entries, unaffected by later changes. Shared blocks are copied on write. */
  snapshot(): Iterable<readonly [Key, Value]> {
    this.#snapshots++;
    return entriesOf(this.#blocks.slice());
  }

  [Symbol.iterator](): Generator<readonly [Key, Value]> {
    return this.within(0n, KEY_INF);
  }

  #blockAt(blockIndex: number): Block {
    return this.#blocks[blockIndex] as Block;
  }

  /** Returns a block that is safe to modify. `keepPacked` is for callers that only replace values. */
  #writableBlockAt(blockIndex: number, keepPacked = false): Block {
    const writable = this.#copyIfShared(blockIndex);
    if (writable.packed !== undefined && !keepPacked) unpack(writable);
    return writable;
  }

  #copyIfShared(blockIndex: number): Block {
    const block = this.#blockAt(blockIndex);
    if (block.since === this.#snapshots) return block;
    BLOCK_COPIED.hit();
    const { halves, values, packed } = block;
    const writable = {
      halves: halves.slice(),
      values: values.slice(),
      packed: packed && { ...packed },
      since: this.#snapshots,
    };
    this.#blocks[blockIndex] = writable;
    return writable;
  }

  /** Moves the search position to `key`, or to where it would be inserted. Returns true if the key exists. */
  #find(key: Key): boolean {
    const high = highHalf(key);
    const low = lowHalf(key);
    const bounds = this.#lowerBounds;
    const last = this.#blocks.length - 1;
    let from = 0;
    let to = last;
    while (from < to) {
      const middle = (from + to + 1) >>> 1;
      if (isAbove(bounds, middle, high, low)) to = middle - 1;
      else from = middle;
    }
    this.#blockIndex = from;
    const offset = distance(bounds, from, high, low);
    const share = from < last ? offset / (offset - distance(bounds, from + 1, high, low)) : 1;
    return this.#findInBlock(this.#blockAt(from), high, low, share);
  }

  /**
   * Cache misses dominate a search. So it begins where the key would be if the block's keys were evenly spread: after
   * `share` of them. It gallops from there until it has passed the key, and then bisects.
   */
  #findInBlock({ halves, values }: Block, high: number, low: number, share: number): boolean {
    let from = 0;
    let to = values.length;
    let index = ((to - 1) * share + 0.5) | 0;
    for (let stride = 1; from < to; stride *= 4) {
      if (index < from || index >= to) {
        index = (from + to) >>> 1;
        stride = 0;
      }
      if (halves[2 * index] === high && halves[2 * index + 1] === low) {
        this.#entryIndex = index;
        return true;
      }
      if (isAbove(halves, index, high, low)) {
        to = index;
        index -= stride;
      } else {
        from = index + 1;
        index += stride;
      }
    }
    this.#entryIndex = from;
    return false;
  }

  /** Moves the search position to the first key at or above `bound`, or to the end. */
  #seek(bound: Bound): void {
    if (bound < KEY_INF) {
      this.#find(bound < 0n ? 0n : bound);
      return;
    }
    this.#blockIndex = this.#blocks.length - 1;
    this.#entryIndex = this.#blockAt(this.#blockIndex).values.length;
  }

  /**
   * Moves the upper half of a block into a new block, and returns that. When appending to the table the new block
   * starts empty, so that ascending inserts fill their blocks.
   */
  #split(blockIndex: number, index: number, key: Key): Block {
    const left = this.#writableBlockAt(blockIndex);
    const right = newBlock(BLOCK_CAPACITY.value, this.#snapshots);
    const leftCount =
      index === BLOCK_CAPACITY.value && blockIndex === this.#blocks.length - 1
        ? BLOCK_CAPACITY.value
        : BLOCK_CAPACITY.value / 2;
    right.halves.set(left.halves.subarray(2 * leftCount));
    right.values.push(...left.values.splice(leftCount));
    const count = this.#blocks.length;
    if (2 * (count + 1) > this.#lowerBounds.length) {
      const grown = new Uint32Array(2 * this.#lowerBounds.length);
      grown.set(this.#lowerBounds);
      this.#lowerBounds = grown;
    }
    this.#lowerBounds.copyWithin(2 * blockIndex + 4, 2 * blockIndex + 2, 2 * count);
    // The new block's lower bound is its first key, or the key about to be inserted if it is empty.
    setKey(this.#lowerBounds, blockIndex + 1, right.values.length > 0 ? keyAt(right, 0) : key);
    this.#blocks.splice(blockIndex + 1, 0, right);
    return right;
  }

  #trim(blockIndex: number, from: number, to: number): void {
    this.#subtractFromTotals(blockIndex, from, to);
    if (from < to) remove(this.#writableBlockAt(blockIndex), from, to);
  }

  /** Updates the size and the byte count for entries that are about to be removed. */
  #subtractFromTotals(blockIndex: number, from: number, to: number): void {
    const block = this.#blockAt(blockIndex);
    const end = Math.min(to, block.values.length);
    this.#size -= end - from;
    for (let index = from; index < end; index++) this.#valueBytes -= lengthAt(block, index);
  }

  /** Removes blocks without updating the totals. */
  #drop(from: number, to: number): void {
    if (from === to) return;
    this.#lowerBounds.copyWithin(2 * from, 2 * to, 2 * this.#blocks.length);
    this.#blocks.splice(from, to - from);
  }

  /** Merges a block with its neighbours if they are sparse. */
  #merge(blockIndex: number): void {
    this.#mergeNext(blockIndex);
    if (blockIndex > 0) this.#mergeNext(blockIndex - 1);
  }

  /** Merges a block with the next if together they fill at most half a block, or if one is empty. */
  #mergeNext(blockIndex: number): void {
    const left = this.#blockAt(blockIndex);
    const right = this.#blocks[blockIndex + 1];
    const leftCount = left.values.length;
    if (right === undefined) return;
    const isSparse = leftCount + right.values.length <= BLOCK_CAPACITY.value / 2;
    if (!isSparse && leftCount > 0 && right.values.length > 0) return;
    BLOCKS_MERGED.hit();
    const writable = this.#writableBlockAt(blockIndex);
    writable.halves.set(right.halves.subarray(0, 2 * right.values.length), 2 * leftCount);
    for (let index = 0; index < right.values.length; index++)
      writable.values.push(valueAt(right, index));
    this.#drop(blockIndex + 1, blockIndex + 2);
  }
}

/** True if the key at `index` is above the key with these halves. */
function isAbove(halves: Uint32Array, index: number, high: number, low: number): boolean {
  const half = halves[2 * index] as number;
  return half > high || (half === high && (halves[2 * index + 1] as number) > low);
}

/** Returns roughly the key with these halves, minus the key at `index`. */
const distance = (halves: Uint32Array, index: number, high: number, low: number): number =>
  (high - (halves[2 * index] as number)) * 2 ** 32 + (low - (halves[2 * index + 1] as number));

function setKey(halves: Uint32Array, index: number, key: Key): void {
  halves[2 * index] = highHalf(key);
  halves[2 * index + 1] = lowHalf(key);
}

function insert({ halves, values }: Block, index: number, key: Key, value: Value): void {
  halves.copyWithin(2 * index + 2, 2 * index, 2 * values.length);
  setKey(halves, index, key);
  if (index === values.length) values.push(value);
  else values.splice(index, 0, value);
}
