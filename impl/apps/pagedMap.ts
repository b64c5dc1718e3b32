/**
 * # An ordered map in pages
 *
 * Entries are packed into sorted pages, as in the leaves of a B-tree. Millions of strings in a `Map` would stall a
 * server in each full garbage collection and whenever the map doubles, and would need a second index for ranges. Pages
 * lie outside the heap, and a snapshot is their concatenation.
 */
import type { Scratch } from '../framework/durable.ts';
import { Probe } from '../framework/probes.ts';
import { type EntryLimits, EntryPage, headBytesOf, indexOf } from './entryPage.ts';
import type { ByteString, StoredValue } from './fields.ts';
import { isBelow, PagedSnapshot, type PageTail } from './pagedSnapshot.ts';
import { NO_STAMP, NUMBER_BYTES, type Stamp } from './stamps.ts';

/** A value is *external*, kept outside its page's buffer, unless a page can hold this many of its size. */
const MIN_VALUES_PER_PAGE = 8;

/** Ascending keys, as in a snapshot, fill this share of each page. Otherwise the next insertions would split them all. */
const FILL_FACTOR = 0.8;

const PAGE_SPLIT = new Probe('replicaRare', 'a page of entries is split');
const PAGES_MERGED = new Probe('replicaRare', 'two pages of entries are merged');

export class PagedMap {
  /** Only a page with a single entry is larger. */
  readonly #pageBytes: number;
  readonly #fillBytes: number;
  /** Longer values are external. */
  readonly #maxInternalBytes: number;
  /** No page is empty, unless it is the only one. */
  readonly #pages: EntryPage[];
  /** For each page, a bound that is at most its first key and above all earlier keys. That of the first is unused. */
  readonly #bounds: ByteString[] = [''];
  readonly #snapshots = new Set<PagedSnapshot>();
  #size = 0;
  #stampBytes = 0;
  #maxValueBytes = 0;
  /** The last `#seek`: its key, its page, and the key's index there, or `~index` of where an absent key belongs. */
  #soughtKey: ByteString | undefined;
  #pageIndex = 0;
  #found = 0;

  constructor(pageBytes: number) {
    this.#pageBytes = pageBytes;
    this.#fillBytes = Math.floor(FILL_FACTOR * pageBytes);
    this.#maxInternalBytes = Math.floor(pageBytes / MIN_VALUES_PER_PAGE);
    this.#pages = [new EntryPage(pageBytes)];
  }

  get size(): number {
    return this.#size;
  }

  /** The size of all stamps. */
  get stampBytes(): number {
    return this.#stampBytes;
  }

  /** The map must not be empty. */
  get lastKey(): ByteString {
    const last = this.#page(this.#pages.length - 1);
    return last.keyAt(last.count - 1);
  }

  /** No value is longer. It never decreases. */
  get maxValueBytes(): number {
    return this.#maxValueBytes;
  }

  get(key: ByteString): StoredValue | undefined {
    const page = this.#seek(key);
    return this.#found < 0 ? undefined : page.valueAt(this.#found);
  }

  /** Returns the length of the key's value. */
  lengthOf(key: ByteString): number | undefined {
    const page = this.#seek(key);
    return this.#found < 0 ? undefined : page.valueLengthAt(this.#found);
  }

  stampOf(key: ByteString): Stamp | undefined {
    const page = this.#seek(key);
    return this.#found < 0 ? undefined : page.stampAt(this.#found);
  }

