/**
 * # A page of entries
 *
 * Consecutive entries of a store in one buffer, sorted by key and encoded as in a snapshot:
 *
 *     the key's length (4 bytes), the key, the value's length (4), the value, its stamp (0, 8 or 16)
 *
 * A long value is *external*: it is kept beside the buffer, so that an insertion need not move it.
 */
import { readBytes, writeBytes } from '../framework/byteStrings.ts';
import {
  type ByteString,
  endOfField,
  LENGTH_BYTES,
  readInt32,
  type StoredValue,
} from './fields.ts';
import {
  encodeStamp,
  isStampAt,
  NO_STAMP,
  NUMBER_BYTES,
  readStampNumber,
  type Stamp,
  writeStamp,
} from './stamps.ts';

export interface EntryLimits {
  readonly keyBytes: number;
  readonly valueBytes: number;
}

/** Consecutive encoded entries. */
export interface Run {
  readonly bytes: Uint8Array;
  /** If true, the bytes are valid only until their page changes. */
  readonly isView: boolean;
}

/** The size of an entry's *head*: all that precedes its value. */
export const headBytesOf = (key: ByteString): number => 2 * LENGTH_BYTES + key.length;

/** Where a key is or belongs, given the result of {@link EntryPage.find}. */
export const indexOf = (found: number): number => (found < 0 ? ~found : found);

export class EntryPage {
  #buffer: Buffer;
  /** The offset of each entry, followed by the end of the last. */
  readonly #starts = [0];
  /** One element for each entry, once any has had an external value. */
  #external: (StoredValue | undefined)[] | undefined;

  constructor(capacity: number) {
    this.#buffer = Buffer.allocUnsafeSlow(capacity);
  }

  get count(): number {
    return this.#starts.length - 1;
  }

  /** Without external values. */
  get usedBytes(): number {
    return this.#start(this.count);
  }

  /** Returns the key's index. If the key is absent, returns `~index` for the index at which it belongs. */
  find(key: ByteString): number {
    const buffer = this.#buffer;
    let low = 0;
    let high = this.count;
    // The lengths of the key's common prefixes with the entries just outside `[low, high)`. All entries in that range
    // have the shorter of these prefixes, so comparisons skip it.
    let sharedBelow = 0;
    let sharedAbove = 0;
    while (low < high) {
      const middle = (low + high) >> 1;
      const start = this.#start(middle) + LENGTH_BYTES;
      const length = this.#keyEnd(middle) - start;
      const max = Math.min(length, key.length);
      let shared = Math.min(sharedBelow, sharedAbove);
      while (shared < max && buffer[start + shared] === key.charCodeAt(shared)) shared++;
      const order =
        shared < max
          ? (buffer[start + shared] as number) - key.charCodeAt(shared)
          : length - key.length;
      if (order === 0) return middle;
      if (order < 0) {
        low = middle + 1;
        sharedBelow = shared;
      } else {
        high = middle;
        sharedAbove = shared;
      }
    }
    return ~low;
  }

