/**
 * # Keys, ranges and values for simulations
 *
 * There are few keys, so that requests and moves collide. They include edge cases: the first and last keys, and the
 * limits of 32-bit, 53-bit and 63-bit integers.
 */
import {
  type Bound,
  KEY_INF,
  KEY_ZERO,
  type Key,
  type KeyRange,
  type Value,
} from '../../../protocol/sht/keys.ts';
import type { Random } from '../../simulator/random.ts';

const MAX_KEY: Key = KEY_INF - 1n;

const EDGE_KEYS: readonly Key[] = [
  0n,
  MAX_KEY,
  1n,
  1n << 63n,
  MAX_KEY - 1n,
  (1n << 53n) + 1n,
  1n << 53n,
  (1n << 63n) - 1n,
  1n << 32n,
  (1n << 32n) - 1n,
];

export const MAX_KEYS = 10_000;

/** The edge cases first, then consecutive small keys. */
const KEYS = Array.from(
  { length: MAX_KEYS },
  (_, index) => EDGE_KEYS[index] ?? BigInt(index - EDGE_KEYS.length + 2),
);

/** The first `count` keys. */
export const keysOf = (count: number): readonly Key[] => KEYS.slice(0, count);

/** The probability that a bound lies before or after all keys. */
const OPEN_BOUND_RATE = 0.2;
/** The probability that a bound lies just after a key. */
const AFTER_KEY_RATE = 0.3;
/** The probability that a range has reversed or equal bounds. */
const EMPTY_RANGE_RATE = 0.04;
const FULL_RANGE_RATE = 0.05;

function randomBound(keys: readonly Key[], random: Random): Bound {
  if (random.happens(OPEN_BOUND_RATE)) return random.happens(0.5) ? KEY_ZERO : KEY_INF;
  const key = random.pick(keys);
  return random.happens(AFTER_KEY_RATE) ? key + 1n : key;
}

/** Generates a range with bounds near these keys. It is occasionally empty. */
export function randomRange(keys: readonly Key[], random: Random): KeyRange {
  if (random.happens(FULL_RANGE_RATE)) return { low: KEY_ZERO, high: KEY_INF };
  const one = randomBound(keys, random);
  const other = randomBound(keys, random);
  const [low, high] = one < other ? [one, other] : [other, one];
  if (random.happens(EMPTY_RANGE_RATE)) return { low: high, high: low };
  return low === high ? { low, high: low < KEY_INF ? low + 1n : low } : { low, high };
}

/** The probability that a value is one byte too long. For speed, only limits below the cutoff are exceeded. */
const TOO_LONG_RATE = 0.05;
export const OVERSIZE_CUTOFF_BYTES = 2_000;
/**
 * The probability and length of a long value, where one is allowed. A host stops reading for a while from a client that
 * repeats its request for such a value.
 */
const LONG_VALUE_RATE = 0.1;
export const LONG_BYTES = 16 * 1024;
/** The probability that a set has no value, which deletes the key. */
const DELETE_RATE = 0.12;

/** An answer holds 256 KiB of values: two of the first length, exactly two of the second, and none of the third. */
const HUGE_BYTES = [100 * 1024, 128 * 1024, 256 * 1024 + 1] as const;

export const randomHugeValue = (name: string, count: number, random: Random): Value =>
  `${count}${name}`.padEnd(random.pick(HUGE_BYTES), '.');

/** Generates the value of a set, normally unique to this client. `undefined` deletes the key. */
export function randomValue(
  name: string,
  count: number,
  maxValueBytes: number,
  random: Random,
): Value | undefined {
  if (random.happens(DELETE_RATE)) return undefined;
  if (maxValueBytes < OVERSIZE_CUTOFF_BYTES && random.happens(TOO_LONG_RATE))
    return 'x'.repeat(maxValueBytes + 1);
  if (maxValueBytes >= LONG_BYTES && random.happens(LONG_VALUE_RATE)) {
    return `${count}${name}`.padEnd(LONG_BYTES, '.');
  }
  const maxLength = Math.min(maxValueBytes, 8);
  // Some have bytes that are not ASCII.
  const nonAscii = count % 4 === 3 ? '\u00ff' : '';
  return `${nonAscii}${count}${name}`.slice(
    0,
    random.happens(0.2) ? random.below(maxLength + 1) : maxLength,
  );
}
