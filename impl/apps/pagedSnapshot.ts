/**
 * # An open snapshot of a paged map
 *
 * It reads the live pages in key order. For each key that changes before it is read, it keeps the previous value. So its
 * memory grows with the writes, whereas copying pages on write would soon copy all of them.
 */
import { Knob } from '../framework/probes.ts';
import { EntryPage } from './entryPage.ts';
import type { ByteString, StoredValue } from './fields.ts';
import { OrderedKeys } from './orderedKeys.ts';
import { LargeMap } from './snapshotMap.ts';

/** The rest of a live page. */
export interface PageTail {
  readonly page: EntryPage;
  readonly firstIndex: number;
  /** The bound of the next page, if there is one. */
  readonly end: ByteString | undefined;
}

const ABSENT = Symbol('absent');

/** A page is read in several steps if more of its keys have changed, as after a range was deleted. */
const MAX_UNDONE_KEYS = new Knob(100, { name: 'undoneKeys', scope: 'replica', small: [1] });

export class PagedSnapshot {
  /** All lower keys have been read. Undefined at the end. */
  #cursor: ByteString | undefined = '';
  readonly #previous = new LargeMap<ByteString, StoredValue | typeof ABSENT>();
  readonly #changedKeys = new OrderedKeys();
  readonly #copy = new EntryPage(0);

  /** Called before a key changes. `found` is the result of `find` in its page. */
  beforeChange(key: ByteString, page: EntryPage, found: number): void {
    if (this.#cursor === undefined || key < this.#cursor || this.#previous.has(key)) return;
    this.#previous.set(key, found < 0 ? ABSENT : page.valueAt(found));
    this.#changedKeys.add(key);
  }

  /** Yields the encoded entries. Only a single run of entries makes a chunk of over `chunkBytes`. */
  *read(tailFrom: (key: ByteString) => PageTail, chunkBytes: number): Generator<Uint8Array> {
    const pending = Buffer.allocUnsafe(chunkBytes);
    let length = 0;
    while (this.#cursor !== undefined) {
      this.#copyAndUndo(tailFrom(this.#cursor));
      for (const run of this.#copy.encode()) {
        if (length > 0 && length + run.length > chunkBytes) {
          yield Buffer.from(pending.subarray(0, length));
          length = 0;
        }
        if (run.length >= chunkBytes) yield this.#copy.owns(run) ? Buffer.from(run) : run;
        else {
          pending.set(run, length);
          length += run.length;
        }
      }
    }
    if (length > 0) yield pending.subarray(0, length);
  }

  /** Advances the cursor, and leaves the entries that it has passed in `#copy`. */
  #copyAndUndo({ page, firstIndex, end }: PageTail): void {
    const copy = this.#copy;
    copy.truncate(0);
    copy.copyFrom(page, firstIndex);
    this.#cursor = end;
    for (let count = 0; ; count++) {
      const key = this.#changedKeys.first;
      if (key === undefined || (end !== undefined && key >= end)) return;
      const found = copy.find(key);
      if (count === MAX_UNDONE_KEYS.value) {
        copy.truncate(found < 0 ? ~found : found);
        this.#cursor = key;
        return;
      }
      const value = this.#previous.get(key) ?? ABSENT;
      if (value !== ABSENT) copy.write(found, key, value, true);
      else if (found >= 0) copy.remove(found);
      this.#previous.delete(key);
      this.#changedKeys.delete(key);
    }
  }
}
