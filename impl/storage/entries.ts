/**
 * # Entries of a store's files
 *
 * Each log and each snapshot consists of an identifying line of text, followed by entries. An entry holds records
 * that were flushed together: a batch, or a snapshot chunk. Its checksum also covers the file's first line, so an entry
 * from another file is invalid here.
 *
 * ```text
 * checksum 4 bytes   CRC-32 of the file's first line and all that follows
 * length   4 bytes   of what follows
 * number   6 bytes   counted from 1
 * flushed  6 bytes   entries up to this number were on disk when this one was written
 * count    4 bytes   how many records there are; none in an entry that only records `flushed`. The highest
 *                    bit means that the last one is only a part of a long record
 * lengths  4 bytes each
 * records
 * ```
 *
 * Numbers are unsigned and little-endian. The first line is `ironfleet store ID, format 1, NAME`, with the `id` from
 * the manifest and the file's name. In a snapshot, `flushed` is the last batch that it covers. The bytes of a record
 * are defined by the service.
 *
 * A log may be padded with zeros after its last entry.
 */

import { crc32 } from 'node:zlib';
import { LONG_BYTES } from '../framework/allocate.ts';
import type { RecordParts } from '../framework/durable.ts';
import { Limit } from '../framework/probes.ts';
import type { Disk } from './disk.ts';
import { damaged } from './manifest.ts';

export interface FileEntry {
  readonly number: number;
  readonly flushed: number;
  readonly records: readonly Uint8Array[];
  /** True if the last record is only a part of a long record. */
  readonly hasPart: boolean;
}

const HEADER_BYTES = 8;
const FIXED_BYTES = 16;
const HAS_PART = 2 ** 31;
/** Copying this many bytes costs more than another system call. */
const BYTES_PER_WRITE_CALL = 16 * 1024;

/**
 * Encodes an entry as buffers to be written in order, so that long records are not copied. `seed` is the checksum of
 * the file's first line.
 */
export function encodeEntry(
  seed: number,
  number: number,
  flushed: number,
  records: readonly RecordParts[],
  hasPart = false,
): readonly Uint8Array[] {
  const lengths = records.map((parts) => parts.reduce((sum, { length }) => sum + length, 0));
  const tableEnd = HEADER_BYTES + FIXED_BYTES + 4 * lengths.length;
  const total = lengths.reduce((sum, length) => sum + length, tableEnd);
  const partCount = records.reduce((sum, { length }) => sum + length, 0);
  const isLong = total >= LONG_BYTES.value || total >= (partCount + 1) * BYTES_PER_WRITE_CALL;
  const bytes = Buffer.allocUnsafe(isLong ? tableEnd : total);
  bytes.writeUInt32LE(total - HEADER_BYTES, 4);
  bytes.writeUIntLE(number, HEADER_BYTES, 6);
  bytes.writeUIntLE(flushed, HEADER_BYTES + 6, 6);
  bytes.writeUInt32LE(lengths.length + (hasPart ? HAS_PART : 0), HEADER_BYTES + 12);
  lengths.forEach((length, index) => {
    bytes.writeUInt32LE(length, HEADER_BYTES + FIXED_BYTES + 4 * index);
  });
  // For some empty arrays, `crc32` returns 0 instead of the checksum so far.
  const rest = isLong ? records.flat().filter(({ length }) => length > 0) : [];
  let offset = tableEnd;
  for (const parts of isLong ? [] : records) {
    for (const part of parts) {
      bytes.set(part, offset);
      offset += part.length;
    }
  }
  let checksum = crc32(bytes.subarray(4), seed);
  for (const part of rest) checksum = crc32(part, checksum);
  bytes.writeUInt32LE(checksum, 0);
  return [bytes, ...rest];
}

/** The size of the read buffer. */
const WINDOW_BYTES = new Limit(1024 * 1024, {
  name: 'readBytes',
  scope: 'disk',
  small: [16, 300],
  goal: 'an entry is longer than one read of its file',
});
const EMPTY = Buffer.alloc(0);

/**
 * Reads a file's entries up to its end or the first damaged entry. Throws if the first line is wrong, since that line
 * was flushed before the manifest listed the file.
 */
export class EntryReader {
  readonly #disk: Disk;
  readonly #name: string;
  readonly #seed: number;
  readonly #size: number;
  #offset = 0;
  #window: Buffer = EMPTY;
  #windowOffset = 0;
  #problem: string | undefined;

  constructor(disk: Disk, name: string, firstLine: Uint8Array) {
    this.#disk = disk;
    this.#name = name;
    this.#seed = crc32(firstLine);
    this.#size = disk.size(name);
    const offset = this.#load(firstLine.length);
    if (!this.#window.subarray(offset, offset + firstLine.length).equals(firstLine)) {
      throw damaged(`${name} does not begin as expected for this store`);
    }
    this.#offset = firstLine.length;
  }

  /** Why reading stopped before the end of the file, if it did. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** True if the entire file has been read. */
  get isAtEnd(): boolean {
    return this.#offset === this.#size;
  }

  next(): FileEntry | undefined {
    if (this.#problem !== undefined || this.isAtEnd) return undefined;
    const entry = this.#read();
    if (entry === undefined)
      this.#problem = `${this.#name} is damaged or cut off at byte ${this.#offset}`;
    return entry;
  }

  #read(): FileEntry | undefined {
    const remaining = this.#size - this.#offset;
    if (remaining < HEADER_BYTES + FIXED_BYTES) return undefined;
    const head = this.#load(HEADER_BYTES);
    const length = HEADER_BYTES + this.#window.readUInt32LE(head + 4);
    if (length < HEADER_BYTES + FIXED_BYTES || length > remaining) return undefined;
    const offset = this.#load(length);
    const window = this.#window;
    if (offset + length > window.length) return undefined;
    const checked = window.subarray(offset + 4, offset + length);
    if (window.readUInt32LE(offset) !== crc32(checked, this.#seed)) return undefined;
    this.#offset += length;
    return decodeEntry(window, offset);
  }

  /** Loads the next `length` bytes, or the rest of the file, into the window, and returns their offset in it. */
  #load(length: number): number {
    const offset = this.#offset - this.#windowOffset;
    if (offset + length <= this.#window.length) return offset;
    const size = WINDOW_BYTES.isExceededBy(length) ? length : WINDOW_BYTES.value;
    const bytes = this.#disk.read(this.#name, this.#offset, size);
    this.#window = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#windowOffset = this.#offset;
    return 0;
  }
}

/** Decodes the entry at `start`, whose checksum has been verified. */
function decodeEntry(bytes: Buffer, start: number): FileEntry {
  const fixed = start + HEADER_BYTES;
  const countField = bytes.readUInt32LE(fixed + 12);
  const hasPart = countField >= HAS_PART;
  const records: Uint8Array[] = [];
  const table = fixed + FIXED_BYTES;
  const tableEnd = table + 4 * (hasPart ? countField - HAS_PART : countField);
  let end = tableEnd;
  for (let offset = table; offset < tableEnd; offset += 4) {
    const length = bytes.readUInt32LE(offset);
    records.push(new Uint8Array(bytes.buffer, bytes.byteOffset + end, length));
    end += length;
  }
  return {
    number: bytes.readUIntLE(fixed, 6),
    flushed: bytes.readUIntLE(fixed + 6, 6),
    records,
    hasPart,
  };
}
