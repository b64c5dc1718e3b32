/**
 * # An open snapshot of a paged map
 *
 * It reads the live pages in key order. For each key that changes before it is read, it keeps the previous value. So its
 * memory grows with the writes, whereas copying pages on write would soon copy all of them.
 */
import { type EntryPage, encodeEntry, indexOf, type Run } from './entryPage.ts';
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

const successor = (key: ByteString): ByteString => `${key}\0`;

export class PagedSnapshot {
  /** All lower keys have been read. Undefined at the end. */
  #cursor: ByteString | undefined = '';
  readonly #previous = new LargeMap<ByteString, StoredValue | Gap>();
  readonly #changedKeys = new OrderedKeys();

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
    let pending: Uint8Array[] = [];
    let length = 0;
    while (this.#cursor !== undefined) {
      const run = this.#advance(tailFrom(this.#cursor));
      if (run === undefined) continue;
      const { bytes, isView } = run;
      if (length + bytes.length < chunkBytes) {
        pending.push(bytes);
        length += bytes.length;
        continue;
      }
      // The pages may change while this generator is suspended.
      const next = isView ? Buffer.from(bytes) : bytes;
      if (length > 0) yield Buffer.concat(pending, length);
      const isWholeChunk = next.length >= chunkBytes;
      if (isWholeChunk) yield next;
      pending = isWholeChunk ? [] : [next];
      length = isWholeChunk ? 0 : next.length;
    }
    if (length > 0) yield Buffer.concat(pending, length);
  }

  /** Moves the cursor past a run of unchanged entries, a changed key or a gap. Returns the entries that it has passed. */
  #advance({ page, firstIndex, end }: PageTail): Run | undefined {
    const changed = this.#changedKeys.first;
    const hasChange = changed !== undefined && isBelow(changed, end);
    const unchangedEnd = hasChange ? indexOf(page.find(changed)) : page.count;
    if (firstIndex < unchangedEnd) {
      const run = page.encodeRun(firstIndex, unchangedEnd);
      const isPageDone = !hasChange && run.end === page.count;
      this.#cursor = isPageDone ? end : successor(page.keyAt(run.end - 1));
      return run;
    }
    if (!hasChange) {
      this.#cursor = end;
      return undefined;
    }
    const previous = this.#take(changed);
    if (previous instanceof Gap) {
      this.#cursor = previous.end;
      return undefined;
    }
    this.#cursor = successor(changed);
    return { bytes: encodeEntry(changed, previous), isView: false };
  }
}