  keyAt(index: number): ByteString {
    return readBytes(this.#buffer, this.#start(index) + LENGTH_BYTES, this.#keyEnd(index));
  }

  valueAt(index: number): StoredValue {
    const start = this.#keyEnd(index) + LENGTH_BYTES;
    return (
      this.#external?.[index] ?? readBytes(this.#buffer, start, start + this.valueLengthAt(index))
    );
  }

  stampAt(index: number): Stamp {
    const start = this.#stampStart(index);
    const length = this.#start(index + 1) - start;
    if (length === 0) return NO_STAMP;
    const revision = readStampNumber(this.#buffer, start);
    if (length === NUMBER_BYTES) return [revision];
    return [revision, readStampNumber(this.#buffer, start + NUMBER_BYTES)];
  }

  stampBytesAt(index: number): number {
    return this.#start(index + 1) - this.#stampStart(index);
  }

  /** The length of the key and the value together. */
  payloadBytesAt(index: number): number {
    return readInt32(this.#buffer, this.#start(index)) + this.valueLengthAt(index);
  }

  valueLengthAt(index: number): number {
    return readInt32(this.#buffer, this.#keyEnd(index));
  }

  bytesAt(index: number): number {
    return this.#start(index + 1) - this.#start(index);
  }

  /** Inserts or replaces the entry at `found`, which is the result of {@link find}. */
  write(
    found: number,
    key: ByteString,
    value: StoredValue,
    stamp: Stamp,
    isExternal: boolean,
  ): void {
    const index = indexOf(found);
    if (found < 0) {
      this.#starts.splice(index, 0, this.#start(index));
      this.#external?.splice(index, 0, undefined);
    }
    const internalBytes = isExternal ? 0 : value.length;
    this.#resize(index, headBytesOf(key) + internalBytes + stamp.length * NUMBER_BYTES);
    const buffer = this.#buffer;
    if (found < 0) writeBytes(key, buffer, buffer.writeInt32BE(key.length, this.#start(index)));
    const valueStart = buffer.writeInt32BE(value.length, this.#keyEnd(index));
    if (isExternal || this.#external)
      this.#externalValues()[index] = isExternal ? value : undefined;
    if (!isExternal) writeBytes(value.toString('latin1'), buffer, valueStart);
    writeStamp(stamp, buffer, valueStart + internalBytes);
  }

  /** Removes the entries `[from, to)`. */
  remove(from: number, to: number): void {
    const starts = this.#starts;
    const bytes = this.#start(to) - this.#start(from);
    this.#buffer.copyWithin(this.#start(from), this.#start(to), this.usedBytes);
    starts.splice(from, to - from);
    for (let later = from; later < starts.length; later++)
      starts[later] = (starts[later] as number) - bytes;
    this.#external?.splice(from, to - from);
  }

  /**
   * Appends the encoded entries at the start of `source`, while they are complete, ascending and within the limits.
   * Returns their length in bytes. The page must not be empty. Of a stamp, it takes only the revision, so the result may
   * end before a number.
   */
  append(source: Buffer, { keyBytes, valueBytes }: EntryLimits): number {
    const { usedBytes } = this;
    this.#ensureCapacity(usedBytes + source.length);
    // The offset of the preceding entry: in this page's buffer in the first iteration, and then in `source`.
    let previous = this.#start(this.count - 1);
    let start = 0;
    for (;;) {
      const keyEnd = endOfField(source, start);
      if (keyEnd === undefined || keyEnd - start - LENGTH_BYTES > keyBytes) break;
      let end = endOfField(source, keyEnd);
      if (end === undefined || end - keyEnd - LENGTH_BYTES > valueBytes) break;
      if (!hasLowerKey(start === 0 ? this.#buffer : source, previous, source, start)) break;
      if (isStampAt(source, end)) end += NUMBER_BYTES;
      this.#starts.push(usedBytes + end);
      this.#external?.push(undefined);
      previous = start;
      start = end;
    }
    return source.copy(this.#buffer, usedBytes, 0, start);
  }

  /** Appends the entries `[from, to)` of another page. */
  copyFrom(other: EntryPage, from: number, to = other.count): void {
    const shift = this.usedBytes - other.#start(from);
    this.#ensureCapacity(other.#start(to) + shift);
    other.#buffer.copy(this.#buffer, this.usedBytes, other.#start(from), other.#start(to));
    const external = other.#external ? this.#externalValues() : this.#external;
    for (let index = from; index < to; index++) {
      this.#starts.push(other.#start(index + 1) + shift);
      external?.push(other.#external?.[index]);
    }
  }

  truncate(count: number): void {
    this.#starts.length = count + 1;
    this.#external = this.#external?.slice(0, count);
  }

  /**
   * Encodes the entries `[from, end)`. An entry with an external value is encoded by itself. Other entries are one run, which ends
   * before the next such entry, or at `to`.
   */
  encode(from: number, to: number): { readonly runs: readonly Run[]; readonly end: number } {
    const external = this.#external;
    const value = external?.[from];
    let end = external === undefined ? to : from + 1;
    while (value === undefined && end < to && external?.[end] === undefined) end++;
    if (value !== undefined)
      return { runs: encodeEntry(this.keyAt(from), value, this.stampAt(from)), end };
    const view = this.#buffer.subarray(this.#start(from), this.#start(end));
    return { runs: [{ bytes: view, isView: true }], end };
  }

  /** Moves the later entries, so that this one has `bytes` bytes. */
  #resize(index: number, bytes: number): void {
    const growth = bytes - this.bytesAt(index);
    if (growth === 0) return;
    const starts = this.#starts;
    const { usedBytes } = this;
    const next = this.#start(index + 1);
    this.#ensureCapacity(usedBytes + growth);
    this.#buffer.copyWithin(next + growth, next, usedBytes);
    for (let later = index + 1; later < starts.length; later++)
      starts[later] = (starts[later] as number) + growth;
  }

  #ensureCapacity(bytes: number): void {
    if (bytes <= this.#buffer.length) return;
    const previous = this.#buffer;
    this.#buffer = Buffer.allocUnsafeSlow(Math.max(bytes, 2 * previous.length));
    previous.copy(this.#buffer, 0, 0, this.usedBytes);
  }

  #externalValues(): (StoredValue | undefined)[] {
    this.#external ??= Array<StoredValue | undefined>(this.count).fill(undefined);
    return this.#external;
  }

  #start(index: number): number {
    return this.#starts[index] as number;
  }

  #stampStart(index: number): number {
    const isExternal = this.#external?.[index] !== undefined;
    return this.#keyEnd(index) + LENGTH_BYTES + (isExternal ? 0 : this.valueLengthAt(index));
  }

  #keyEnd(index: number): number {
    const start = this.#start(index);
    return start + LENGTH_BYTES + readInt32(this.#buffer, start);
  }
}

export const countIn = (pages: readonly EntryPage[]): number =>
  pages.reduce((sum, { count }) => sum + count, 0);

/** Yields the keys of consecutive pages, after the first `skipped` ones. */
export function* keysIn(pages: readonly EntryPage[], skipped = 0): Generator<ByteString> {
  let first = skipped;
  for (const page of pages) {
    for (let index = first; index < page.count; index++) yield page.keyAt(index);
    first = Math.max(0, first - page.count);
  }
}

/** Whether the entry at `aStart` in `a` has a lower key than that at `bStart` in `b`. */
function hasLowerKey(a: Buffer, aStart: number, b: Buffer, bStart: number): boolean {
  const aLength = readInt32(a, aStart);
  const bLength = readInt32(b, bStart);
  const end = LENGTH_BYTES + Math.min(aLength, bLength);
  for (let offset = LENGTH_BYTES; offset < end; offset++) {
    const order = (a[aStart + offset] as number) - (b[bStart + offset] as number);
    if (order !== 0) return order < 0;
  }
  return aLength < bLength;
}

/** The stamp is a run of its own, so that a long value need not be copied. */
export function encodeEntry(key: ByteString, value: StoredValue, stamp: Stamp): readonly Run[] {
  const head = Buffer.allocUnsafe(headBytesOf(key));
  head.writeInt32BE(value.length, writeBytes(key, head, head.writeInt32BE(key.length)));
  const entry = { bytes: joinEntry(head, value), isView: false };
  return stamp.length === 0 ? [entry] : [entry, { bytes: encodeStamp(stamp), isView: false }];
}

/** Copies nothing if the value is still a view into its set request, where the same head precedes it. */
function joinEntry(head: Buffer, value: StoredValue): Uint8Array {
  const length = head.length + value.length;
  if (typeof value === 'string') {
    const entry = Buffer.allocUnsafe(length);
    writeBytes(value, entry, head.copy(entry));
    return entry;
  }
  const from = value.byteOffset - head.length;
  const view = from < 0 ? undefined : Buffer.from(value.buffer, from, length);
  return view?.subarray(0, head.length).equals(head) ? view : Buffer.concat([head, value]);
}
