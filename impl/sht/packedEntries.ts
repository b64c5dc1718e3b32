/**
 * # Packed entries
 *
 * The entries of a long delegation, left in the bytes of its message. Decoding all values to strings up front would
 * stall the process, mainly because the garbage collector has to move so many new objects. Instead, each value is
 * decoded on access.
 */

import type { Bytes } from '../../spec/framework/bytes.ts';
import { readBytes } from '../framework/byteStrings.ts';
import { joinHalves } from '../framework/halves.ts';
import type { ReadCursor } from '../framework/marshal.ts';

export interface TableEntries extends Iterable<readonly [key: bigint, value: Bytes]> {
  readonly length: number;
}

/** Returns the key at `index` of interleaved high and low halves. */
export const keyOf = (halves: Uint32Array, index: number): bigint =>
  joinHalves(halves[2 * index] as number, halves[2 * index + 1] as number);

/** Each value is preceded by its key and its length. */
const HEADER_BYTES = 16;

export class PackedEntries implements TableEntries {
  readonly length: number;
  /** The high and low 32 bits of each key, interleaved. */
  readonly halves: Uint32Array;
  /** True if the keys are strictly ascending. */
  readonly isAscending: boolean;
  readonly #bytes: Uint8Array;
  /** The offset of each value, plus a sentinel for the value that would follow the last. */
  readonly #starts: Uint32Array;

  private constructor(bytes: Uint8Array, halves: Uint32Array, starts: Uint32Array) {
    this.#bytes = bytes;
    this.#starts = starts;
    this.halves = halves;
    this.length = starts.length - 1;
    this.isAscending = isAscending(halves);
  }

  /** Reads `length` entries. Returns `undefined` if the input is too short. */
  static read(input: ReadCursor, length: number): PackedEntries | undefined {
    const { bytes } = input;
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    const halves = new Uint32Array(2 * length);
    const starts = new Uint32Array(length + 1);
    let { at: offset } = input;
    for (let index = 0; index < length; index++) {
      if (offset + HEADER_BYTES > bytes.length) return undefined;
      halves[2 * index] = view.getUint32(offset);
      halves[2 * index + 1] = view.getUint32(offset + 4);
      const size = view.getUint32(offset + 12);
      offset += HEADER_BYTES;
      starts[index] = offset;
      if (view.getUint32(offset - 8) !== 0 || size > bytes.length - offset) return undefined;
      offset += size;
    }
    starts[length] = offset + HEADER_BYTES;
    input.at = offset;
    return new PackedEntries(bytes, halves, starts);
  }

  valueAt(index: number): Bytes {
    const start = this.#starts[index] as number;
    return readBytes(this.#bytes, start, start + this.lengthAt(index));
  }

  /** Returns the length of a value in bytes. */
  lengthAt(index: number): number {
    return (this.#starts[index + 1] as number) - HEADER_BYTES - (this.#starts[index] as number);
  }

  *[Symbol.iterator](): Generator<readonly [key: bigint, value: Bytes]> {
    for (let index = 0; index < this.length; index++) {
      yield [keyOf(this.halves, index), this.valueAt(index)];
    }
  }
}

function isAscending(halves: Uint32Array): boolean {
  for (let index = 2; index < halves.length; index += 2) {
    const previousHigh = halves[index - 2] as number;
    const high = halves[index] as number;
    if (high < previousHigh) return false;
    if (high === previousHigh && (halves[index + 1] as number) <= (halves[index - 1] as number))
      return false;
  }
  return true;
}
