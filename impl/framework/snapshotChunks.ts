/**
 * # Snapshot chunks
 *
 * Helpers with which durable hosts write their snapshots incrementally.
 */
import { byteArray, type Codec, parse, u64 } from './marshal.ts';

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

const BYTES = byteArray(Number.POSITIVE_INFINITY);

/** Prefixes a value with its encoded length. On reading, the length must match exactly. */
export const lengthPrefixed = <T>(codec: Codec<T>): Codec<T> => ({
  minSize: 8 + codec.minSize,
  size: (value) => 8 + codec.size(value),
  write(value, bytes, offset) {
    const start = offset + 8;
    const end = codec.write(value, bytes, start);
    u64.write(end - start, bytes, offset);
    return end;
  },
  read(input) {
    const bytes = BYTES.read(input);
    return bytes && parse(codec, bytes);
  },
});
