/**
 * # The entries of a store
 *
 * A map from keys to values that knows how much of its budget is used. At rest it is its entries, each a key and a
 * value as the fields of a set, in the order of the keys; entries in any other order are read as well. A snapshot
 * has them in any order, a few in each piece.
 *
 * Keys and values are kept as strings. A string of 100 characters takes 116 bytes of memory, and an array of 100
 * bytes three times as much; a view of the request would keep everything that came with it. A value's string has a
 * character for each of its bytes: a single character beyond U+00FF would otherwise double the memory that all
 * others take.
 *
 * To copy a long value would stop the service for long. It stays the part of the request that it was, which has
 * little else.
 */
import { RECORD_MARK } from '../../spec/apps/storeMessages.ts';
import { bufferOf, endOfField, LENGTH, type Value, valueIn, writeField } from './fields.ts';
import type { Service, ServiceClass } from './service.ts';
import { SnapshotMap } from './snapshotMap.ts';
import { finish, StateTooLargeError } from './snapshots.ts';

/**
 * What an entry takes of the budget besides the bytes of its key and its value. The platform needs
 * from 50 to 95 bytes for two strings and their place in a map.
 */
export const ENTRY_BYTES = 100;

/** How long the pieces of a snapshot are, unless one entry is longer; in bytes. */
export const PIECE_BYTES = 64 * 1024;

export interface EntryOptions {
  /** How keys become bytes. */
  readonly keysAs: 'utf8' | 'latin1';
  /** How many keys there may be. */
  readonly keys: number;
  /** The budget, in bytes. */
  readonly stateBytes?: number | undefined;
  readonly pieceBytes: number;
}

export class Entries {
  readonly #options: EntryOptions;
  readonly #stateBytes: number;
  readonly #values = new SnapshotMap<string, Value>();
  #bytes = 0;
  /** How much of that is for other things than entries. */
  #reserved = 0;
  #refused = 0;

