/**
 * # Byte strings and byte arrays
 *
 * Converts between byte strings, which specifications and protocols use, and the byte arrays of running code.
 */
import type { Bytes } from '../../spec/framework/bytes.ts';

/** The number of characters converted at a time, because the number of arguments of a call is limited. */
const PIECE = 8_192;

/** Node converts long ones ten times as fast. A browser has no `Buffer`. */
const { Buffer: NODE } = globalThis as { readonly Buffer?: NodeBuffer };

interface NodeBuffer {
  from(
    buffer: ArrayBufferLike,
    offset: number,
    length: number,
  ): {
    toString(encoding: 'latin1'): string;
    write(text: string, encoding: 'latin1'): number;
  };
}

/** The byte string of these bytes. */
export function toBytes(array: Uint8Array): Bytes {
  if (array.length <= PIECE) return piece(array);
  if (NODE) return NODE.from(array.buffer, array.byteOffset, array.length).toString('latin1');
  const pieces: string[] = [];
  for (let at = 0; at < array.length; at += PIECE) {
    pieces.push(piece(array.subarray(at, at + PIECE)));
  }
  return pieces.join('');
}

/** The bytes of a byte string. */
export function ofBytes(bytes: Bytes): Uint8Array {
  const array = new Uint8Array(bytes.length);
  if (NODE && bytes.length > PIECE) NODE.from(array.buffer, 0, array.length).write(bytes, 'latin1');
  else for (let at = 0; at < bytes.length; at++) array[at] = bytes.charCodeAt(at);
  return array;
}

/** From this number of bytes on, it is faster to compare four at a time. */
const LONG = 512;

/** Whether `bytes` has exactly `part` from an index on. */
export function endsIn(bytes: Uint8Array, from: number, part: Uint8Array): boolean {
  const { length } = part;
  if (bytes.length !== from + length) return false;
  let index = 0;
  if (length >= LONG) {
    const [a, b] = [viewOf(bytes), viewOf(part)];
    for (; index + 4 <= length; index += 4) {
      if (a.getInt32(from + index) !== b.getInt32(index)) return false;
    }
  }
  for (; index < length; index++) if (bytes[from + index] !== part[index]) return false;
  return true;
}

const viewOf = ({ buffer, byteOffset, length }: Uint8Array): DataView =>
  new DataView(buffer, byteOffset, length);

/** In hexadecimal digits, two a byte, in lower case. */
export function toDigits(array: Uint8Array): string {
  const pairs: string[] = [];
  for (const byte of array) pairs.push(PAIRS[byte] as string);
  return pairs.join('');
}

const PAIRS = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'));

// This call accepts a byte array like a list of numbers.
const piece = (array: Uint8Array): Bytes =>
  String.fromCharCode.apply(undefined, array as unknown as number[]);
