/**
 * # The entries of a store
 *
 * A map from keys to values that tracks how much of its byte budget is used. It is serialised as its entries in key
 * order, each encoded like the key and value of a set request. Entries in any other order are accepted too, but load
 * more slowly. A snapshot has several entries per chunk. It may also have *records*: the store's other state, such as
 * timers, which `restore` passes to its caller.
 *
 * An entry may have a *stamp* with its revision: see `stamps.ts`. Stamps are not charged to the budget.
 *
 * Entries are packed into pages: see `pagedMap.ts`. Callers see a value as a string with one character per byte.
 *
 * Copying a long value would block the service, so it remains a view into its request, which contains little else.
 */

import { RECORD_MARK } from '../../spec/apps/storeMessages.ts';
import { Limit } from '../framework/probes.ts';
import type { EntryLimits, EntryPage } from './entryPage.ts';
import {
  type ByteString,
  bufferOf,
  endOfField,
  LENGTH_BYTES,
  type StoredValue,
  toStoredValue,
  writeField,
} from './fields.ts';
import { PagedMap } from './pagedMap.ts';
import type { Service, ServiceClass } from './service.ts';
import { runToCompletion, StateTooLargeError } from './snapshots.ts';
import { isStampAt, NO_STAMP, NUMBER_BYTES, readStampNumber, type Stamp } from './stamps.ts';

/** The overhead charged to the budget per entry, on top of its key and value. */
export const ENTRY_BYTES = 100;

/** The overhead of an encoded entry. */
const ENCODED_ENTRY_BYTES = 2 * LENGTH_BYTES;

/** The size of a snapshot chunk in bytes, unless a single entry is larger. */
export const CHUNK_BYTES = new Limit(64 * 1024, {
  name: 'entryChunkBytes',
  scope: 'replica',
  small: [1, 200],
  goal: 'a snapshot has several chunks of entries',
});

/** The size of a page, unless chunks are smaller. An insertion moves half of it. */
export const PAGE_BYTES = 16 * 1024;

/** Returns the problem with a restored entry, if any. */
type EntryCheck = (key: Buffer, value: Buffer) => string | undefined;

export interface EntryMapOptions {
  /** The encoding of keys. */
  readonly keysAs: 'utf8' | 'latin1';
  /** The maximum number of keys. */
  readonly keys: number;
  /** Limits on restored entries, which cost less to check than a callback. */
  readonly keyBytes?: number;
  readonly valueBytes?: number;
  /** The budget, in bytes. */
  readonly stateBytes?: number | undefined;
  /** The size of a snapshot chunk, in bytes. */
  readonly chunkBytes: number;
}

export class EntryMap {
  readonly #options: EntryMapOptions;
  readonly #stateBytes: number;
  readonly #entryLimits: EntryLimits;
  readonly #values: PagedMap;
  #bytes = 0;
  /** The part of `#bytes` that is reserved for data other than entries. */
  #reserved = 0;
  #rejected = 0;
  /** During a restore, whether the last item was an entry, so that a stamp may follow. */
  #isAfterEntry = false;
  /** The key of that entry, unless it was appended after all others. */
  #insertedKey: ByteString | undefined;

  constructor(options: EntryMapOptions) {
    const { keyBytes = Number.POSITIVE_INFINITY, valueBytes = Number.POSITIVE_INFINITY } = options;
    this.#options = options;
    this.#entryLimits = { keyBytes, valueBytes };
    this.#values = new PagedMap(Math.min(PAGE_BYTES, options.chunkBytes));
    this.#stateBytes = options.stateBytes ?? Number.POSITIVE_INFINITY;
  }

  get chunkBytes(): number {
    return this.#options.chunkBytes;
  }

  get size(): number {
    return this.#values.size;
  }

  /** How much of the budget is used. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Whether a state that is being restored exceeds the budget. Further entries are then only counted. */
  get isOverBudget(): boolean {
    return this.#bytes > this.#stateBytes;
  }

  /** The number of writes rejected because the store was full. */
  get rejected(): number {
    return this.#rejected;
  }

  get(key: string): StoredValue | undefined {
    return this.#values.get(this.#encode(key));
  }

  stampOf(key: string): Stamp | undefined {
    return this.#values.stampOf(this.#encode(key));
  }

  get hasStamps(): boolean {
    return this.#values.stampBytes > 0;
  }

  /** No value is longer. */
  get maxValueBytes(): number {
    return this.#values.maxValueBytes;
  }

  /** Returns the length of the key's value. */
  lengthOf(key: string): number | undefined {
    return this.#values.lengthOf(this.#encode(key));
  }

