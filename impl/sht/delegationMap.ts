/**
 * # The delegation map
 *
 * One host's view of which host owns which keys. It is a list of ranges, each of which extends from its lower bound to
 * the next range. The first starts at key 0, the bounds are ascending, and adjacent ranges have different owners.
 * Lookup is by binary search. Ranges that move in chunks are merged again, so the list stays minimal.
 *
 * Follows Impl/SHT/Delegations.i.dfy of IronFleet, except that adjacent ranges are merged.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import { KEY_INF, type Key, type KeyRange, type OwnedRange } from './messages.ts';

const FIRST_KEY: Key = 0n;

export class DelegationMap {
  readonly #ranges: OwnedRange[];

  /** Returns a map in which `owner` owns all keys. */
  static allTo(owner: EndPoint): DelegationMap {
    return new DelegationMap([{ low: FIRST_KEY, owner }]);
  }

  /** `ranges` must satisfy the invariants in the header. */
  constructor(ranges: Iterable<OwnedRange>) {
    this.#ranges = [...ranges];
  }

  get ranges(): readonly OwnedRange[] {
    return this.#ranges;
  }

  /** Returns the index of the range that contains `key`. */
  indexOf(key: Key): number {
    const ranges = this.#ranges;
    let from = 0;
    let to = ranges.length - 1;
    while (from < to) {
      const middle = (from + to + 1) >>> 1;
      if ((ranges[middle] as OwnedRange).low <= key) from = middle;
      else to = middle - 1;
    }
    return from;
  }

  ownerOf(key: Key): EndPoint {
    return (this.#ranges[this.indexOf(key)] as OwnedRange).owner;
  }

  /** True if `owner` owns every key of `range`, or the range is empty. */
  ownsAll(range: KeyRange, owner: EndPoint): boolean {
    const low = firstKeyOf(range);
    if (range.high <= low) return true;
    const ranges = this.#ranges;
    for (let index = this.indexOf(low); index < ranges.length; index++) {
      const current = ranges[index] as OwnedRange;
      if (current.low >= range.high) break;
      if (current.owner !== owner) return false;
    }
    return true;
  }

  /** Makes `owner` the owner of every key of `range`. */
  assign(range: KeyRange, owner: EndPoint): void {
    const low = firstKeyOf(range);
    const { high } = range;
    if (high <= low) return;
    const ranges = this.#ranges;
    const lowIndex = this.indexOf(low);
    // The ranges at indices [from, to) start inside `range` and are replaced.
    const from = (ranges[lowIndex] as OwnedRange).low < low ? lowIndex + 1 : lowIndex;
    const last = high < KEY_INF ? this.indexOf(high) : ranges.length - 1;
    const lastRange = ranges[last] as OwnedRange;
    const to = high < KEY_INF && lastRange.low === high ? last : last + 1;
    const replacement: OwnedRange[] = [];
    if (ranges[from - 1]?.owner !== owner) replacement.push({ low, owner });
    const ownerAfter = high < KEY_INF ? lastRange.owner : owner;
    // Keep the remainder of the last range if it has another owner. Merge a range of `owner` that starts at `high`.
    let end = to;
    if (ownerAfter !== owner && to === last + 1) replacement.push({ low: high, owner: ownerAfter });
    if (ownerAfter === owner && to === last) end = last + 1;
    ranges.splice(from, end - from, ...replacement);
  }
}

const firstKeyOf = ({ low }: KeyRange): Key => (low < FIRST_KEY ? FIRST_KEY : low);
