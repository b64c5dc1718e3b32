/** # An RSA key from its primes and its public exponent (RFC 8017) */
import type { JsonWebKey } from 'node:crypto';

/** Nothing if the exponent does not go with these primes. */
export function rsaKey(p: bigint, q: bigint, e: bigint): JsonWebKey | undefined {
  const [d, qi] = [inverse(e, (p - 1n) * (q - 1n)), inverse(q, p)];
  if (d === undefined || qi === undefined) return undefined;
  const numbers = { n: p * q, e, d, p, q, dp: d % (p - 1n), dq: d % (q - 1n), qi };
  const texts = Object.entries(numbers).map(([name, number]) => [name, toText(number)]);
  return { kty: 'RSA', ...Object.fromEntries(texts) };
}

/** The number whose product with `a` is 1 modulo `m`; nothing if they have a common divisor. */
function inverse(a: bigint, m: bigint): bigint | undefined {
  let [r, s] = [m, a % m];
  let [x, y] = [0n, 1n];
  while (s > 0n) {
    const quotient = r / s;
    [r, s] = [s, r - quotient * s];
    [x, y] = [y, x - quotient * y];
  }
  return r === 1n ? ((x % m) + m) % m : undefined;
}

export const toNumber = (bytes: Buffer): bigint => BigInt(`0x${bytes.toString('hex')}`);

function toText(number: bigint): string {
  const hex = number.toString(16);
  return Buffer.from(hex.length % 2 === 0 ? hex : `0${hex}`, 'hex').toString('base64url');
}