  set(key: ByteString, value: StoredValue, stamp = NO_STAMP): void {
    if (value.length > this.#maxValueBytes) this.#maxValueBytes = value.length;
    const isExternal = value.length > this.#maxInternalBytes;
    const stampBytes = stamp.length * NUMBER_BYTES;
    const bytes = headBytesOf(key) + (isExternal ? 0 : value.length) + stampBytes;
    while (!this.#fits(this.#seek(key), bytes)) this.#split(key, bytes);
    const page = this.#seekForChange(key);
    const { usedBytes } = page;
    this.#stampBytes += stampBytes - (this.#found < 0 ? 0 : page.stampBytesAt(this.#found));
    page.write(this.#found, key, value, stamp, isExternal);
    if (this.#found < 0) this.#size++;
    if (page.usedBytes < usedBytes) this.#compact();
  }

  delete(key: ByteString): void {
    this.#seek(key);
    if (this.#found < 0) return;
    this.#remove(this.#seekForChange(key), this.#found, this.#found + 1);
  }

  /** Deletes the keys from `from` up to `to`, or to the end. Returns their entries in order, in pages that must not change. */
  deleteRange(from: ByteString, to: ByteString | undefined): readonly EntryPage[] {
    const deleted: EntryPage[] = [];
    for (let next: ByteString | undefined = from; next !== undefined && isBelow(next, to);) {
      const { page, firstIndex, end }: PageTail = this.#tailFrom(next);
      const endIndex = to === undefined ? page.count : indexOf(page.find(to));
      next = end;
      if (endIndex <= firstIndex) continue;
      this.#soughtKey = undefined;
      const taken = this.#take(page, firstIndex, endIndex);
      for (const snapshot of this.#snapshots) snapshot.afterDeletion(taken);
      deleted.push(taken);
    }
    return deleted;
  }

  /** Like {@link #remove}, but returns the entries. A whole page is not copied. */
  #take(page: EntryPage, from: number, to: number): EntryPage {
    if (to - from === page.count && this.#pages.length > 1) {
      this.#subtract(page, from, to);
      this.#removePage(this.#pageIndex);
      return page;
    }
    const copy = new EntryPage(0);
    copy.copyFrom(page, from, to);
    this.#remove(page, from, to);
    return copy;
  }

  /** Removes the entries `[from, to)` of the sought page. */
  #remove(page: EntryPage, from: number, to: number): void {
    this.#subtract(page, from, to);
    page.remove(from, to);
    this.#compact();
  }

  #subtract(page: EntryPage, from: number, to: number): void {
    for (let index = from; index < to; index++) this.#stampBytes -= page.stampBytesAt(index);
    this.#size -= to - from;
  }

  /**
   * Adds the encoded entries at the start of `source` without a search, while they follow all others, are within the
   * limits and fit into the last page. Returns their length in bytes. Adds none while a snapshot is open, which
   * would have to be notified of each key.
   */
  append(source: Buffer, { keyBytes, valueBytes }: EntryLimits): number {
    const last = this.#page(this.#pages.length - 1);
    const { count } = last;
    const freeBytes = this.#fillBytes - last.usedBytes;
    if (count === 0 || freeBytes <= 0 || this.#snapshots.size > 0) return 0;
    const limits = { keyBytes, valueBytes: Math.min(valueBytes, this.#maxInternalBytes) };
    const length = last.append(source.subarray(0, freeBytes), limits);
    this.#size += last.count - count;
    for (let index = count; index < last.count; index++)
      this.#stampBytes += last.stampBytesAt(index);
    this.#maxValueBytes = Math.max(this.#maxValueBytes, limits.valueBytes);
    this.#soughtKey = undefined;
    return length;
  }

  /** Yields all keys ≥ `first` in order. The map must not change during iteration. */
  *keysFrom(first: ByteString): Generator<ByteString, void> {
    let index = this.#tailFrom(first).firstIndex;
    for (let pageIndex = this.#pageIndex; pageIndex < this.#pages.length; pageIndex++) {
      const page = this.#page(pageIndex);
      for (; index < page.count; index++) yield page.keyAt(index);
      index = 0;
    }
  }

  /** Yields the encoded entries in order, as views that are valid until the map changes. */
  *encode(): Generator<Uint8Array> {
    for (const page of this.#pages) {
      for (let index = 0; index < page.count;) {
        const { runs, end } = page.encode(index, page.count);
        for (const { bytes } of runs) yield bytes;
        index = end;
      }
    }
  }

  /**
   * Returns the encoded entries in order, in chunks of about `chunkBytes` that later writes do not affect. The caller
   * must exhaust the iterator or call `return`.
   */
  snapshot(chunkBytes: number): Iterator<Uint8Array> {
    const snapshot = new PagedSnapshot();
    const chunks = snapshot.read((key) => this.#tailFrom(key), chunkBytes);
    this.#snapshots.add(snapshot);
    const close = (): IteratorResult<Uint8Array> => {
      this.#snapshots.delete(snapshot);
      return chunks.return(undefined);
    };
    return {
      next(scratch: Scratch) {
        const result = chunks.next(scratch);
        return result.done ? close() : result;
      },
      return: close,
    };
  }

  #tailFrom(key: ByteString): PageTail {
    const page = this.#seek(key);
    const firstIndex = indexOf(this.#found);
    return { page, firstIndex, end: this.#bounds[this.#pageIndex + 1] };
  }

  /** Seeks the key, notifies open snapshots that it will change, and makes the next `#seek` search again. */
  #seekForChange(key: ByteString): EntryPage {
    const page = this.#seek(key);
    for (const snapshot of this.#snapshots)
      snapshot.beforeChange(key, this.#found >= 0, this.#tailFrom(key));
    this.#soughtKey = undefined;
    return page;
  }

  /** Returns the key's page, and records the position of this *sought* key, on which the methods below work. */
  #seek(key: ByteString): EntryPage {
    if (key !== this.#soughtKey) {
      const bounds = this.#bounds;
      let low = 0;
      let high = bounds.length - 1;
      while (low < high) {
        const middle = (low + high + 1) >> 1;
        if ((bounds[middle] as ByteString) <= key) low = middle;
        else high = middle - 1;
      }
      this.#soughtKey = key;
      this.#pageIndex = low;
      this.#found = this.#page(low).find(key);
    }
    return this.#page(this.#pageIndex);
  }

  /** Whether the sought key is above all others. */
  #isAfterLast(): boolean {
    const index = this.#pageIndex;
    return index === this.#pages.length - 1 && ~this.#found === this.#page(index).count;
  }

  /** Whether the sought entry may have this many bytes. */
  #fits(page: EntryPage, bytes: number): boolean {
    const otherBytes = page.usedBytes - (this.#found < 0 ? 0 : page.bytesAt(this.#found));
    const maxBytes = this.#isAfterLast() ? this.#fillBytes : this.#pageBytes;
    return otherBytes === 0 || otherBytes + bytes <= maxBytes;
  }

  /** Splits the sought page in half. Keys that are added in ascending order, and large entries, start a new page. */
  #split(key: ByteString, bytes: number): void {
    const next = this.#pageIndex + 1;
    const page = this.#page(this.#pageIndex);
    const position = ~this.#found; // Where a new key belongs; negative if the key exists.
    const isLarge = 2 * bytes > this.#pageBytes || page.count === 1;
    // The number of entries that stay in this page. If all stay, the upper page is empty and receives the new key. If
    // none does, this page receives it. Otherwise `set` may have to split again.
    const kept = position >= 0 && (this.#isAfterLast() || isLarge) ? position : page.count >> 1;
    PAGE_SPLIT.hitIf(kept > 0 && kept < page.count);
    const upper = new EntryPage(this.#pageBytes);
    upper.copyFrom(page, kept);
    this.#pages.splice(next, 0, upper);
    this.#bounds.splice(next, 0, kept < page.count ? page.keyAt(kept) : key);
    // An emptied page is replaced, because its buffer may have grown to hold an oversized entry.
    if (kept === 0) this.#pages[this.#pageIndex] = new EntryPage(this.#pageBytes);
    else page.truncate(kept);
    this.#soughtKey = undefined;
  }

  /** Removes the sought page if it is empty, or merges it with neighbours if they fill at most half a page. */
  #compact(): void {
    const index = this.#pageIndex;
    if (this.#page(index).count === 0 && this.#pages.length > 1) this.#removePage(index);
    this.#mergeIfSmall(index);
    this.#mergeIfSmall(index - 1);
  }

  #mergeIfSmall(index: number): void {
    if (index < 0 || index + 1 >= this.#pages.length) return;
    const next = this.#page(index + 1);
    if (2 * (this.#page(index).usedBytes + next.usedBytes) > this.#pageBytes) return;
    PAGES_MERGED.hit();
    this.#page(index).copyFrom(next, 0);
    this.#removePage(index + 1);
  }

  #removePage(index: number): void {
    this.#pages.splice(index, 1);
    this.#bounds.splice(index, 1);
  }

  #page(index: number): EntryPage {
    return this.#pages[index] as EntryPage;
  }
}
