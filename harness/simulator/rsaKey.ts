/** # An RSA key from its primes and its public exponent (RFC 8017) */
import type { webcrypto } from 'node:crypto';

/** Returns `undefined` if the exponent and primes do not form a valid key. */
export function rsaKey(p: bigint, q: bigint, e: bigint): webcrypto.JsonWebKey | undefined {
  const d = inverse(e, (p - 1n) * (q - 1n));
  const qi = inverse(q, p);
  if (d === undefined || qi === undefined) return undefined;
  const numbers = { n: p * q, e, d, p, q, dp: d % (p - 1n), dq: d % (q - 1n), qi };
  const encoded = Object.entries(numbers).map(([name, number]) => [name, toBase64Url(number)]);
  return { kty: 'RSA', ...Object.fromEntries(encoded) };
}

/** Returns the inverse of `a` modulo `m`, or `undefined` if they are not coprime. */
function inverse(a: bigint, m: bigint): bigint | undefined {
  let r = m;
  let s = a % m;
  let x = 0n;
  let y = 1n;
  while (s > 0n) {
    const quotient = r / s;
    [r, s] = [s, r - quotient * s];
    [x, y] = [y, x - quotient * y];
  }
  return r === 1n ? ((x % m) + m) % m : undefined;
}

export const toNumber = (bytes: Buffer): bigint => BigInt(`0x${bytes.toString('hex')}`);

function toBase64Url(number: bigint): string {
  const hex = number.toString(16);
  return Buffer.from(hex.length % 2 === 0 ? hex : `0${hex}`, 'hex').toString('base64url');
}
