/**
 * # SHA-1 (RFC 3174), by which Redis names scripts
 *
 * Importing `node:crypto` early in the world's thread would leave the programs' random bytes unseeded.
 */

type State = readonly [number, number, number, number, number];

const INITIAL: State = [0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476, 0xc3d2e1f0];

const rotateLeft = (word: number, bits: number): number => (word << bits) | (word >>> (32 - bits));

function roundFunction(round: number, b: number, c: number, d: number): number {
  if (round < 20) return (((b & c) | (~b & d)) + 0x5a827999) | 0;
  if (round < 40) return ((b ^ c ^ d) + 0x6ed9eba1) | 0;
  if (round < 60) return (((b & c) | (b & d) | (c & d)) + 0x8f1bbcdc) | 0;
  return ((b ^ c ^ d) + 0xca62c1d6) | 0;
}

const words = new Int32Array(80);
const wordAt = (index: number): number => words[index] ?? 0;

function compress(state: State, bytes: Buffer, offset: number): State {
  let [a, b, c, d, e] = state;
  for (let i = 0; i < 80; i++) {
    words[i] =
      i < 16
        ? bytes.readInt32BE(offset + 4 * i)
        : rotateLeft(wordAt(i - 3) ^ wordAt(i - 8) ^ wordAt(i - 14) ^ wordAt(i - 16), 1);
    const next = (rotateLeft(a, 5) + roundFunction(i, b, c, d) + e + wordAt(i)) | 0;
    e = d;
    d = c;
    c = rotateLeft(b, 30);
    b = a;
    a = next;
  }
  const [a0, b0, c0, d0, e0] = state;
  return [(a0 + a) | 0, (b0 + b) | 0, (c0 + c) | 0, (d0 + d) | 0, (e0 + e) | 0];
}

export function sha1(bytes: Buffer): string {
  const padded = Buffer.alloc(64 * Math.ceil((bytes.length + 9) / 64));
  padded[bytes.copy(padded)] = 0x80;
  padded.writeUIntBE(8 * bytes.length, padded.length - 6, 6);
  let state = INITIAL;
  for (let offset = 0; offset < padded.length; offset += 64) {
    state = compress(state, padded, offset);
  }
  return state.map((word) => (word >>> 0).toString(16).padStart(8, '0')).join('');
}
