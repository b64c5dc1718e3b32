/**
 * # Length-prefixed fields
 *
 * A field is a length followed by that many bytes, both in messages and in a store's serialised state.
 */
import { LONG_BYTES } from '../framework/allocate.ts';
import { writeBytes } from '../framework/byteStrings.ts';

/** A string with one character per byte. */
export type ByteString = string;

/** A long value may be stored as a buffer instead of a string. */
export type StoredValue = ByteString | Buffer;

/** Keeps the view if the value is long and fills at least half of its buffer; otherwise copies it to a string. */
export function toStoredValue(bytes: Buffer): StoredValue {
  const canShareBuffer =
    bytes.length >= LONG_BYTES.value && bytes.buffer.byteLength <= 2 * bytes.length;
  return canShareBuffer ? bytes : bytes.toString('latin1');
}

export const isSameValue = (a: StoredValue | undefined, b: StoredValue | undefined): boolean =>
  a === b
  || (a !== undefined
    && b !== undefined
    && a.length === b.length
    && (typeof a !== 'string' || typeof b !== 'string')
    && bytesOf(a).equals(bytesOf(b)));

export const bytesOf = (value: StoredValue): Buffer =>
  typeof value === 'string' ? Buffer.from(value, 'latin1') : value;

/** The size of a field's length prefix. */
export const LENGTH_BYTES = 4;

export const bufferOf = (bytes: Uint8Array): Buffer =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);

/** Big-endian. Unlike `Buffer.readInt32BE`, it leaves it to the caller to check the offset. */
export const readInt32 = (bytes: Uint8Array, offset: number): number =>
  ((bytes[offset] as number) << 24)
  | ((bytes[offset + 1] as number) << 16)
  | ((bytes[offset + 2] as number) << 8)
  | (bytes[offset + 3] as number);

/** Returns the end of the field at `offset`, or `undefined` if its length is missing or invalid. */
export function endOfField(bytes: Buffer, offset: number): number | undefined {
  if (bytes.length < offset + LENGTH_BYTES) return undefined;
  const length = readInt32(bytes, offset);
  const end = offset + LENGTH_BYTES + length;
  return length >= 0 && end <= bytes.length ? end : undefined;
}

/** Writes a field at `offset` and returns its end offset. The buffer must be large enough. */
export function writeField(
  text: string | Uint8Array,
  encoding: 'utf8' | 'latin1',
  bytes: Buffer,
  offset: number,
): number {
  const start = offset + LENGTH_BYTES;
  let size = text.length;
  if (typeof text !== 'string') bytes.set(text, start);
  else if (encoding === 'latin1') writeBytes(text, bytes, start);
  else size = bytes.write(text, start);
  bytes.writeInt32BE(size, offset);
  return start + size;
}
