/**
 * # Byte strings and byte arrays
 *
 * Converts between byte strings, which specifications and protocols use, and the byte arrays of running code.
 */
import type { Bytes } from '../../spec/framework/bytes.ts';

/** The number of characters converted at a time, because the number of arguments of a call is limited. */
const CHUNK_SIZE = 8_192;

/** Node's `Buffer` converts long strings ten times as fast. Browsers do not have it. */
const { Buffer: NODE_BUFFER } = globalThis as { readonly Buffer?: NodeBuffer };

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

/** Converts a byte array to a byte string. */
export function toBytes(array: Uint8Array): Bytes {
  if (array.length <= CHUNK_SIZE) return chunkToBytes(array);
  if (NODE_BUFFER)
    return NODE_BUFFER.from(array.buffer, array.byteOffset, array.length).toString('latin1');
  const chunks: string[] = [];
  for (let offset = 0; offset < array.length; offset += CHUNK_SIZE) {
    chunks.push(chunkToBytes(array.subarray(offset, offset + CHUNK_SIZE)));
  }
  return chunks.join('');
}

/** Converts a byte string to a byte array. */
export function ofBytes(bytes: Bytes): Uint8Array {
  const array = new Uint8Array(bytes.length);
  if (NODE_BUFFER && bytes.length > CHUNK_SIZE)
    NODE_BUFFER.from(array.buffer, 0, array.length).write(bytes, 'latin1');
  else
    for (let offset = 0; offset < bytes.length; offset++) array[offset] = bytes.charCodeAt(offset);
  return array;
}

/** From this number of bytes on, it is faster to compare four at a time. */
const MIN_WORDWISE_LENGTH = 512;

/** True if the bytes from index `from` to the end equal `part`. */
export function endsIn(bytes: Uint8Array, from: number, part: Uint8Array): boolean {
  const { length } = part;
  if (bytes.length !== from + length) return false;
  let index = 0;
  if (length >= MIN_WORDWISE_LENGTH) {
    const a = viewOf(bytes);
    const b = viewOf(part);
    for (; index + 4 <= length; index += 4) {
      if (a.getInt32(from + index) !== b.getInt32(index)) return false;
    }
  }
  for (; index < length; index++) if (bytes[from + index] !== part[index]) return false;
  return true;
}

const viewOf = ({ buffer, byteOffset, length }: Uint8Array): DataView =>
  new DataView(buffer, byteOffset, length);

/** Formats bytes as lower-case hexadecimal, two digits per byte. */
export function toDigits(array: Uint8Array): string {
  const pairs: string[] = [];
  for (const byte of array) pairs.push(HEX_PAIRS[byte] as string);
  return pairs.join('');
}

const HEX_PAIRS = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'));

// `apply` accepts a byte array as its argument list.
const chunkToBytes = (array: Uint8Array): Bytes =>
  String.fromCharCode.apply(undefined, array as unknown as number[]);
