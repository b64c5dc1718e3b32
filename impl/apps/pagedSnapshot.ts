/**
 * # An open snapshot of a paged map
 *
 * `read` yields the entries that `pagedMap.ts` had when the snapshot began, from the live pages, in key order. The map
 * calls `beforeChange`, which saves the old value of a key that is still unread, or a {@link Gap} if the key is new. So
 * a snapshot's memory grows with the writes, whereas copying pages on write would soon copy all of them. The pages
 * of a deleted range no longer change, so it keeps those.
 */
import type { Scratch } from '../framework/durable.ts';
import { type EntryPage, encodeEntry, indexOf, type Run } from './entryPage.ts';
import type { ByteString, StoredValue } from './fields.ts';
import { OrderedKeys } from './orderedKeys.ts';
import { LargeMap } from './snapshotMap.ts';
import type { Stamp } from './stamps.ts';

/** The rest of a live page. */
export interface PageTail {
  readonly page: EntryPage;
  readonly firstIndex: number;
  /** The bound of the next page, if there is one. */
  readonly end: ByteString | undefined;
}

/**
 * A range, from a new key on, in which the snapshot has no entries. Reading skips it at once. Otherwise a run of new
 * keys would block the server for as long as it takes to undo each.
 */
class Gap {
  /** Undefined if no key follows. */
  readonly end: ByteString | undefined;

  constructor(end: ByteString | undefined) {
    this.end = end;
  }
}

/** A range, from a deleted key on, in which the snapshot has the entries `[from, to)` of a page that no longer changes. */
class SavedRange {
  readonly #page: EntryPage;
  readonly #from: number;
  readonly #to: number;
  readonly end: ByteString;

  constructor(page: EntryPage, from: number, to: number) {
    this.#page = page;
    this.#from = from;
    this.#to = to;
    this.end = successor(page.keyAt(to - 1));
  }

  encode(): readonly Run[] {
    const all: Run[] = [];
    for (let index = this.#from; index < this.#to;) {
      const { runs, end } = this.#page.encode(index, this.#to);
      for (const { bytes } of runs) all.push({ bytes, isView: false });
      index = end;
    }
    return all;
  }
}

interface SavedEntry {
  readonly value: StoredValue;
  readonly stamp: Stamp;
}

type Saved = SavedEntry | SavedRange | Gap;

export const isBelow = (key: ByteString, end: ByteString | undefined): boolean =>
  end === undefined || key < end;

const successor = (key: ByteString): ByteString => `${key}\0`;

/** Collects the next chunk from *runs*: consecutive encoded entries. */
class PendingChunk {
  readonly #maxBytes: number;
  readonly #runs: Uint8Array[] = [];
  length = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  fits(bytes: number): boolean {
    return this.length === 0 || this.length + bytes <= this.#maxBytes;
  }

  add(run: Uint8Array): void {
    this.#runs.push(run);
    this.length += run.length;
  }

  /** Copies the runs, into the reader's reusable buffer `scratch` if they fit, and starts the next chunk. */
  take(scratch: Scratch): Uint8Array {
    const { length } = this;
    const bytes = scratch && length <= scratch.length ? scratch : Buffer.allocUnsafe(length);
    let offset = 0;
    for (const run of this.#runs.splice(0)) {
      bytes.set(run, offset);
      offset += run.length;
    }
    this.length = 0;
    return bytes.subarray(0, length);
  }
}

export class PagedSnapshot {
  /** All lower keys have been read. Undefined at the end. */
  #cursor: ByteString | undefined = '';
  /** The saved value, range or gap of unread keys that have changed. `#changedKeys` has the same keys, in order. */
  readonly #previous = new LargeMap<ByteString, Saved>();
  readonly #changedKeys = new OrderedKeys();

