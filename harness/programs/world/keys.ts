/**
 * # RSA keys
 *
 * Programs often know each other by their keys, so a behaviour depends on them. OpenSSL has no seed, and takes a tenth
 * of a second for a key. Here the keys of a behaviour are those of a fixed list, in its order. They are valid and all
 * different, but not secret: each is a pair of the same few primes.
 */
import type { KeyObject, RSAKeyPairOptions } from 'node:crypto';
import { rsaKey, toNumber } from '../../simulation/rsaKey.ts';
import { EXPENSIVE } from './pool.ts';
import type { Program } from './program.ts';
import { builtIn, once, replace } from './seams.ts';

type Crypto = typeof import('node:crypto');
type Options = RSAKeyPairOptions<'pem', 'pem'>;

const EXPONENT = 65_537n;

const crypto = (): Crypto => builtIn('node:crypto');

const primeAt = (list: string, bits: number, index: number): bigint =>
  once(`prime ${list} ${bits} ${index}`, () => {
    const hash = crypto().createHash('shake256', { outputLength: bits / 8 });
    // With its two highest bits set, a product of two has all its bits.
    let number = toNumber(hash.update(`${list} ${index}`).digest()) | (3n << BigInt(bits - 2)) | 1n;
    while (number % EXPONENT === 1n || !crypto().checkPrimeSync(number)) number += 2n;
    return number;
  });

const keyAt = (list: string, bits: number, index: number): KeyObject =>
  once(`key ${list} ${bits} ${index}`, () => {
    let [lower, higher] = [index, 1];
    while (lower >= higher) lower -= higher++;
    const key = rsaKey(primeAt(list, bits / 2, lower), primeAt(list, bits / 2, higher), EXPONENT);
    return crypto().createPrivateKey({ key: key ?? {}, format: 'jwk' });
  });

/** Nothing for keys of other kinds, which are left to OpenSSL. */
function nextPair({ world }: Program, type: unknown, options: Partial<Options> | undefined) {
  const { modulusLength: bits = 0, publicExponent, ...formats } = options ?? {};
  const isUsual = [1_024, 2_048, 3_072, 4_096].includes(bits);
  if (type !== 'rsa' || !isUsual || (publicExponent ?? 65_537) !== 65_537) return undefined;
  const index = world.keys.get(bits) ?? 0;
  world.keys.set(bits, index + 1);
  const key = keyAt(world.order.prepares ?? '', bits, index);
  const encoded = (each: KeyObject, format: Options['publicKeyEncoding'] | object | undefined) =>
    format === undefined ? each : each.export(format as Options['publicKeyEncoding']);
  return {
    publicKey: encoded(crypto().createPublicKey(key), formats.publicKeyEncoding),
    privateKey: encoded(key, formats.privateKeyEncoding),
  };
}

export function simulateKeys(): void {
  replace(
    crypto(),
    'generateKeyPairSync',
    ({ program, real }, type: unknown, options?: Options) =>
      nextPair(program, type, options) ?? real(type, options),
  );
  replace(
    crypto(),
    'generateKeyPair',
    ({ program, real }, ...args: [unknown, Options, (...results: unknown[]) => void]) => {
      const pair = nextPair(program, args[0], args[1]);
      if (pair === undefined) real(...args);
      else {
        const done = (): void => args[2](null, pair.publicKey, pair.privateKey);
        program.pool.submit('crypto.generateKeyPair', () => {}, done, EXPENSIVE);
      }
    },
  );
}
