/**
 * # Quantifying over keys
 *
 * There are 2⁶⁴ keys, but a condition distinguishes only those that are separated by the bound of a range or by an entry
 * of a table. So Node can evaluate a statement about all keys exactly, on a few of them.
 */
import { FIRST_KEY } from '../../../protocol/sht/delegationMap.ts';
import {
  type Bound,
  KEY_INF,
  type Key,
  type KeyRange,
  type Value,
} from '../../../protocol/sht/keys.ts';
import type { OwnedRange } from '../../../protocol/sht/messages.ts';
import type { OrderedMap } from '../../../spec/framework/orderedMap.ts';

export const KEYS: KeyRange = { low: FIRST_KEY, high: KEY_INF };

/** The solver applies each statement about all keys to the values that a formula passes to this function. */
export const isKey = (key: bigint): boolean => FIRST_KEY <= key && key < KEY_INF;

/**
 * Whether a condition holds for every key. `bounds` returns the keys at which it may become false. The prover ignores
 * them, and quantifies over all keys.
 */
export const everyKey = (bounds: () => readonly Bound[], holds: (key: Key) => boolean): boolean =>
  [FIRST_KEY, ...bounds()].every((key) => !isKey(key) || holds(key));

export const boundsOfMap = (map: readonly OwnedRange[]): readonly Bound[] =>
  map.map(({ low }) => low);

export const keysOf = (table: OrderedMap<Value>): readonly Key[] => [...table].map(([key]) => key);