  constructor(options: EntryOptions) {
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
  get isOverfull(): boolean {
    return this.#bytes > this.#stateBytes;
  }

  /** How often there was no room for a value. */
  get refused(): number {
    return this.#refused;
  }

  get(key: string): Value | undefined {
    return this.#values.get(key);
  }

  keys(): Iterable<string> {
    return this.#values.keys();
  }

  /** Gives a key a value, unless the store would become too large. */
  put(key: string, value: Value): boolean {
    const values = this.#values;
    const before = values.get(key);
    const growth = before === undefined ? this.#sizeOf(key, value) : value.length - before.length;
    if (this.#bytes + growth > this.#stateBytes) return this.#refuse();
    if (before === undefined && values.size >= this.#options.keys) return this.#refuse();
    values.set(key, value);
    this.#bytes += growth;
    return true;
  }

  /** Takes bytes of the budget for something else, if there is room. A negative number gives them back. */
  reserve(bytes: number): boolean {
    if (this.#bytes + bytes > this.#stateBytes) return this.#refuse();
    this.#bytes += bytes;
    this.#reserved += bytes;
    return true;
  }

  #refuse(): false {
    this.#refused++;
    return false;
  }

  /** Says whether there was such a key. */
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
      keys.map((key) => [key, values.get(key) as Value]),
      this.#bytes - this.#reserved,
    );
  }

  snapshot(): Iterator<Uint8Array> {
    const entries = this.#values.snapshot();
    const pieces = this.#piecesOf({ [Symbol.iterator]: () => entries });
    return {
      next: () => pieces.next(),
      return() {
        entries.return?.();
        return { done: true, value: undefined };
      },
    };
  }

  /**
   * Takes these entries, with a pause wherever about as much as a piece of a snapshot has been read. Throws
   * where they are no store's: `problemOf` says what is wrong with a key or a value. `takeRecord` gets what stands
   * between entries, and says how much of the budget that takes; nothing if it is wrong.
   */
  *restore(
    pieces: Iterable<Uint8Array>,
    problemOf: (key: Buffer, value: Buffer) => string | undefined,
    takeRecord: (record: Buffer) => number | undefined = () => undefined,
  ): Generator<void, void> {
    for (const piece of pieces) {
      const bytes = bufferOf(piece);
      let at = 0;
      while (at < bytes.length) {
        at = this.#read(bytes, at, problemOf, takeRecord);
        yield;
      }
    }
    if (this.#bytes > this.#stateBytes) throw new StateTooLargeError(this.#bytes);
  }

  /** Reads entries from `from` on, about as many as a piece has, and returns where they end. */
  #read(
    bytes: Buffer,
    from: number,
    problemOf: Parameters<Entries['restore']>[1],
    takeRecord: (record: Buffer) => number | undefined,
  ): number {
    const { keysAs, keys, pieceBytes } = this.#options;
    let at = from;
    while (at < bytes.length && at - from < pieceBytes) {
      const isRecord = at + LENGTH <= bytes.length && bytes.readInt32BE(at) === RECORD_MARK;
      const keyEnd = isRecord ? at + LENGTH : endOfField(bytes, at);
      const end = keyEnd && endOfField(bytes, keyEnd);
      if (keyEnd === undefined || end === undefined) throw noState(at, 'ends too soon');
      if (isRecord) {
        const taken = takeRecord(bytes.subarray(keyEnd + LENGTH, end));
        if (taken === undefined) throw noState(at, 'is a wrong record');
        this.#bytes += taken;
        this.#reserved += taken;
        at = end;
        continue;
      }
      const [field, text] = [
        bytes.subarray(at + LENGTH, keyEnd),
        bytes.subarray(keyEnd + LENGTH, end),
      ];
      const problem = problemOf(field, text);
      if (problem !== undefined) throw noState(at, problem);
      const key = field.toString(keysAs);
      const value = valueIn(text);
      this.#bytes += this.#sizeOf(key, value);
      // Beyond the budget entries are only counted, to tell how large it must be.
      if (this.#bytes <= this.#stateBytes) {
        if (!this.#values.add(key, value)) throw noState(at, 'has a key that came before');
        if (this.#values.size > keys) throw noState(at, 'is more than the store may hold');
      }
      at = end;
    }
    return at;
  }

  /** The pieces of a snapshot. Long values have their own, which is not copied if it is in memory already. */
  *#piecesOf(entries: Iterable<Entry>): Generator<Uint8Array> {
    const { keysAs, pieceBytes } = this.#options;
    let some: Entry[] = [];
    let bytes = 0;
    for (const entry of entries) {
      const inMemory = requestOf(entry, keysAs);
      if (inMemory !== undefined) {
        yield inMemory;
        continue;
      }
      some.push(entry);
      bytes += this.#sizeOf(...entry);
      if (bytes < pieceBytes) continue;
      yield this.#write(some, bytes);
      some = [];
      bytes = 0;
    }
    if (some.length > 0) yield this.#write(some, bytes);
  }

  /** These entries at rest. `budget` is how much of it they take. */
  #write(entries: readonly Entry[], budget: number): Uint8Array {
    const bytes = Buffer.allocUnsafeSlow(budget - entries.length * (ENTRY_BYTES - 2 * LENGTH));
    let at = 0;
    for (const [key, value] of entries) {
      at = writeField(key, this.#options.keysAs, bytes, at);
      at = writeField(value, 'latin1', bytes, at);
    }
    return bytes;
  }

  #sizeOf(key: string, value: Value): number {
    return ENTRY_BYTES + Buffer.byteLength(key, this.#options.keysAs) + value.length;
  }
}

export type Entry = readonly [key: string, value: Value];

/** An entry at rest, if it has a long value and is still the end of the request that has set it. */
function requestOf([key, value]: Entry, keysAs: EntryOptions['keysAs']): Uint8Array | undefined {
  if (typeof value === 'string') return undefined;
  const head = Buffer.allocUnsafe(2 * LENGTH + Buffer.byteLength(key, keysAs));
  head.writeInt32BE(value.length, writeField(key, keysAs, head, 0));
  const from = value.byteOffset - head.length;
  if (from < 0) return undefined;
  const entry = Buffer.from(value.buffer, from, head.length + value.length);
  return entry.subarray(0, head.length).equals(head) ? entry : undefined;
}

/** A service that can take over a state; a new one does, once. */
interface Restorable<S> extends Service {
  restoreInSteps(pieces: Iterable<Uint8Array>): Generator<unknown, S>;
}

/** The class of the services that `create` makes; they have the budget `stateBytes`, if it is given. */
export const servicesOf = <S extends Restorable<S>>(
  serviceName: string,
  create: (stateBytes?: number) => S,
): ServiceClass<S> => ({
  serviceName,
  initialize: () => create(),
  deserialize: (state) => finish(create().restoreInSteps([state])),
  deserializeInSteps: (state) => create().restoreInSteps([state]),
  restore: (pieces) => finish(create().restoreInSteps(pieces)),
  limitedTo: (stateBytes) => servicesOf(serviceName, (bytes = stateBytes) => create(bytes)),
});

const noState = (at: number, problem: string): RangeError =>
  new RangeError(`this is no state of a store: the entry at byte ${at} ${problem}`);
