/**
 * # Byte strings
 *
 * Requests, replies and saved states of applications are byte strings: strings in which every character is one byte.
 * So they can be compared with `===`, used as keys of a map, and hashed like any string, and they never change.
 *
 * One string holds at most half a gigabyte. A longer one throws a RangeError.
 */

/** A byte string: the code of every character is one byte, 0 to 255. */
export type Bytes = string;

/** Whether a value is a byte string. */
export const isBytes = (value: unknown): value is Bytes =>
  typeof value === 'string' && !/[\u0100-\uffff]/.test(value);

/**
 * Encodes an unsigned 64-bit integer, big-endian.
 *
 * @throws RangeError if `n` is not an integer from 0 to 2⁶⁴−1, or is too large to be exact.
 */
export function u64(n: number | bigint): Bytes {
  if (typeof n === 'bigint') {
    if (n < 0n || n >= 1n << 64n) throw new RangeError(`${n} is not an integer of 64 bits`);
    return word(Number(n >> 32n)) + word(Number(n & 0xffff_ffffn));
  }
  if (!Number.isSafeInteger(n) || n < 0) throw new RangeError(`${n} is not a safe counter`);
  return word(Math.floor(n / 2 ** 32)) + word(n >>> 0);
}

/** Reads an unsigned 64-bit integer at `offset`. Returns `undefined` if it is out of bounds. */
export function readU64(bytes: Bytes, offset = 0): bigint | undefined {
  const high = readI32(bytes, offset);
  const low = readI32(bytes, offset + 4);
  return high === undefined || low === undefined
    ? undefined
    : (BigInt(high >>> 0) << 32n) | BigInt(low >>> 0);
}

/**
 * Encodes a signed 32-bit integer, big-endian, in two's complement.
 *
 * @throws RangeError if `n` is not an integer from −2³¹ to 2³¹−1.
 */
export function i32(n: number): Bytes {
  if (n !== (n | 0)) throw new RangeError(`${n} is not an integer of 32 bits`);
  return word(n);
}

/** Reads a signed 32-bit integer at `offset`. Returns `undefined` if it is out of bounds. */
export const readI32 = (bytes: Bytes, offset = 0): number | undefined =>
  offset < 0 || offset + 4 > bytes.length
    ? undefined
    : (bytes.charCodeAt(offset) << 24)
      | (bytes.charCodeAt(offset + 1) << 16)
      | (bytes.charCodeAt(offset + 2) << 8)
      | bytes.charCodeAt(offset + 3);

/** The low 32 bits of a number, as four bytes. */
const word = (n: number): Bytes =>
  String.fromCharCode((n >>> 24) & 0xff, (n >>> 16) & 0xff, (n >>> 8) & 0xff, n & 0xff);

/**
 * Decodes hexadecimal digits, two per byte.
 *
 * @throws SyntaxError on any other input.
 */
export function fromHex(hex: string): Bytes {
  if (!/^(?:[0-9a-f]{2})*$/i.test(hex)) throw new SyntaxError(`not hexadecimal: ${hex}`);
  return hex.replace(/../g, (pair) => String.fromCharCode(Number.parseInt(pair, 16)));
}

/** Encodes bytes as hexadecimal digits, two per byte. */
export const toHex = (bytes: Bytes): string =>
  Array.from(bytes, (byte) => byte.charCodeAt(0).toString(16).padStart(2, '0')).join('');

/** Encodes a string as UTF-8. A lone surrogate becomes U+FFFD. */
export const ofUtf8 = (text: string): Bytes =>
  text.replace(/[\u{80}-\u{10ffff}]/gu, (character) => encode(character.codePointAt(0) as number));

/**
 * Decodes UTF-8. Never fails: each maximal prefix of an incomplete character becomes one U+FFFD, as in .NET and
 * browsers. A leading byte order mark is preserved.
 */
export const toUtf8 = (bytes: Bytes): string => bytes.replace(SEQUENCE, decode);

/** Matches multi-byte characters and their prefixes, following table 3-7 of the Unicode Standard. */
const SEQUENCE = new RegExp(
  [
    /[\xc2-\xdf][\x80-\xbf]?/,
    /(?:\xe0[\xa0-\xbf]|[\xe1-\xec\xee\xef][\x80-\xbf]|\xed[\x80-\x9f])[\x80-\xbf]?/,
    /(?:\xf0[\x90-\xbf]|[\xf1-\xf3][\x80-\xbf]|\xf4[\x80-\x8f])[\x80-\xbf]{0,2}/,
    /[\x80-\xff]/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'g',
);

const REPLACEMENT = '\ufffd';

function decode(sequence: Bytes): string {
  const [first, second, third, fourth] = Array.from(sequence, (byte) => byte.charCodeAt(0));
  const lead = first as number;
  const length = lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4;
  if (sequence.length < length) return REPLACEMENT;
  let codePoint = lead & (0x7f >> length);
  for (const byte of [second, third, fourth].slice(0, length - 1)) {
    codePoint = (codePoint << 6) | ((byte as number) & 0x3f);
  }
  return String.fromCodePoint(codePoint);
}

function encode(codePoint: number): Bytes {
  const tail = (shift: number): number => 0x80 | ((codePoint >> shift) & 0x3f);
  if (codePoint < 0x800) return String.fromCharCode(0xc0 | (codePoint >> 6), tail(0));
  if (codePoint >= 0xd800 && codePoint < 0xe000) return encode(0xfffd);
  if (codePoint < 0x1_0000) return String.fromCharCode(0xe0 | (codePoint >> 12), tail(6), tail(0));
  return String.fromCharCode(0xf0 | (codePoint >> 18), tail(12), tail(6), tail(0));
}
