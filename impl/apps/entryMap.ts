/**
 * # The entries of a store
 *
 * A map from keys to values that tracks how much of its byte budget is used. It is serialised as its entries in key
 * order, each encoded like the key and value of a set request. Entries in any other order are accepted too. A snapshot
 * has them in no particular order, several per chunk.
 *
 * Keys and values are stored as strings. A string of 100 characters uses 116 bytes of memory, an array of 100 bytes
 * uses three times as much, and a view into the request would retain the request's entire buffer. A value's string has
 * one character per byte, because a single character beyond U+00FF would double the size of the string.
 *
 * Copying a long value would block the service, so it remains a view into its request, which contains little else.
 */

import { RECORD_MARK } from '../../spec/apps/storeMessages.ts';
import { Limit } from '../framework/probes.ts';
import {
  bufferOf,
  endOfField,
  LENGTH_BYTES,
  type StoredValue,
  toStoredValue,
  writeField,
} from './fields.ts';
import type { Service, ServiceClass } from './service.ts';
import { SnapshotMap } from './snapshotMap.ts';
import { runToCompletion, StateTooLargeError } from './snapshots.ts';

/**
 * The overhead charged to the budget per entry, on top of its key and value. The runtime needs 50 to 95 bytes for two
 * strings and their slot in a map.
 */
export const ENTRY_BYTES = 100;

/** The size of a snapshot chunk in bytes, unless a single entry is larger. */
export const CHUNK_BYTES = new Limit(64 * 1024, {
  name: 'entryChunkBytes',
  scope: 'replica',
  small: [1, 200],
  goal: 'a snapshot has several chunks of entries',
});

export interface EntryMapOptions {
  /** The encoding of keys. */
  readonly keysAs: 'utf8' | 'latin1';
  /** The maximum number of keys. */
  readonly keys: number;
  /** The budget, in bytes. */
  readonly stateBytes?: number | undefined;
  /** The size of a snapshot chunk, in bytes. */
  readonly pieceBytes: number;
}

export class EntryMap {
  readonly #options: EntryMapOptions;
  readonly #stateBytes: number;
  readonly #values = new SnapshotMap<string, StoredValue>();
  #bytes = 0;
  /** The part of `#bytes` that is reserved for data other than entries. */
  #reserved = 0;
  #rejected = 0;

  constructor(options: EntryMapOptions) {
    this.#options = options;
    this.#stateBytes = options.stateBytes ?? Number.POSITIVE_INFINITY;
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
    return this.#values.get(key);
  }

  keys(): Iterable<string> {
    return this.#values.keys();
  }

