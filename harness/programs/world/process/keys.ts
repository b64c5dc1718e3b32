/**
 * # Deterministic RSA keys
 *
 * Programs often identify each other by their keys, so a behaviour depends on them. OpenSSL cannot be seeded, and takes
 * a tenth of a second per key. Here a behaviour takes its keys from a fixed sequence. They are valid and distinct, but
 * not secret: each is built from two primes of the same small set.
 */

import type { KeyObject, RSAKeyPairOptions } from 'node:crypto';
import { rsaKey, toNumber } from '../../../simulator/rsaKey.ts';
import type { WorldConfig } from '../../worldMessages.ts';
import { computeOnce } from '../core/caller.ts';
import { builtIn, replace } from '../core/seams.ts';
import type { SimProgram } from '../core/simProgram.ts';
import { cachedTranslation } from '../loading/translationCache.ts';
import { EXPENSIVE } from './simThreadPool.ts';

type Crypto = typeof import('node:crypto');
type Options = RSAKeyPairOptions;

const EXPONENT = 65_537n;

const crypto = (): Crypto => builtIn('node:crypto');

function findPrime(seed: string, bits: number): bigint {
  const hash = crypto().createHash('shake256', { outputLength: bits / 8 });
  // Setting the top two bits ensures that the product of two primes has the full length.
  let number = toNumber(hash.update(seed).digest()) | (3n << BigInt(bits - 2)) | 1n;
  while (number % EXPONENT === 1n || !crypto().checkPrimeSync(number)) number += 2n;
  return number;
}

/** Every thread of every campaign needs the same primes, so they are kept on disk. */
function primeAt(
  { prepares = '', translationCache }: WorldConfig,
  bits: number,
  index: number,
): bigint {
  const name = `prime ${prepares} ${bits} ${index}`;
  const find = (): string => `${findPrime(`${prepares} ${index}`, bits)}`;
  return computeOnce(name, () =>
    BigInt(translationCache ? cachedTranslation(translationCache, name, find) : find()),
  );
}

const keyAt = (config: WorldConfig, bits: number, index: number): KeyObject =>
  computeOnce(`key ${config.prepares ?? ''} ${bits} ${index}`, () => {
    let lower = index;
    let higher = 1;
    while (lower >= higher) lower -= higher++;
    const key = rsaKey(
      primeAt(config, bits / 2, lower),
      primeAt(config, bits / 2, higher),
      EXPONENT,
    );
    return crypto().createPrivateKey({ key: key ?? {}, format: 'jwk' });
  });

/** Returns the next key pair, or `undefined` for other key types and parameters, which are left to OpenSSL. */
function nextPair({ world }: SimProgram, type: unknown, options: Partial<Options> | undefined) {
  const { modulusLength: bits = 0, publicExponent, ...formats } = options ?? {};
  const isStandardSize = [1_024, 2_048, 3_072, 4_096].includes(bits);
  if (type !== 'rsa' || !isStandardSize || (publicExponent ?? 65_537) !== 65_537) return undefined;
  const index = world.keys.get(bits) ?? 0;
  world.keys.set(bits, index + 1);
  const key = keyAt(world.config, bits, index);
  const encode = (
    keyObject: KeyObject,
    format: Options['publicKeyEncoding'] | object | undefined,
  ) =>
    format === undefined ? keyObject : keyObject.export(format as Options['publicKeyEncoding']);
  return {
    publicKey: encode(crypto().createPublicKey(key), formats.publicKeyEncoding),
    privateKey: encode(key, formats.privateKeyEncoding),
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