  /** Called before a key changes. The tail begins where the key is, or belongs. */
  beforeChange(key: ByteString, exists: boolean, { page, firstIndex, end }: PageTail): void {
    if (this.#unrecordedFrom(key) !== key) return;
    if (exists)
      this.#previous.set(key, { value: page.valueAt(firstIndex), stamp: page.stampAt(firstIndex) });
    else {
      const nextLive = firstIndex < page.count ? page.keyAt(firstIndex) : end;
      this.#previous.set(key, this.#gapFrom(key, nextLive));
    }
    this.#changedKeys.add(key);
  }

  /** Called with consecutive entries that were just deleted, in a page that no longer changes. */
  afterDeletion(page: EntryPage): void {
    const indexOfBound = (bound: ByteString | undefined): number =>
      bound === undefined ? page.count : indexOf(page.find(bound));
    for (let from = 0; from < page.count;) {
      const key = page.keyAt(from);
      const unrecorded = this.#unrecordedFrom(key);
      if (unrecorded !== key) {
        from = indexOfBound(unrecorded);
        continue;
      }
      const [nextChanged] = this.#changedKeys.from(key);
      const to = indexOfBound(nextChanged);
      this.#previous.set(key, new SavedRange(page, from, to));
      this.#changedKeys.add(key);
      from = to;
    }
  }

  /** Returns `key` unless the snapshot has read or saved its state. Then returns the end of the range that it lies in. */
  #unrecordedFrom(key: ByteString): ByteString | undefined {
    if (isBelow(key, this.#cursor)) return this.#cursor;
    const start = this.#changedKeys.floor(key);
    if (start === undefined) return key;
    const previous = this.#previous.get(start) as Saved;
    if ('value' in previous) return start === key ? successor(key) : key;
    return isBelow(key, previous.end) ? previous.end : key;
  }

  /** A gap ends at the next key that is live or has changed. It absorbs a gap that begins there. */
  #gapFrom(key: ByteString, nextLive: ByteString | undefined): Gap {
    const [nextChanged] = this.#changedKeys.from(key);
    if (nextChanged === undefined || (nextLive !== undefined && nextLive < nextChanged))
      return new Gap(nextLive);
    const next = this.#previous.get(nextChanged);
    if (!(next instanceof Gap)) return new Gap(nextChanged);
    this.#take(nextChanged);
    return next;
  }

  #take(key: ByteString): Saved {
    const previous = this.#previous.get(key) as Saved;
    this.#previous.delete(key);
    this.#changedKeys.delete(key);
    return previous;
  }

  /** Yields the encoded entries. Only a single run of entries makes a chunk of over `chunkBytes`. */
  *read(
    tailFrom: (key: ByteString) => PageTail,
    chunkBytes: number,
  ): Generator<Uint8Array, void, Scratch> {
    const chunk = new PendingChunk(chunkBytes);
    let scratch: Scratch;
    while (this.#cursor !== undefined) {
      const tail = tailFrom(this.#cursor);
      // Pages change during a `yield`, so no view may be held across one. Make sure first that the whole page fits.
      if (!chunk.fits(tail.page.usedBytes)) {
        scratch = yield chunk.take(scratch);
        continue;
      }
      for (const run of this.#advance(tail)) {
        // So a run that does not fit is not a view: it has a saved or an external value, or its stamp.
        if (!chunk.fits(run.bytes.length)) scratch = yield chunk.take(scratch);
        // Views must be copied. Any other run that fills a chunk is yielded without a copy.
        if (run.isView || run.bytes.length < chunkBytes) chunk.add(run.bytes);
        else scratch = yield run.bytes;
      }
    }
    if (chunk.length > 0) yield chunk.take(scratch);
  }

  /** Moves the cursor past a run of unchanged entries, a changed key, a saved range or a gap. Returns the entries that it has passed. */
  #advance({ page, firstIndex, end }: PageTail): readonly Run[] {
    const changed = this.#changedKeys.first;
    const hasChange = changed !== undefined && isBelow(changed, end);
    const unchangedEnd = hasChange ? indexOf(page.find(changed)) : page.count;
    if (firstIndex < unchangedEnd) {
      const encoded = page.encode(firstIndex, unchangedEnd);
      const isPageDone = !hasChange && encoded.end === page.count;
      this.#cursor = isPageDone ? end : successor(page.keyAt(encoded.end - 1));
      return encoded.runs;
    }
    if (!hasChange) {
      this.#cursor = end;
      return [];
    }
    const previous = this.#take(changed);
    if (!('value' in previous)) {
      this.#cursor = previous.end;
      return previous instanceof Gap ? [] : previous.encode();
    }
    this.#cursor = successor(changed);
    return encodeEntry(changed, previous.value, previous.stamp);
  }
}
