/**
 * # The distance between two states
 *
 * A heuristic for searches: about the number of changes that would turn one value into another.
 */
import { commonPrefixLength, equal } from '../../spec/framework/equal.ts';
import { kindOf } from '../../spec/framework/kind.ts';

/** A wrong item of a list counts for more than a missing one, because lists mostly grow at the end. */
const WRONG_ITEM = 4;

type Entries = ReadonlyMap<unknown, unknown>;

/** Returns 0 for equal values. Throws where `equal` does. */
export function distance(from: unknown, to: unknown): number {
  if (typeof from === 'number' && typeof to === 'number' && from !== to)
    return 1 - 1 / (2 + (Math.abs(from - to) || 0));
  if (equal(from, to)) return 0;
  const kind = kindOf(from);
  if (kind !== kindOf(to)) return 1;
  switch (kind) {
    case 'array':
      return listDistance(from as readonly unknown[], to as readonly unknown[]);
    case 'record':
      return entryDistance(entriesOf(from as object), entriesOf(to as object));
    case 'map':
      return entryDistance(from as Entries, to as Entries);
    case 'set':
      return entryDistance(elementsOf(from as Set<unknown>), elementsOf(to as Set<unknown>));
    default:
      return 1;
  }
}

const entriesOf = (record: object): Entries => new Map(Object.entries(record));

const elementsOf = (set: ReadonlySet<unknown>): Entries => new Map(set.entries());

function listDistance(from: readonly unknown[], to: readonly unknown[]): number {
  let sum = Math.abs(from.length - to.length);
  const end = Math.min(from.length, to.length);
  for (let index = commonPrefixLength(from, to); index < end; index++)
    if (!equal(from[index], to[index])) sum += WRONG_ITEM;
  return sum;
}

function entryDistance(from: Entries, to: Entries): number {
  let sum = 0;
  for (const [key, value] of from) sum += to.has(key) ? distance(value, to.get(key)) : 1;
  for (const key of to.keys()) if (!from.has(key)) sum++;
  return sum;
}
