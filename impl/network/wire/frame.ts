/**
 * # Frames
 *
 * A connection carries messages as frames: an 8-byte big-endian length, then the payload. Any length from 0 up to the
 * reader's limit is valid.
 *
 * Follows the framing of IoFramework.cs of IronFleet. Unlike there, the reader rejects lengths above its limit, and
 * allocates according to the bytes received instead of the length that a client declares.
 */

import { allocatePadded } from '../../framework/allocate.ts';
import { Limit } from '../../framework/probes.ts';

const HEADER_BYTES = 8;
const EMPTY: Uint8Array = new Uint8Array(0);

/**
 * The default maximum payload, in bytes. The longest messages are application snapshots sent to a lagging server.
 * Several of this size fit into the memory of a small machine.
 */
export const MAX_PAYLOAD = 64 * 1024 * 1024;

/**
 * Shorter payloads are copied into one buffer, and longer ones are passed to the socket uncopied. Copying this much
 * takes a few microseconds, less than the overhead of writing several buffers.
 */
const MAX_COPIED_BYTES = new Limit(64 * 1024, {
  name: 'copiedBytes',
  scope: 'server',
  small: [40, 500],
  goal: 'a payload is sent without a copy',
});
/** Up to this length, a loop is faster than a native copy. */
const MAX_LOOP_COPY_BYTES = 32;
/** Once the buffer of a partial frame reaches this size, the full frame is allocated. */
const FULL_ALLOCATION_BYTES = 16 * 1024 * 1024;
/** A buffer of packed frames is finished once it reaches this size. */
const BATCH_BYTES = new Limit(256 * 1024, {
  name: 'frameBatchBytes',
  scope: 'server',
  small: [50, 500],
  goal: 'frames are sent in several buffers',
});

/** One payload as a frame, header and payload in one array. */
export function encodeFrame(payload: Uint8Array): Uint8Array {
  const frame = Buffer.allocUnsafe(HEADER_BYTES + payload.length);
  writeLength(frame, 0, payload.length);
  frame.set(payload, HEADER_BYTES);
  return frame;
}

/**
 * Frames all `payloads` as a few buffers, to be written in order. Short payloads are packed together; long ones follow
 * their header uncopied.
 */
export function joinFrames(payloads: readonly Uint8Array[]): Uint8Array[] {
  const buffers: Uint8Array[] = [];
  let first = 0;
  let size = 0;
  for (let index = 0; index < payloads.length; index++) {
    const payload = payloads[index] as Uint8Array;
    const isLong = MAX_COPIED_BYTES.isExceededBy(payload.length);
    size += isLong ? HEADER_BYTES : HEADER_BYTES + payload.length;
    if (!isLong && !BATCH_BYTES.isReachedBy(size)) continue;
    buffers.push(packFrames(payloads, first, index + 1, Buffer.allocUnsafe(size)));
    if (isLong) buffers.push(payload);
    first = index + 1;
    size = 0;
  }
  if (size > 0) {
    buffers.push(packFrames(payloads, first, payloads.length, Buffer.allocUnsafe(size)));
  }
  return buffers;
}

/** Packs all frames at the start of `memory`. Returns `undefined` if there are none or they do not fit. */
export function joinFramesIn(
  memory: Uint8Array,
  payloads: readonly Uint8Array[],
): Uint8Array | undefined {
  let size = 0;
  for (const { length } of payloads) size += HEADER_BYTES + length;
  // `packFrames` leaves out long payloads.
  if (size === 0 || size > Math.min(memory.length, MAX_COPIED_BYTES.value)) return undefined;
  return packFrames(payloads, 0, payloads.length, memory.subarray(0, size));
}

/** Frames multi-part payloads. Only the first part of each is copied, so it should be short. */
export function framesOfParts(payloads: readonly (readonly Uint8Array[])[]): Uint8Array[] {
  const buffers: Uint8Array[] = [];
  for (const [first = EMPTY, ...others] of payloads) {
    const start = Buffer.allocUnsafe(HEADER_BYTES + first.length);
    let length = first.length;
    for (const part of others) length += part.length;
    writeLength(start, 0, length);
    start.set(first, HEADER_BYTES);
    buffers.push(start, ...others);
  }
  return buffers;
}

function packFrames(
  payloads: readonly Uint8Array[],
  first: number,
  end: number,
  buffer: Uint8Array,
): Uint8Array {
  let offset = 0;
  for (let index = first; index < end; index++) {
    const payload = payloads[index] ?? EMPTY;
    writeLength(buffer, offset, payload.length);
    offset += HEADER_BYTES;
    if (payload.length > MAX_COPIED_BYTES.value) continue;
    copy(payload, 0, payload.length, buffer, offset);
    offset += payload.length;
  }
  return buffer;
}

/** Copies the range `[start, end)` of `from` to `offset` in `into`. */
function copy(
  from: Uint8Array,
  start: number,
  end: number,
  into: Uint8Array,
  offset: number,
): void {
  if (end - start <= MAX_LOOP_COPY_BYTES) {
    for (let i = start; i < end; i++) into[offset + i - start] = from[i] as number;
  } else {
    into.set(start === 0 && end === from.length ? from : from.subarray(start, end), offset);
  }
}

