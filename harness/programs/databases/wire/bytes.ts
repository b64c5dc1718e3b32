/** # Reading messages from a stream that arrives in chunks of any size */

export const NO_BYTES: Buffer = Buffer.alloc(0);

/** How much of a message a decoder reads. It skips the rest. */
export const MAX_DECODED_BYTES = 64 * 1024;

/** The first bytes of something that arrives in chunks. Its memory depends on what came, not on what was announced. */
export class Prefix {
  readonly #maxBytes: number;
  #buffer = NO_BYTES;
  /** Includes the bytes that were not kept. */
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

  /** Returns the bytes, and begins again. */
  take(): Buffer {
    const { bytes } = this;
    this.#buffer = NO_BYTES;
    this.length = 0;
    return bytes;
  }
}

export interface Framing {
  readonly headerBytes: number;
  /** Returns the length of the frame that begins at `offset`, with its header. Throws if no frame begins so. */
  lengthAt(bytes: Buffer, offset: number): number;
}

/** Cuts a stream into frames whose headers hold their lengths. */
export class FrameReader {
  /** It may change between frames. */
  framing: Framing;
  readonly #partial: Prefix;
  readonly #maxBytes: number;
  #length: number | undefined;

  constructor(framing: Framing, maxBytes: number) {
    this.framing = framing;
    this.#maxBytes = maxBytes;
    this.#partial = new Prefix(maxBytes);
  }

  /** Calls back with the first `maxBytes` of each frame that `chunk` completes, and with its whole length. */
  read(chunk: Buffer, onFrame: (frame: Buffer, length: number) => void): void {
    const partial = this.#partial;
    for (let offset = 0; offset < chunk.length; ) {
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

/** Reads the fields of a frame. Strings end early where the frame was cut; numbers beyond its end throw. */
export class Cursor {
  readonly #frame: Buffer;
  #offset: number;

  constructor(frame: Buffer, offset = 0) {
    this.#frame = frame;
    this.#offset = offset;
  }

  /** Negative after a string that was cut. */
  get remaining(): number {
    return this.#frame.length - this.#offset;
  }

  /** Returns the offset of what it skips. */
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

  /** A string that ends with a zero byte. */
  string(): string {
    const zero = this.#frame.indexOf(0, this.#offset);
    const end = zero < 0 ? Math.max(this.#offset, this.#frame.length) : zero;
    return this.#frame.toString('utf8', this.skip(end + 1 - this.#offset), end);
  }
}
