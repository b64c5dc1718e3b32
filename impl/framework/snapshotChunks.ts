/**
 * # Snapshot chunks
 *
 * Durable hosts write their snapshots incrementally, one group of items at a time.
 */

/** Splits items, in order, into groups of about `targetBytes`. */
export function* inGroups<Item>(
  items: Iterable<Item>,
  targetBytes: number,
  sizeOf: (item: Item) => number,
): Generator<readonly Item[]> {
  let group: Item[] = [];
  let bytes = 0;
  for (const item of items) {
    group.push(item);
    bytes += sizeOf(item);
    if (bytes < targetBytes) continue;
    yield group;
    group = [];
    bytes = 0;
  }
  if (group.length > 0) yield group;
}