  /** Yields the keys from `first` on, in the order of their bytes. The map must not change during iteration. */
  *keys(first = ''): Iterable<string> {
    for (const key of this.#values.keysFrom(this.#encode(first)))
      yield this.#isOwnEncoding(key) ? key : Buffer.from(key, 'latin1').toString();
  }

  /** Sets a key. Returns false if the store would become too large. */
  put(key: string, value: StoredValue, stamp = NO_STAMP): boolean {
    const values = this.#values;
    const encoded = this.#encode(key);
    const previous = values.lengthOf(encoded);
    const growth =
      previous === undefined
        ? ENTRY_BYTES + encoded.length + value.length
        : value.length - previous;
    if (this.#bytes + growth > this.#stateBytes) return this.#reject();
    if (previous === undefined && values.size >= this.#options.keys) return this.#reject();
    values.set(encoded, value, stamp);
    this.#bytes += growth;
    return true;
  }

  /** Charges bytes to the budget for other data; a negative number releases them. Returns false if they do not fit. */
  reserve(bytes: number): boolean {
    if (this.#bytes + bytes > this.#stateBytes) return this.#reject();
    this.#bytes += bytes;
    this.#reserved += bytes;
    return true;
  }

  #reject(): false {
    this.#rejected++;
    return false;
  }

  /** Returns true if the key existed. */
  delete(key: string): boolean {
    const encoded = this.#encode(key);
    const length = this.#values.lengthOf(encoded);
    if (length === undefined) return false;
    this.#bytes -= ENTRY_BYTES + encoded.length + length;
    this.#values.delete(encoded);
    return true;
  }

  /** Deletes the keys whose bytes are from `from` up to `to`, or to the end. Returns their entries in order. */
  deleteRange(from: ByteString, to: ByteString | undefined): readonly EntryPage[] {
    const pages = this.#values.deleteRange(from, to);
    for (const page of pages) {
      for (let index = 0; index < page.count; index++)
        this.#bytes -= ENTRY_BYTES + page.payloadBytesAt(index);
    }
    return pages;
  }

  serialize(): Uint8Array {
    const bytes = Buffer.allocUnsafeSlow(this.#encodedBytes());
    let offset = 0;
    if (this.#options.keysAs === 'latin1') {
      for (const run of this.#values.encode()) {
        bytes.set(run, offset);
        offset += run.length;
      }
      return bytes;
    }
    // Texts are ordered by their UTF-16 code units, not by their bytes.
    for (const key of [...this.keys()].sort()) {
      offset = writeField(key, 'utf8', bytes, offset);
      offset = writeField(this.get(key) as StoredValue, 'latin1', bytes, offset);
    }
    return bytes;
  }

  snapshot(): Iterator<Uint8Array> {
    const { chunkBytes } = this.#options;
    CHUNK_BYTES.hitIf(this.size > 1 && this.#encodedBytes() > chunkBytes);
    return this.#values.snapshot(chunkBytes);
  }

  #encodedBytes(): number {
    const overhead = this.size * (ENTRY_BYTES - ENCODED_ENTRY_BYTES);
    return this.#bytes - this.#reserved - overhead + this.#values.stampBytes;
  }

  /**
   * Loads serialised entries, yielding after about one chunk's worth. Throws if they are malformed. `onRecord` receives
   * each record between entries, and returns the bytes to charge for it, or `undefined` if it is invalid. Entries that
   * are validated have no stamps.
   */
  *restore(
    chunks: Iterable<Uint8Array>,
    validate: EntryCheck | undefined,
    onRecord: (record: Buffer) => number | undefined = () => undefined,
  ): Generator<void, void> {
    for (const chunk of chunks) {
      const bytes = bufferOf(chunk);
      let offset = 0;
      while (offset < bytes.length) {
        offset = this.#read(bytes, offset, validate, onRecord);
        yield;
      }
    }
    if (this.#bytes > this.#stateBytes) throw new StateTooLargeError(this.#bytes);
  }

  /** Reads about one chunk of entries starting at `from`, and returns the end offset. */
  #read(
    bytes: Buffer,
    from: number,
    validate: EntryCheck | undefined,
    onRecord: (record: Buffer) => number | undefined,
  ): number {
    const { chunkBytes } = this.#options;
    let offset = from;
    while (offset < bytes.length && offset - from < chunkBytes) {
      if (validate === undefined && isStampAt(bytes, offset)) {
        if (!this.#restoreStampNumber(readStampNumber(bytes, offset)))
          throw invalidState(offset, 'is a misplaced revision');
        offset = this.#restoreRun(bytes, offset + NUMBER_BYTES);
        continue;
      }
      const isRecord =
        offset + LENGTH_BYTES <= bytes.length && bytes.readInt32BE(offset) === RECORD_MARK;
      // A record is laid out like an entry, with the mark instead of the key's length, and no key.
      const keyEnd = isRecord ? offset + LENGTH_BYTES : endOfField(bytes, offset);
      const end = keyEnd && endOfField(bytes, keyEnd);
      if (keyEnd === undefined || end === undefined) throw invalidState(offset, 'is truncated');
      this.#isAfterEntry = !isRecord;
      if (isRecord) {
        const recordBytes = onRecord(bytes.subarray(keyEnd + LENGTH_BYTES, end));
        if (recordBytes === undefined) throw invalidState(offset, 'is an invalid record');
        this.#bytes += recordBytes;
        this.#reserved += recordBytes;
        offset = end;
        continue;
      }
      const problem =
        validate?.(
          bytes.subarray(offset + LENGTH_BYTES, keyEnd),
          bytes.subarray(keyEnd + LENGTH_BYTES, end),
        ) ?? this.#restoreEntry(bytes, offset, keyEnd, end);
      if (problem !== undefined) throw invalidState(offset, problem);
      offset = validate === undefined ? this.#restoreRun(bytes, end) : end;
    }
    return offset;
  }

  /** Returns the problem with the entry, if any. */
  #restoreEntry(bytes: Buffer, start: number, keyEnd: number, end: number): string | undefined {
    const values = this.#values;
    const keyLength = keyEnd - start - LENGTH_BYTES;
    const valueLength = end - keyEnd - LENGTH_BYTES;
    const { keyBytes, valueBytes } = this.#entryLimits;
    if (keyLength > keyBytes || valueLength > valueBytes) return 'is too long';
    this.#bytes += ENTRY_BYTES + keyLength + valueLength;
    // Entries beyond the budget are only counted, to report the budget that is needed.
    if (this.isOverBudget) return undefined;
    this.#insertedKey = undefined;
    // `append` returns 0 if, for example, the key is out of order or the last page is full.
    if (values.append(bytes.subarray(start, end), this.#entryLimits) === 0) {
      const key = bytes.toString('latin1', start + LENGTH_BYTES, keyEnd);
      if (values.lengthOf(key) !== undefined) return 'has a duplicate key';
      values.set(key, toStoredValue(bytes.subarray(keyEnd + LENGTH_BYTES, end)));
      this.#insertedKey = key;
    }
    return values.size > this.#options.keys ? 'exceeds the maximum number of keys' : undefined;
  }

  /** Adds a number to the stamp of the last entry. Returns false if there is none, or its stamp cannot have the number. */
  #restoreStampNumber(number: number): boolean {
    if (!this.#isAfterEntry) return false;
    if (this.isOverBudget) return true;
    const values = this.#values;
    const key = this.#insertedKey ?? values.lastKey;
    const stamp = values.stampOf(key) as Stamp;
    if (stamp.length > 1 || (stamp.length === 1 && number === 0)) return false;
    values.set(key, values.get(key) as StoredValue, [...stamp, number]);
    return true;
  }

  /** Loads up to a page of ascending entries at once, and returns the end offset. Stops before any that has a problem. */
  #restoreRun(bytes: Buffer, from: number): number {
    if (this.isOverBudget) return from;
    const { size, stampBytes } = this.#values;
    // Each entry has at least ENCODED_ENTRY_BYTES, so a run of this length cannot add too many keys.
    const maxLength = (this.#options.keys - size) * ENCODED_ENTRY_BYTES;
    const length = this.#values.append(bytes.subarray(from, from + maxLength), this.#entryLimits);
    const overhead = (this.size - size) * (ENTRY_BYTES - ENCODED_ENTRY_BYTES);
    this.#bytes += length + overhead - (this.#values.stampBytes - stampBytes);
    if (length > 0) this.#insertedKey = undefined;
    return from + length;
  }

  #encode(key: string): ByteString {
    return this.#isOwnEncoding(key) ? key : Buffer.from(key).toString('latin1');
  }

  #isOwnEncoding(key: string): boolean {
    return this.#options.keysAs === 'latin1' || Buffer.byteLength(key) === key.length;
  }
}

export type KeyValuePair = readonly [key: string, value: StoredValue];

/** A service that can load a serialised state. This is done only once, on a new instance. */
interface Restorable<S> extends Service {
  restoreInSteps(chunks: Iterable<Uint8Array>): Generator<unknown, S>;
}

/** Builds a service class from a factory. `create` receives the budget, if there is one. */
export const defineServiceClass = <S extends Restorable<S>>(
  serviceName: string,
  create: (stateBytes?: number) => S,
): ServiceClass<S> => ({
  serviceName,
  initialize: () => create(),
  deserialize: (state) => runToCompletion(create().restoreInSteps([state])),
  deserializeInSteps: (state) => create().restoreInSteps([state]),
  restore: (chunks) => runToCompletion(create().restoreInSteps(chunks)),
  limitedTo: (stateBytes) => defineServiceClass(serviceName, (bytes = stateBytes) => create(bytes)),
});

const invalidState = (offset: number, problem: string): RangeError =>
  new RangeError(`invalid store state: the entry at byte ${offset} ${problem}`);
