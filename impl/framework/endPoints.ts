/**
 * # End points in messages
 *
 * An end point is a byte string on the wire, and lower-case hexadecimal in the program. The same few clients occur
 * repeatedly, so conversions are cached.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import { type Codec, u64 } from './marshal.ts';

const DIGITS = '0123456789abcdef';

/** The value of each hexadecimal digit by character code, or −1 for other characters. */
const DIGIT_VALUES = Int8Array.from({ length: 128 }, (_, code) =>
  DIGITS.indexOf(String.fromCharCode(code)),
);

/** Returns an end point's size in bytes. Throws a RangeError if it has an odd number of digits. */
export function endPointSize(id: EndPoint): number {
  if (id.length % 2 !== 0) throw notHexadecimal(id);
  return id.length / 2;
}

/**
 * Writes an end point at `offset` and returns the end offset. Throws a RangeError unless it is lower-case hexadecimal.
 */
export function writeEndPoint(id: EndPoint, bytes: Uint8Array, offset: number): number {
  if (id.length > 2 * MAX_CACHED_BYTES) return writeDigits(id, bytes, offset);
  const cached = encodeCache.get(id) ?? encodeAndCache(id);
  const { length } = cached;
  for (let index = 0; index < length; index++) bytes[offset + index] = cached[index] as number;
  return offset + length;
}

/** Encoded end points. Cleared when full. */
const encodeCache = new Map<EndPoint, Uint8Array>();

function encodeAndCache(id: EndPoint): Uint8Array {
  const bytes = new Uint8Array(endPointSize(id));
  writeDigits(id, bytes, 0);
  if (encodeCache.size >= CACHE_SIZE) encodeCache.clear();
  encodeCache.set(id, bytes);
  return bytes;
}

function writeDigits(id: EndPoint, bytes: Uint8Array, offset: number): number {
  let end = offset;
  for (let index = 0; index < id.length; index += 2) {
    const high = DIGIT_VALUES[id.charCodeAt(index)] ?? -1;
    const low = DIGIT_VALUES[id.charCodeAt(index + 1)] ?? -1;
    if (high < 0 || low < 0) throw notHexadecimal(id);
    bytes[end++] = high * 16 + low;
  }
  return end;
}

const notHexadecimal = (id: EndPoint): RangeError =>
  new RangeError(`${id} is not an end point in lower-case hexadecimal digits`);

interface CacheEntry {
  readonly bytes: Uint8Array;
  readonly id: EndPoint;
}

/** The decode cache is direct-mapped: on a collision, the latest end point wins. */
const CACHE_SIZE = 4096;
const decodeCache: (CacheEntry | undefined)[] = new Array(CACHE_SIZE).fill(undefined);
/** Longer end points are not cached, which keeps the cache below a megabyte. */
const MAX_CACHED_BYTES = 32;

/** Decodes the end point in the range `[from, to)`. */
export function readEndPoint(bytes: Uint8Array, from: number, to: number): EndPoint {
  const length = to - from;
  if (length === 0 || length > MAX_CACHED_BYTES) return toHex(bytes, from, to);
  // Client end points are hashes, so any of their bits make a good cache index.
  const slot = ((bytes[from] as number) * 16 + ((bytes[to - 1] as number) & 15)) % CACHE_SIZE;
  const cached = decodeCache[slot];
  if (cached !== undefined && matchesAt(cached.bytes, bytes, from, length)) return cached.id;
  const id = toHex(bytes, from, to);
  decodeCache[slot] = { bytes: bytes.slice(from, to), id };
  return id;
}

function matchesAt(cached: Uint8Array, bytes: Uint8Array, from: number, length: number): boolean {
  if (cached.length !== length) return false;
  for (let index = 0; index < length; index++) {
    if (cached[index] !== bytes[from + index]) return false;
  }
  return true;
}

const toHex = (bytes: Uint8Array, from: number, to: number): string =>
  Buffer.from(bytes.buffer, bytes.byteOffset + from, to - from).toString('hex');

/** A length-prefixed end point. */
export const endPoint: Codec<EndPoint> = {
  minSize: 8,
  size: (id) => 8 + endPointSize(id),
  write: (id, bytes, offset) =>
    writeEndPoint(id, bytes, u64.write(endPointSize(id), bytes, offset)),
  read(input) {
    const length = u64.read(input);
    if (length === undefined || length > input.bytes.length - input.at) return undefined;
    input.at += length;
    return readEndPoint(input.bytes, input.at - length, input.at);
  },
};
