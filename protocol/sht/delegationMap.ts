/**
 * # The delegation map
 *
 * A host's view of which host owns which keys. The map is a list of ranges. Each starts at its lower bound and ends
 * where the next one starts. The first starts at key 0, bounds increase, and adjacent ranges have different owners, so
 * each map has exactly one representation.
 *
 * ## Departures from IronFleet
 *
 * Follows `Protocol/SHT/Delegations.i.dfy`, where the map is a function of keys, and `Impl/SHT/Delegations.i.dfy`.
 * Adjacent ranges with the same owner are merged, so that a range that has moved in chunks becomes one range again.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import { KEY_INF, type Key, type KeyRange } from './keys.ts';
import type { OwnedRange } from './messages.ts';

export type DelegationMap = readonly OwnedRange[];

export const FIRST_KEY: Key = 0n;

/** The map in which one host owns all keys. */
export const singleOwnerMap = (owner: EndPoint): DelegationMap => [{ low: FIRST_KEY, owner }];

/** The index of the range that contains a key. */
export function rangeIndexOf(map: DelegationMap, key: Key): number {
  let from = 0;
  let to = map.length - 1;
  while (from < to) {
    const middle = (from + to + 1) >> 1;
    if ((map[middle] as OwnedRange).low <= key) from = middle;
    else to = middle - 1;
  }
  return from;
}

export const ownerOf = (map: DelegationMap, key: Key): EndPoint =>
  (map[rangeIndexOf(map, key)] as OwnedRange).owner;

/** The part of a range that has keys; it may be empty. */
const clampToKeys = ({ low, high }: KeyRange): KeyRange => ({
  low: low < FIRST_KEY ? FIRST_KEY : low,
  high,
});

/** True if a host owns every key of a range, or the range has no keys. */
export function ownsAll(map: DelegationMap, range: KeyRange, owner: EndPoint): boolean {
  const { low, high } = clampToKeys(range);
  if (high <= low) return true;
  for (let index = rangeIndexOf(map, low); (map[index]?.low ?? high) < high; index++) {
    if ((map[index] as OwnedRange).owner !== owner) return false;
  }
  return true;
}

/** Assigns all keys of a range to `owner`. */
export function assign(map: DelegationMap, range: KeyRange, owner: EndPoint): DelegationMap {
  const { low, high } = clampToKeys(range);
  if (high <= low) return map;
  const after = high < KEY_INF ? [{ low: high, owner: ownerOf(map, high) }] : [];
  return mergeAdjacent([
    ...map.filter((each) => each.low < low),
    { low, owner },
    ...after,
    ...map.filter((each) => each.low > high),
  ]);
}

const mergeAdjacent = (ranges: readonly OwnedRange[]): DelegationMap =>
  ranges.filter(({ owner }, index) => index === 0 || ranges[index - 1]?.owner !== owner);
