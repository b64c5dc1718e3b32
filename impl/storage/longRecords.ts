/**
 * # Long records
 *
 * A long record is written in parts, one per batch, so that other records need not wait for it. It takes effect once
 * its last part is on disk. Each part starts with a header:
 *
 * ```text
 * from     6 bytes   how many bytes of the record come before it
 * length   6 bytes   of the whole record
 * ```
 */
import type { RecordParts } from '../framework/durable.ts';

const HEADER_BYTES = 12;

export const lengthOf = (record: RecordParts): number =>
  record.reduce((sum, { length }) => sum + length, 0);

/** Returns up to `bytes` bytes of a record from offset `from`, with a header. */
export function cutPart(record: RecordParts, from: number, bytes: number): RecordParts {
  const header = Buffer.allocUnsafe(HEADER_BYTES);
  header.writeUIntLE(from, 0, 6);
  header.writeUIntLE(lengthOf(record), 6, 6);
  let start = from;
  const slices = record.map((buffer) => {
    const part = buffer.subarray(Math.max(start, 0), Math.max(start + bytes, 0));
    start -= buffer.length;
    return part;
  });
  return [header, ...slices];
}

/** Reassembles a record from its parts. */
export class PartJoiner {
  #parts: Uint8Array[] = [];

  /** Adds the next part. Returns the record once it is complete. */
  add(part: Uint8Array): Uint8Array | undefined {
    const header = Buffer.from(part.buffer, part.byteOffset, HEADER_BYTES);
    // A restart abandons a partly written record, so a new one may start at any point.
    if (header.readUIntLE(0, 6) === 0) this.#parts = [];
    this.#parts.push(part.subarray(HEADER_BYTES));
    if (lengthOf(this.#parts) < header.readUIntLE(6, 6)) return undefined;
    const record = Buffer.concat(this.#parts);
    this.#parts = [];
    return record;
  }
}
