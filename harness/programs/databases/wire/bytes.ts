/** # Reading messages from a stream that arrives in chunks of any size */

export const NO_BYTES: Buffer = Buffer.alloc(0);

/** How much of a message a decoder reads. It skips the rest. */
export const MAX_DECODED_BYTES = 64 * 1024;

/**
 * Buffers the first `maxBytes` of data that arrives in chunks. It grows with the bytes received, not with the announced
 * length.
 */
export class PrefixBuffer {
  readonly #maxBytes: number;
  #buffer = NO_BYTES;
  /** Total bytes appended, including those that were discarded. */
  length = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  get bytes(): Buffer {
    const length = Math.min(this.length, this.#maxBytes);
    return length === this.#buffer.length ? this.#buffer : this.#buffer.subarray(0, length);
  }

  append(chunk: Buffer, start: number, end: number): void {
    const needed = Math.min(this.length + end - start, this.#maxBytes);
    if (needed > this.#buffer.length) {
      const larger = Buffer.allocUnsafe(Math.min(2 * needed, this.#maxBytes));
      if (this.length > 0) this.#buffer.copy(larger);
      this.#buffer = larger;
    }
    if (needed > this.length) chunk.copy(this.#buffer, this.length, start, end);
    this.length += end - start;
  }

  /** Returns the bytes, and resets the buffer. */
  take(): Buffer {
    const { bytes } = this;
    this.#buffer = NO_BYTES;
    this.length = 0;
    return bytes;
  }
}

export interface Framing {
  readonly headerBytes: number;
  /** Returns the length of the frame at `offset`, including its header. Throws if the header is invalid. */
  lengthAt(bytes: Buffer, offset: number): number;
}

/** Splits a stream into length-prefixed frames. */
export class FrameSplitter {
  /** It may change between frames. */
  framing: Framing;
  readonly #partial: PrefixBuffer;
  readonly #maxBytes: number;
  #length: number | undefined;

  constructor(framing: Framing, maxBytes: number) {
    this.framing = framing;
    this.#maxBytes = maxBytes;
    this.#partial = new PrefixBuffer(maxBytes);
  }

  /** Calls `onFrame` for each frame that `chunk` completes, with its first `maxBytes` and its full length. */
  read(chunk: Buffer, onFrame: (frame: Buffer, length: number) => void): void {
    const partial = this.#partial;
    for (let offset = 0; offset < chunk.length;) {
      const { framing } = this;
      if (partial.length === 0 && chunk.length - offset >= framing.headerBytes) {
        const length = framing.lengthAt(chunk, offset);
        if (offset + length <= chunk.length) {
          onFrame(chunk.subarray(offset, offset + Math.min(length, this.#maxBytes)), length);
          offset += length;
          continue;
        }
      }
      const missing = (this.#length ?? framing.headerBytes) - partial.length;
      const end = Math.min(chunk.length, offset + missing);
      partial.append(chunk, offset, end);
      offset = end;
      if (partial.length === framing.headerBytes) this.#length = framing.lengthAt(partial.bytes, 0);
      const length = this.#length;
      if (partial.length === length) {
        this.#length = undefined;
        onFrame(partial.take(), length);
      }
    }
  }
}

/** Reads the fields of a frame. In a truncated frame, strings end early and reading a number past the end throws. */
export class Cursor {
  readonly #frame: Buffer;
  #offset: number;

  constructor(frame: Buffer, offset = 0) {
    this.#frame = frame;
    this.#offset = offset;
  }

  /** Negative after reading a truncated string. */
  get remaining(): number {
    return this.#frame.length - this.#offset;
  }

  /** Advances by `count` bytes, and returns the previous offset. */
  skip(count: number): number {
    if (count < 0) throw new RangeError('a negative length');
    this.#offset += count;
    return this.#offset - count;
  }

  peek(): number | undefined {
    return this.#frame[this.#offset];
  }

  intBE(count: number): number {
    return this.#frame.readIntBE(this.skip(count), count);
  }

  uintBE(count: number): number {
    return this.#frame.readUIntBE(this.skip(count), count);
  }

  uintLE(count: number): number {
    return this.#frame.readUIntLE(this.skip(count), count);
  }

  bytes(count: number): Buffer {
    return this.#frame.subarray(this.skip(count), this.#offset);
  }

  rest(): Buffer {
    return this.bytes(Math.max(0, this.remaining));
  }

  /** Reads a null-terminated string. */
  string(): string {
    const zero = this.#frame.indexOf(0, this.#offset);
    const end = zero < 0 ? Math.max(this.#offset, this.#frame.length) : zero;
    return this.#frame.toString('utf8', this.skip(end + 1 - this.#offset), end);
  }
}
