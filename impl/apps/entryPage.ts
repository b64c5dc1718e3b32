/**
 * # A page of entries
 *
 * Consecutive entries of a store in one buffer, sorted by key and encoded as in a snapshot:
 *
 *     the key's length (4 bytes), the key, the value's length (4), the value
 *
 * A long value is *external*: it is kept beside the buffer, so that an insertion need not move it.
 */
import { writeBytes } from '../framework/byteStrings.ts';
import { type ByteString, LENGTH_BYTES, type StoredValue } from './fields.ts';

/** Up to this length, a loop is faster than a call into Node. */
const SHORT_COPY_BYTES = 100;

/** The bytes of an entry without its value. */
export const headBytesOf = (key: ByteString): number => 2 * LENGTH_BYTES + key.length;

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
    // The key shares this many bytes with the entries on each side of the range, and so the minimum with all in it.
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
    return this.#buffer.toString('latin1', this.#start(index) + LENGTH_BYTES, this.#keyEnd(index));
  }

  valueAt(index: number): StoredValue {
    const start = this.#keyEnd(index) + LENGTH_BYTES;
    return (
      this.#external?.[index] ?? this.#buffer.toString('latin1', start, this.#start(index + 1))
    );
  }

  valueLengthAt(index: number): number {
    return this.#buffer.readInt32BE(this.#keyEnd(index));
  }

  bytesAt(index: number): number {
    return this.#start(index + 1) - this.#start(index);
  }

  /** Inserts or replaces the entry at `found`, which is the result of {@link find}. */
  write(found: number, key: ByteString, value: StoredValue, isExternal: boolean): void {
    const index = found < 0 ? ~found : found;
    if (found < 0) {
      this.#starts.splice(index, 0, this.#start(index));
      this.#external?.splice(index, 0, undefined);
    }
    this.#resize(index, headBytesOf(key) + (isExternal ? 0 : value.length));
    const buffer = this.#buffer;
    if (found < 0) writeBytes(key, buffer, buffer.writeInt32BE(key.length, this.#start(index)));
    const valueStart = buffer.writeInt32BE(value.length, this.#keyEnd(index));
    if (isExternal || this.#external)
      this.#externalValues()[index] = isExternal ? value : undefined;
    if (!isExternal) writeBytes(value.toString('latin1'), buffer, valueStart);
  }

  remove(index: number): void {
    this.#resize(index, 0);
    this.#starts.splice(index, 1);
    this.#external?.splice(index, 1);
  }

  /** Appends the encoded entry in `[from, to)` if it fits, and if its key is above the last. Returns true if so. */
  tryAppend(source: Buffer, from: number, to: number): boolean {
    const buffer = this.#buffer;
    const { usedBytes } = this;
    const end = usedBytes + to - from;
    if (this.count === 0 || end > buffer.length || !this.#endsBelow(source, from)) return false;
    if (to - from > SHORT_COPY_BYTES) source.copy(buffer, usedBytes, from, to);
    else
      for (let offset = from; offset < to; offset++)
        buffer[usedBytes + offset - from] = source[offset] as number;
    this.#starts.push(end);
    this.#external?.push(undefined);
    return true;
  }

  #endsBelow(source: Buffer, entry: number): boolean {
    const start = this.#start(this.count - 1) + LENGTH_BYTES;
    const length = this.#keyEnd(this.count - 1) - start;
    const otherLength = source.readInt32BE(entry);
    for (let offset = 0; offset < length && offset < otherLength; offset++) {
      const own = this.#buffer[start + offset] as number;
      const other = source[entry + LENGTH_BYTES + offset] as number;
      if (own !== other) return own < other;
    }
    return length < otherLength;
  }

  /** Appends the entries of another page, from the index `first` on. */
  copyFrom(other: EntryPage, first: number): void {
    const shift = this.usedBytes - other.#start(first);
    this.#ensureCapacity(other.usedBytes + shift);
    other.#buffer.copy(this.#buffer, this.usedBytes, other.#start(first), other.usedBytes);
    const external = other.#external ? this.#externalValues() : this.#external;
    for (let index = first; index < other.count; index++) {
      this.#starts.push(other.#start(index + 1) + shift);
      external?.push(other.#external?.[index]);
    }
  }

  truncate(count: number): void {
    this.#starts.length = count + 1;
    this.#external = count === 0 ? undefined : this.#external?.slice(0, count);
  }

  /** Yields the encoded entries, in runs. A run may be a view that is valid only until the page changes. */
  *encode(): Generator<Uint8Array> {
    let from = 0;
    const external = this.#external ?? [];
    for (let index = 0; index < external.length; index++) {
      const value = external[index];
      if (value === undefined) continue;
      const start = this.#start(index);
      if (from < start) yield this.#buffer.subarray(from, start);
      from = this.#start(index + 1);
      yield joinEntry(this.#buffer.subarray(start, from), value);
    }
    if (from < this.usedBytes) yield this.#buffer.subarray(from, this.usedBytes);
  }

  /** True if the bytes are a view of this page. */
  owns({ buffer }: Uint8Array): boolean {
    return buffer === this.#buffer.buffer;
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

  #keyEnd(index: number): number {
    const start = this.#start(index);
    return start + LENGTH_BYTES + this.#buffer.readInt32BE(start);
  }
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