  /** Sets a key. Returns false if the store would become too large. */
  put(key: string, value: StoredValue): boolean {
    const values = this.#values;
    const previous = values.get(key);
    const growth =
      previous === undefined ? this.#sizeOf(key, value) : value.length - previous.length;
    if (this.#bytes + growth > this.#stateBytes) return this.#reject();
    if (previous === undefined && values.size >= this.#options.keys) return this.#reject();
    values.set(key, value);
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
    const value = this.#values.get(key);
    if (value === undefined) return false;
    this.#bytes -= this.#sizeOf(key, value);
    return this.#values.delete(key);
  }

  serialize(): Uint8Array {
    const values = this.#values;
    const keys = [...values.keys()].sort();
    return this.#write(
      keys.map((key) => [key, values.get(key) as StoredValue]),
      this.#bytes - this.#reserved,
    );
  }

  snapshot(): Iterator<Uint8Array> {
    const entries = this.#values.snapshot();
    const chunks = this.#toChunks({ [Symbol.iterator]: () => entries });
    return {
      next: () => chunks.next(),
      return() {
        entries.return?.();
        return { done: true, value: undefined };
      },
    };
  }

  /**
   * Loads serialised entries, yielding after about one chunk's worth. Throws if they are malformed. `validate` returns
   * the problem with a key or value, if any. `onRecord` receives each record between entries, and returns the bytes to
   * charge for it, or `undefined` if it is invalid.
   */
  *restore(
    chunks: Iterable<Uint8Array>,
    validate: (key: Buffer, value: Buffer) => string | undefined,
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
    validate: Parameters<EntryMap['restore']>[1],
    onRecord: (record: Buffer) => number | undefined,
  ): number {
    const { keysAs, keys, pieceBytes } = this.#options;
    let offset = from;
    while (offset < bytes.length && offset - from < pieceBytes) {
      const isRecord =
        offset + LENGTH_BYTES <= bytes.length && bytes.readInt32BE(offset) === RECORD_MARK;
      const keyEnd = isRecord ? offset + LENGTH_BYTES : endOfField(bytes, offset);
      const end = keyEnd && endOfField(bytes, keyEnd);
      if (keyEnd === undefined || end === undefined) throw invalidState(offset, 'is truncated');
      if (isRecord) {
        const recordBytes = onRecord(bytes.subarray(keyEnd + LENGTH_BYTES, end));
        if (recordBytes === undefined) throw invalidState(offset, 'is an invalid record');
        this.#bytes += recordBytes;
        this.#reserved += recordBytes;
        offset = end;
        continue;
      }
      const field = bytes.subarray(offset + LENGTH_BYTES, keyEnd);
      const text = bytes.subarray(keyEnd + LENGTH_BYTES, end);
      const problem = validate(field, text);
      if (problem !== undefined) throw invalidState(offset, problem);
      const key = field.toString(keysAs);
      const value = toStoredValue(text);
      this.#bytes += this.#sizeOf(key, value);
      // Entries beyond the budget are only counted, to report the budget that is needed.
      if (this.#bytes <= this.#stateBytes) {
        if (!this.#values.add(key, value)) throw invalidState(offset, 'has a duplicate key');
        if (this.#values.size > keys)
          throw invalidState(offset, 'exceeds the maximum number of keys');
      }
      offset = end;
    }
    return offset;
  }

  /** Groups entries into chunks. A long value gets its own chunk, without copying if possible. */
  *#toChunks(entries: Iterable<KeyValuePair>): Generator<Uint8Array> {
    const { keysAs, pieceBytes } = this.#options;
    let batch: KeyValuePair[] = [];
    let bytes = 0;
    for (const entry of entries) {
      const inMemory = viewIntoRequest(entry, keysAs);
      if (inMemory !== undefined) {
        yield inMemory;
        continue;
      }
      batch.push(entry);
      bytes += this.#sizeOf(...entry);
      if (bytes < pieceBytes) continue;
      CHUNK_BYTES.hit();
      yield this.#write(batch, bytes);
      batch = [];
      bytes = 0;
    }
    if (batch.length > 0) yield this.#write(batch, bytes);
  }

  /** Serialises entries. `budgetBytes` is their total size as charged to the budget. */
  #write(entries: readonly KeyValuePair[], budgetBytes: number): Uint8Array {
    const bytes = Buffer.allocUnsafeSlow(
      budgetBytes - entries.length * (ENTRY_BYTES - 2 * LENGTH_BYTES),
    );
    let offset = 0;
    for (const [key, value] of entries) {
      offset = writeField(key, this.#options.keysAs, bytes, offset);
      offset = writeField(value, 'latin1', bytes, offset);
    }
    return bytes;
  }

  #sizeOf(key: string, value: StoredValue): number {
    return ENTRY_BYTES + Buffer.byteLength(key, this.#options.keysAs) + value.length;
  }
}

export type KeyValuePair = readonly [key: string, value: StoredValue];

/** Returns the serialised entry without copying, if its value is long and still a view into its set request. */
function viewIntoRequest(
  [key, value]: KeyValuePair,
  keysAs: EntryMapOptions['keysAs'],
): Uint8Array | undefined {
  if (typeof value === 'string') return undefined;
  const head = Buffer.allocUnsafe(2 * LENGTH_BYTES + Buffer.byteLength(key, keysAs));
  head.writeInt32BE(value.length, writeField(key, keysAs, head, 0));
  const from = value.byteOffset - head.length;
  if (from < 0) return undefined;
  const entry = Buffer.from(value.buffer, from, head.length + value.length);
  return entry.subarray(0, head.length).equals(head) ? entry : undefined;
}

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
