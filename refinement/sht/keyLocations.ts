/**
 * # The locations of keys
 *
 * A key and its value have one location: a delegation in flight, an accepted delegation that waits to be processed, or
 * the table of the host that owns the key according to its delegation map. A delegation is in flight while its sender
 * has no acknowledgement and its recipient has not accepted it.
 *
 * The locations are searched in this order, so a key has one value even if a bug has put it in several.
 *
 * Follows `Protocol/SHT/RefinementProof/{Refinement,InvDefs}.i.dfy` of IronFleet.
 */
import type { DelegationMap } from '../../protocol/sht/delegationMap.ts';
import type { Host } from '../../protocol/sht/host.ts';
import {
  type Bound,
  KEY_INF,
  type Key,
  type KeyRange,
  type Value,
} from '../../protocol/sht/keys.ts';
import type { Content } from '../../protocol/sht/messages.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import { OrderedMap } from '../../spec/framework/orderedMap.ts';
import { firstIndex } from '../framework/firstIndex.ts';
import { contains, peerOf } from './definitions.ts';

export type Delegation = Extract<Content, { readonly type: 'delegate' }>;

/** The keys that a host claims, and their values. */
export interface HostKeys {
  /** The waiting delegation, if it is from a host. */
  readonly waiting: Delegation | undefined;
  /** The ranges that the host owns by its map. */
  readonly own: readonly KeyRange[];
  readonly table: OrderedMap<Value>;
}

/** The ranges that an owner has in a map, in ascending order. */
export function rangesOf(map: DelegationMap, owner: EndPoint): readonly KeyRange[] {
  const ranges: KeyRange[] = [];
  for (const [index, each] of map.entries()) {
    if (each.owner !== owner) continue;
    ranges.push({ low: each.low, high: map[index + 1]?.low ?? KEY_INF });
  }
  return ranges;
}

/** The delegation that waits at a host, if it is from a host. */
export function waitingAt({
  constants,
  received,
}: Pick<Host, 'constants' | 'received'>): Delegation | undefined {
  const content = received?.msg.content;
  return content?.type === 'delegate' && constants.hosts.includes(received?.src ?? '')
    ? content
    : undefined;
}

/** The delegations in flight from one host to another, the oldest first. */
export function inFlight(from: Host, to: Host): readonly Delegation[] {
  const delegations: Delegation[] = [];
  const { accepted } = peerOf(to, from.constants.me);
  for (const { seqno, content } of peerOf(from, to.constants.me).unacked) {
    if (content.type === 'delegate' && seqno > accepted) delegations.push(content);
  }
  return delegations;
}

/** Returns the index of the first range that ends after `key`. The ranges must be ascending. */
const indexAt = (ranges: readonly KeyRange[], key: Bound): number =>
  firstIndex(ranges.length, (index) => (ranges[index] as KeyRange).high > key);

/** True if one of the ascending `ranges` contains `key`. */
export function containsKey(ranges: readonly KeyRange[], key: Key): boolean {
  const range = ranges[indexAt(ranges, key)];
  return range !== undefined && contains(range, key);
}

/** Whether a host owns a key by its map, or by a waiting delegation. IronFleet: `HostClaimsKey`. */
export const claimsKey = ({ own, waiting }: HostKeys, key: Key): boolean =>
  containsKey(own, key) || (waiting !== undefined && contains(waiting.range, key));

/** The value of a key. */
export function valueAt(
  key: Key,
  delegations: readonly Delegation[],
  hosts: readonly HostKeys[],
): Value | undefined {
  for (const { range, table } of delegations) if (contains(range, key)) return table.get(key);
  for (const { waiting, own, table } of hosts) {
    if (waiting !== undefined && contains(waiting.range, key)) return waiting.table.get(key);
    if (containsKey(own, key)) return table.get(key);
  }
  return undefined;
}

/** The values of all keys in a range. */
export function valuesWithin(
  range: KeyRange,
  delegations: readonly Delegation[],
  hosts: readonly HostKeys[],
): OrderedMap<Value> {
  let values = OrderedMap.empty<Value>();
  const overwrite = (claim: KeyRange, table: OrderedMap<Value>): void => {
    const low = claim.low < range.low ? range.low : claim.low;
    const high = claim.high > range.high ? range.high : claim.high;
    if (high <= low) return;
    const claimed = table.within(low, high);
    values = values.size === 0 ? claimed : values.outside(low, high).merge(claimed);
  };
  // The location with the highest precedence is written last.
  for (const { waiting, own, table } of hosts.toReversed()) {
    for (let index = indexAt(own, range.low); index < own.length; index++) {
      const each = own[index] as KeyRange;
      if (each.low >= range.high) break;
      overwrite(each, table);
    }
    if (waiting !== undefined) overwrite(waiting.range, waiting.table);
  }
  for (const delegation of delegations.toReversed()) overwrite(delegation.range, delegation.table);
  return values;
}

/** The ranges that an owner has in one of two maps and not in the other. */
export function rangesChanged(
  before: DelegationMap,
  after: DelegationMap,
  owner: EndPoint,
): readonly KeyRange[] {
  if (before === after) return [];
  const lows = [...new Set([...before, ...after].map(({ low }) => low))];
  lows.sort((a, b) => (a < b ? -1 : 1));
  const old = rangesOf(before, owner);
  const current = rangesOf(after, owner);
  return lows.flatMap((low, index) =>
    containsKey(old, low) === containsKey(current, low)
      ? []
      : [{ low, high: lows[index + 1] ?? KEY_INF }],
  );
}
