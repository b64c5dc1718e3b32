/**
 * # Repeats in a chunked message
 *
 * A message may have the same bytes twice, as a store's snapshot has its recent values. A chunked transfer omits the
 * second copy, and lists where the receiver finds the first. The receiver restores the original message, so its host and
 * its log see no difference.
 */
import { array, marshal, parse, tuple, u64 } from './marshal.ts';

/** The `length` bytes at offset `to` of a message's body equal the earlier ones at `from`. */
export interface Repeat {
  readonly to: number;
  readonly from: number;
  readonly length: number;
}

/** Is called with each chunk of a body in turn. Returns the repeats within that chunk, in order. */
export type RepeatFinder = (chunk: Uint8Array) => readonly Repeat[];

/** No repeat is shorter, so its encoding never takes more space than the bytes that it replaces. */
export const MIN_REPEAT_BYTES = 32;

const REPEATS = array(tuple({ to: u64, from: u64, length: u64 }));

/** The sender's side. */
export class RepeatRemover {
  readonly #find: RepeatFinder;
  readonly #unsent: Repeat[] = [];
  /** The offset of the next chunk in the body. */
  #offset = 0;

  constructor(find: RepeatFinder) {
    this.#find = find;
  }

  /** Returns the body's next chunk without its repeats. */
  removeFrom(chunk: Uint8Array): Uint8Array {
    const kept: Uint8Array[] = [];
    let start = 0;
    for (const repeat of this.#find(chunk)) {
      this.#unsent.push(repeat);
      kept.push(chunk.subarray(start, repeat.to - this.#offset));
      start = repeat.to + repeat.length - this.#offset;
    }
    this.#offset += chunk.length;
    return kept.length === 0 ? chunk : Buffer.concat([...kept, chunk.subarray(start)]);
  }

  /** Encodes the next removed repeats, in about `maxBytes`. Returns `undefined` if none is left. */
  nextList(maxBytes: number): Uint8Array | undefined {
    const repeats = this.#unsent.splice(0, Math.ceil(maxBytes / MIN_REPEAT_BYTES));
    return repeats.length === 0 ? undefined : marshal(REPEATS, repeats);
  }
}

/** The receiver's side. */
export class RepeatRestorer {
  readonly #repeats: Repeat[] = [];
  /** The total length of the repeats. */
  bytes = 0;

  /** Adds the next list, for a body of which `receivedBytes` have arrived. Returns false if it is invalid. */
  addList(list: Uint8Array, receivedBytes: number): boolean {
    const repeats = parse(REPEATS, list);
    for (const repeat of repeats ?? []) {
      const { to, from, length } = repeat;
      const last = this.#repeats.at(-1);
      const isInOrder = last === undefined || to >= last.to + last.length;
      const isInBody = from + length <= to && to <= receivedBytes + this.bytes;
      if (!isInOrder || !isInBody || length < MIN_REPEAT_BYTES) return false;
      this.#repeats.push(repeat);
      this.bytes += length;
    }
    return repeats !== undefined;
  }

  /** Restores a body in place, in steps. It starts with the received bytes, and has space for the repeats. */
  *restore(body: Uint8Array): Generator<void> {
    // First opens a gap for each repeat, from the end, so that no byte is overwritten before it has moved.
    let end = body.length;
    let distance = this.bytes;
    for (const { to, length } of this.#repeats.toReversed()) {
      body.copyWithin(to + length, to + length - distance, end - distance);
      distance -= length;
      end = to;
      yield;
    }
    for (const { to, from, length } of this.#repeats) {
      body.copyWithin(to, from, from + length);
      yield;
    }
  }
}
