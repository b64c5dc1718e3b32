/**
 * # The delegation map is a function from keys to hosts
 *
 * `ownerAt` defines that function. The contracts state what `protocol/sht/delegationMap.ts` does in its terms, and are
 * proved for any number of ranges. The rest of the proof uses only the contracts.
 *
 * Follows `Impl/SHT/Delegations.i.dfy` of IronFleet.
 */
import { type DelegationMap, FIRST_KEY } from '../../../protocol/sht/delegationMap.ts';
import { KEY_INF, type Key, type KeyRange } from '../../../protocol/sht/keys.ts';
import type { OwnedRange } from '../../../protocol/sht/messages.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import { implies } from '../../framework/proof/facts.ts';
import type { Contract } from '../../framework/proof/layeredProof.ts';
import { boundsOfMap, contains, ownerAt } from '../definitions.ts';
import { everyKey, KEYS } from '../vocabulary.ts';

/** The first range starts at the first key (S1), and the lower bounds increase. */
export const isWellFormed = (map: DelegationMap): boolean =>
  map[0]?.low === FIRST_KEY
  && map.every((a, i) => map.every((b, j) => implies(i < j, a.low < b.low)));

const canLookUp = (map: DelegationMap, key: Key): boolean => isWellFormed(map) && key >= FIRST_KEY;

/** The range of a key has an index from `from` to `to`. */
const isBetween = (map: DelegationMap, key: Key, from: number, to: number): boolean =>
  from >= 0
  && from <= to
  && to < map.length
  && map.every(
    ({ low }, index) => implies(index <= from, low <= key) && implies(index > to, low > key),
  );

const ownsRange = (map: DelegationMap, range: KeyRange, owner: EndPoint): boolean =>
  everyKey(
    () => [range.low, ...boundsOfMap(map)],
    (key) => implies(contains(range, key), () => ownerAt(map, key) === owner),
  );

/**
 * A key keeps its owner, because the first range in its run of ranges with that owner remains. Naming this range spares
 * the solver an induction over the run.
 */
function keepsOwner(merged: DelegationMap, ranges: DelegationMap, key: Key): boolean {
  const owner = ownerAt(ranges, key);
  const first = ranges.findLastIndex((each) => each.low <= key && each.owner !== owner) + 1;
  return ranges[first]?.owner === owner && ownerAt(merged, key) === owner;
}

const unfolds = ['isWellFormed'];

export const delegationMapContracts: Readonly<Record<string, Contract>> = {
  isWellFormed: {},

  ownerAt: {
    requires: canLookUp,
    ensures: (owner: EndPoint, map: DelegationMap, key: Key) =>
      map.some(
        (range, index) =>
          range.low <= key && range.owner === owner && isBetween(map, key, index, index),
      ),
    unfolds,
  },

  singleOwnerMap: {
    ensures: {
      'the map is well formed': (result: DelegationMap) => isWellFormed(result),
      'the owner has all keys': (map: DelegationMap, owner: EndPoint) =>
        ownsRange(map, KEYS, owner),
    },
    unfolds,
  },

  rangeIndexOf: {
    requires: canLookUp,
    ensures: {
      'the key belongs at the index': (index: number, map: DelegationMap, key: Key) =>
        isBetween(map, key, index, index),
      'the range starts at or before the key': (index: number, map: DelegationMap, key: Key) =>
        (map[index] as OwnedRange).low <= key,
    },
    unfolds,
  },

  ownerOf: {
    requires: canLookUp,
    ensures: (owner: EndPoint, map: DelegationMap, key: Key) => owner === ownerAt(map, key),
    unfolds,
  },

  ownsAll: {
    requires: (map: DelegationMap) => isWellFormed(map),
    ensures: (result: boolean, map: DelegationMap, range: KeyRange, owner: EndPoint) =>
      implies(result, () => ownsRange(map, range, owner)),
    unfolds,
  },

  assign: {
    requires: (map: DelegationMap) => isWellFormed(map),
    ensures: {
      'the map is well formed': (result: DelegationMap) => isWellFormed(result),
      'exactly the range gets the new owner': (
        result: DelegationMap,
        map: DelegationMap,
        range: KeyRange,
        owner: EndPoint,
      ) =>
        everyKey(
          () => [range.low, range.high, ...boundsOfMap(map), ...boundsOfMap(result)],
          (key) => ownerAt(result, key) === (contains(range, key) ? owner : ownerAt(map, key)),
        ),
    },
    unfolds,
  },

  mergeAdjacent: {
    requires: (ranges: DelegationMap) => isWellFormed(ranges),
    ensures: {
      'the map is well formed': (result: DelegationMap) => isWellFormed(result),
      'every key keeps its owner': (merged: DelegationMap, ranges: DelegationMap) =>
        everyKey(
          () => [...boundsOfMap(ranges), ...boundsOfMap(merged)],
          (key) => keepsOwner(merged, ranges, key),
        ),
    },
    unfolds,
  },
};

interface BinarySearch {
  readonly map: DelegationMap;
  readonly key: Key;
  readonly from: number;
  readonly to: number;
}

interface Scan {
  readonly map: DelegationMap;
  readonly owner: EndPoint;
  readonly low: Key;
  readonly index: number;
}

export const delegationMapLoops = {
  rangeIndexOf: ({ map, key, from, to }: BinarySearch) => isBetween(map, key, from, to),

  ownsAll: ({ map, owner, low, index }: Scan) =>
    index >= 0 && ownsRange(map, { low, high: map[index]?.low ?? KEY_INF }, owner),
};
