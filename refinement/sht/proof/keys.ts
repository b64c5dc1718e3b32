/**
 * # Quantifying over keys
 *
 * There are 2⁶⁴ keys, but a condition distinguishes only those that are separated by the bound of a range or by an entry
 * of a table. So Node can evaluate a statement about all keys exactly, on a few of them.
 */
import type { Bound, Key, KeyRange, Value } from '../../../protocol/sht/keys.ts';
import type { OwnedRange } from '../../../protocol/sht/messages.ts';
import type { OrderedMap } from '../../../spec/framework/orderedMap.ts';

/** It does not use the protocol's constants, because a mistake in those would shrink the theorems. */
export const KEYS: KeyRange = { low: 0n, high: 1n << 64n };

/** The solver applies each statement about all keys to the values that a formula passes to this function. */
export const isKey = (key: bigint): boolean => KEYS.low <= key && key < KEYS.high;

/**
 * Whether a condition holds for every key. `bounds` returns the keys at which it may become false. The prover ignores
 * them, and quantifies over all keys.
 */
export const everyKey = (bounds: () => readonly Bound[], holds: (key: Key) => boolean): boolean =>
  [KEYS.low, ...bounds()].every((key) => !isKey(key) || holds(key));

export const boundsOfMap = (map: readonly OwnedRange[]): readonly Bound[] =>
  map.map(({ low }) => low);

export const keysOf = (table: OrderedMap<Value>): readonly Key[] => [...table].map(([key]) => key);
