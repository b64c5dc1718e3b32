/**
 * # Keys and ranges
 *
 * Hosts divide the keys into ranges. A range has two bounds and contains the keys from the lower one up to, but not
 * including, the higher one. A bound is a key, or lies before or after all keys; so there is a range of all keys.
 *
 *     KeyZero < 0 < 1 < … < 2⁶⁴−1 < KeyInf
 *
 * Follows `Protocol/SHT/Keys.i.dfy` of IronFleet.
 */
import type { Bytes } from '../../spec/framework/bytes.ts';

/** An unsigned 64-bit integer. */
export type Key = bigint;
export type Value = Bytes;

/** A key, `KEY_ZERO` or `KEY_INF`. */
export type Bound = bigint;

/** Before all keys. */
export const KEY_ZERO: Bound = -1n;
/** After all keys. */
export const KEY_INF: Bound = 1n << 64n;

export interface KeyRange {
  readonly low: Bound;
  /** Exclusive. */
  readonly high: Bound;
}

export const ALL_KEYS: KeyRange = { low: KEY_ZERO, high: KEY_INF };

export const contains = ({ low, high }: KeyRange, key: Key): boolean => low <= key && key < high;

/** Compares the bounds only: the range from `KEY_ZERO` to 0 contains no key, but is not empty. */
export const isEmpty = ({ low, high }: KeyRange): boolean => high <= low;

/** Whether two ranges overlap. `KEY_ZERO` counts like a key. */
export const overlap = (a: KeyRange, b: KeyRange): boolean => a.low < b.high && b.low < a.high;
