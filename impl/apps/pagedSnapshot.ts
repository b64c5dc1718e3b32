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

const isBelow = (key: ByteString, end: ByteString | undefined): boolean =>
  end === undefined || key < end;

/** A page is read in several steps if more of its keys have changed, as after a range was deleted. */
const MAX_UNDONE_KEYS = new Knob(100, { name: 'undoneKeys', scope: 'replica', small: [1] });

export class PagedSnapshot {
  /** All lower keys have been read. Undefined at the end. */
  #cursor: ByteString | undefined = '';
  readonly #previous = new LargeMap<ByteString, StoredValue | Gap>();
  readonly #changedKeys = new OrderedKeys();
  readonly #copy = new EntryPage(0);

  /** Called before a key changes. The tail begins where the key is, or belongs. */
  beforeChange(key: ByteString, exists: boolean, { page, firstIndex, end }: PageTail): void {
    if (isBelow(key, this.#cursor) || this.#isRecorded(key)) return;
    if (exists) this.#previous.set(key, page.valueAt(firstIndex));
    else {
      const nextLive = firstIndex < page.count ? page.keyAt(firstIndex) : end;
      this.#previous.set(key, this.#gapFrom(key, nextLive));
    }
    this.#changedKeys.add(key);
  }

  #isRecorded(key: ByteString): boolean {
    const start = this.#changedKeys.floor(key);
    const previous = start === undefined ? undefined : this.#previous.get(start);
    return previous instanceof Gap ? isBelow(key, previous.end) : start === key;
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

  #take(key: ByteString): StoredValue | Gap {
    const previous = this.#previous.get(key) as StoredValue | Gap;
    this.#previous.delete(key);
    this.#changedKeys.delete(key);
    return previous;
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
      if (key === undefined || !isBelow(key, end)) return;
      const found = copy.find(key);
      // An empty gap leaves the key for the next step.
      const previous = count === MAX_UNDONE_KEYS.value ? new Gap(key) : this.#take(key);
      if (previous instanceof Gap) {
        copy.truncate(found < 0 ? ~found : found);
        this.#cursor = previous.end;
        return;
      }
      copy.write(found, key, previous, true);
    }
  }
}
