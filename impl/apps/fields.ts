/**
 * # Keys and values as fields
 *
 * A field is a length and that many bytes, in a message and in the state of a store alike. `entries.ts` explains why
 * keys and values are kept as strings.
 */
import { LONG_BYTES } from '../framework/allocate.ts';

/** A character for each byte. */
export type ByteString = string;

/** A long value may also be the bytes themselves. */
export type Value = ByteString | Buffer;

/** The value that a request has in these bytes. */
export function valueIn(bytes: Buffer): Value {
  const isMost = bytes.length >= LONG_BYTES && bytes.buffer.byteLength <= 2 * bytes.length;
  return isMost ? bytes : bytes.toString('latin1');
}

export const isSameValue = (a: Value | undefined, b: Value | undefined): boolean =>
  a === b
  || (a !== undefined
    && b !== undefined
    && a.length === b.length
    && (typeof a !== 'string' || typeof b !== 'string')
    && bytesOf(a).equals(bytesOf(b)));

export const bytesOf = (value: Value): Buffer =>
  typeof value === 'string' ? Buffer.from(value, 'latin1') : value;

/** What a field has before its bytes. */
export const LENGTH = 4;

export const bufferOf = (bytes: Uint8Array): Buffer =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);

/** Where the field ends that begins at `at`; undefined if it has no length, or a wrong one. */
export function endOfField(bytes: Buffer, at: number): number | undefined {
  if (bytes.length < at + LENGTH) return undefined;
  const length = bytes.readInt32BE(at);
  const end = at + LENGTH + length;
  return length >= 0 && end <= bytes.length ? end : undefined;
}

/** Writes a text or bytes as a field at `at`, which must have space for it, and returns where it ends. */
export function writeField(
  text: string | Uint8Array,
  encoding: 'utf8' | 'latin1',
  bytes: Buffer,
  at: number,
): number {
  const start = at + LENGTH;
  let size = text.length;
  if (typeof text === 'string') size = bytes.write(text, start, encoding);
  else bytes.set(text, start);
  bytes.writeInt32BE(size, at);
  return start + size;
}