/**
 * Splits a byte stream, which arrives in chunks of any size, into frame payloads. After each {@link feed}, call
 * {@link next} until it returns `undefined`.
 *
 * A payload within one chunk is a view of that chunk. A payload that spans chunks is copied once, or a few times if the
 * chunks are small and the peer is not trusted.
 */
export class FrameReader {
  /** The longest payload that is accepted, in bytes. It may change between frames. */
  limit: number;
  /** If true, a frame is allocated in full as soon as its length is known. */
  isTrusted = false;
  #failure: string | undefined;
  #chunk: Uint8Array = EMPTY;
  #offset = 0;
  /** Buffer for an incomplete frame. Its first `#filled` bytes are valid. */
  #partial: Uint8Array = EMPTY;
  #filled = 0;

  constructor(limit = MAX_PAYLOAD) {
    this.limit = limit;
  }

  /** The error that stopped the reader, if any. The rest of the stream cannot be trusted. */
  get failure(): string | undefined {
    return this.#failure;
  }

  /** How many bytes of memory are held for a frame that is not complete yet. */
  get incomplete(): number {
    return Math.min(this.#partial.length, 2 * this.#filled);
  }

  /** True if a chunk of this length only adds to an incomplete frame. The reader then copies it, and keeps no view. */
  copies(chunkBytes: number): boolean {
    if (this.#filled < HEADER_BYTES || this.#chunk !== EMPTY) return false;
    return this.#filled + chunkBytes <= HEADER_BYTES + readLength(this.#partial, 0);
  }

  feed(chunk: Uint8Array): void {
    if (this.#offset < this.#chunk.length)
      throw new Error('a chunk is fed before the last is used');
    if (this.#failure !== undefined) return;
    this.#chunk = chunk;
    this.#offset = 0;
  }

  /** Returns the next payload, or `undefined` if more input is needed. */
  next(): Uint8Array | undefined {
    const start = this.#offset + HEADER_BYTES;
    if (this.#filled > 0 || start > this.#chunk.length) return this.#assemble();
    const length = readLength(this.#chunk, this.#offset);
    if (length > this.limit) return this.#fail(length);
    const end = start + length;
    if (end > this.#chunk.length) return this.#assemble();
    this.#offset = end;
    return this.#chunk.subarray(start, end);
  }

  /** Slow path, for a frame that spans chunks. */
  #assemble(): Uint8Array | undefined {
    if (!this.#fill(HEADER_BYTES)) return undefined;
    const length = readLength(this.#partial, 0);
    if (length > this.limit) return this.#fail(length);
    if (!this.#fill(HEADER_BYTES + length)) return undefined;
    const payload = this.#partial.subarray(HEADER_BYTES);
    this.#partial = EMPTY;
    this.#filled = 0;
    return payload;
  }

  /**
   * Moves bytes from the chunk to the partial frame. Returns true once it has `targetLength` bytes. The buffer grows by
   * doubling, so it exceeds neither twice the bytes received nor the target. From `FULL_ALLOCATION_BYTES` on it is
   * allocated in full, since the operating system commits memory only when it is written.
   */
  #fill(targetLength: number): boolean {
    const count = Math.min(targetLength - this.#filled, this.#chunk.length - this.#offset);
    if (count > 0) {
      const filled = this.#filled + count;
      if (filled > this.#partial.length) {
        const doubled = Math.max(filled, 2 * this.#partial.length);
        const allocatesAll =
          this.isTrusted || doubled >= Math.min(targetLength, FULL_ALLOCATION_BYTES);
        const grown = allocatesAll ? allocatePadded(targetLength) : new Uint8Array(doubled);
        copy(this.#partial, 0, this.#filled, grown, 0);
        this.#partial = grown;
      }
      const end = this.#offset + count;
      copy(this.#chunk, this.#offset, end, this.#partial, this.#filled);
      this.#filled = filled;
      this.#offset = end;
    }
    if (this.#offset === this.#chunk.length) this.#chunk = EMPTY;
    if (this.#chunk === EMPTY) this.#offset = 0;
    return this.#filled >= targetLength;
  }

  #fail(length: number): undefined {
    this.#failure = `a frame claims ${length} bytes, more than the limit of ${this.limit}`;
    this.discard();
  }

  /** Frees all buffered input. The reader must not be fed afterwards. */
  discard(): void {
    this.#chunk = EMPTY;
    this.#offset = 0;
    this.#partial = EMPTY;
    this.#filled = 0;
  }
}

function writeLength(into: Uint8Array, offset: number, length: number): void {
  writeWord(into, offset, Math.floor(length / 2 ** 32));
  writeWord(into, offset + 4, length);
}

function writeWord(into: Uint8Array, offset: number, word: number): void {
  into[offset] = word >>> 24;
  into[offset + 1] = word >>> 16;
  into[offset + 2] = word >>> 8;
  into[offset + 3] = word;
}

/** Exact up to 2^53; beyond, rounded, but still beyond every limit that a caller may set. */
function readLength(from: Uint8Array, offset: number): number {
  return readWord(from, offset) * 2 ** 32 + readWord(from, offset + 4);
}

function readWord(from: Uint8Array, offset: number): number {
  const a = from[offset];
  const b = from[offset + 1];
  const c = from[offset + 2];
  const d = from[offset + 3];
  return (((a ?? 0) << 24) | ((b ?? 0) << 16) | ((c ?? 0) << 8) | (d ?? 0)) >>> 0;
}
