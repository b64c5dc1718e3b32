/**
 * # Byte strings in messages
 *
 * Long-lived data is stored as Latin-1 strings, one character per byte. Such a string needs no more memory than its
 * bytes, and does not keep the source message alive. Node converts long strings quickly, but for short ones a loop is
 * faster than the native call.
 */
import type { Bytes } from '../../spec/framework/bytes.ts';

/** Lengths up to these are converted in a loop. */
const SHORT_READ = 6;
const SHORT_WRITE = 32;

/** Native Buffer methods, which work on any Uint8Array. */
interface Latin1 {
  latin1Slice(this: Uint8Array, from: number, to: number): Bytes;
  latin1Write(this: Uint8Array, text: Bytes, offset: number, length: number): number;
}
const { latin1Slice, latin1Write } = Buffer.prototype as unknown as Latin1;

/** Returns the range `[from, to)` as a byte string. */
export function readBytes(bytes: Uint8Array, from: number, to: number): Bytes {
  if (to - from > SHORT_READ) return latin1Slice.call(bytes, from, to);
  let text = '';
  for (let index = from; index < to; index++) text += String.fromCharCode(bytes[index] as number);
  return text;
}

/** Writes a byte string at `offset` and returns the end offset. The caller ensures that it fits. */
export function writeBytes(text: Bytes, bytes: Uint8Array, offset: number): number {
  const { length } = text;
  if (length > SHORT_WRITE) return offset + latin1Write.call(bytes, text, offset, length);
  for (let index = 0; index < length; index++) bytes[offset + index] = text.charCodeAt(index);
  return offset + length;
}
