/**
 * # Keeping busy maps in the young generation
 *
 * A map whose entries come and go replaces its hash table every few deletions. Once a full collection has moved that
 * table to V8's old generation, all later ones are allocated there too. Each discarded table then keeps its entries
 * alive until the next full collection, so every request is promoted. A copy of the map is young again.
 */
import { Limit } from './probes.ts';

/** A larger map replaces its table too rarely to gain from a copy. */
export const MAX_COPIED_ENTRIES = new Limit(512, {
  name: 'copiedEntries',
  scope: 'replica',
  small: [0, 1],
  goal: 'a map is too large to be copied',
});

export const youngCopy = <Key, Value>(map: Map<Key, Value>): Map<Key, Value> =>
  MAX_COPIED_ENTRIES.isExceededBy(map.size) ? map : new Map(map);
