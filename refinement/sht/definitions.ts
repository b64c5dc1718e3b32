/**
 * # Definitions for the invariants and the statement
 *
 * Range membership, key ownership and administrator rights, each defined in its simplest form, however slow. The
 * protocol has equivalent functions, but an invariant that called them would share their bugs. So invariants import
 * only types and constants from the protocol, which the linter enforces.
 */
import type { Constants } from '../../protocol/sht/configuration.ts';
import type { DelegationMap } from '../../protocol/sht/delegationMap.ts';
import type { Host } from '../../protocol/sht/host.ts';
import {
  type Bound,
  KEY_INF,
  type Key,
  type KeyRange,
  type Value,
} from '../../protocol/sht/keys.ts';
import type { Content, Message, ShardCommand, SingleMessage } from '../../protocol/sht/messages.ts';
import type { Peer } from '../../protocol/sht/singleDelivery.ts';
import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import { OrderedMap } from '../../spec/framework/orderedMap.ts';

export const contains = ({ low, high }: KeyRange, key: Key): boolean => key >= low && key < high;

export const isEmpty = ({ low, high }: KeyRange): boolean => low >= high;

/** Whether the intersection of two ranges is not empty. */
export const overlap = (a: KeyRange, b: KeyRange): boolean =>
  !isEmpty({ low: a.low > b.low ? a.low : b.low, high: a.high < b.high ? a.high : b.high });

/** The owner of a key: the owner of the last range that begins at the key or before it. */
export const ownerAt = (map: DelegationMap, key: Key): EndPoint | undefined =>
  map.findLast(({ low }) => low <= key)?.owner;

/** Whether no key of a range has another owner. */
export const ownsAll = (map: DelegationMap, range: KeyRange, owner: EndPoint): boolean =>
  map.every(
    (each, index) =>
      each.owner === owner
      || !overlap({ low: each.low, high: map[index + 1]?.low ?? KEY_INF }, range),
  );

type Configured<Field extends keyof Constants> = Pick<Constants, Field>;

/** Whether a client may move keys. */
export const isAdministrator = (
  { administrators }: Configured<'administrators'>,
  id: EndPoint,
): boolean => administrators === undefined || administrators.includes(id);

/** Returns the host that `name` is an alias of, or `name` itself. */
export const resolveAlias = ({ aliases }: Configured<'aliases'>, name: EndPoint): EndPoint =>
  aliases?.get(name) ?? name;

const EMPTY = OrderedMap.empty<Value>();
const VALUE_BYTES_CACHE = new WeakMap<OrderedMap<Value>, number>();

/** The total length of the values in a table. Computed incrementally if the total of `similar` is cached. */
export function valueBytes(table: OrderedMap<Value>, similar = EMPTY): number {
  const cached = VALUE_BYTES_CACHE.get(table);
  if (cached !== undefined) return cached;
  const base = VALUE_BYTES_CACHE.has(similar) ? similar : EMPTY;
  let bytes = VALUE_BYTES_CACHE.get(base) ?? 0;
  for (const key of base.differences(table)) {
    bytes += (table.get(key)?.length ?? 0) - (base.get(key)?.length ?? 0);
  }
  VALUE_BYTES_CACHE.set(table, bytes);
  return bytes;
}

/** The total length of the values in a message. */
export function bytesOf(content: Content): number {
  if ('value' in content) return content.value?.length ?? 0;
  return content.type === 'delegate' ? valueBytes(content.table) : 0;
}

/**
 * A host's state for a peer. Sequence numbers start after `forgotten` for an unknown client, and at 1 for an unknown
 * host.
 */
export function peerOf(
  { constants, peers, forgotten }: Pick<Host, 'constants' | 'peers' | 'forgotten'>,
  id: EndPoint,
): Peer {
  const last = constants.hosts.includes(id) ? 0 : forgotten;
  return peers.get(id) ?? { accepted: last, acked: last, unacked: [], unackedBytes: 0 };
}

/** The highest sequence number sent to a peer. Sequence numbers have no gaps. */
export const lastSent = ({ acked, unacked }: Peer): number => acked + unacked.length;

/** Whether the unacknowledged messages to a peer have the numbers after the last acknowledged one. */
export const hasNoGaps = ({ acked, unacked }: Pick<Peer, 'acked' | 'unacked'>): boolean =>
  unacked.every(({ seqno }, index) => seqno === acked + 1 + index);

/** Whether a range, that of the order at `index`, has no key in common with the other orders. */
export const sharesNoKey = (
  orders: readonly ShardCommand[],
  range: KeyRange,
  index: number,
): boolean =>
  orders.every((other, otherIndex) => otherIndex === index || !overlap(other.range, range));

/** Returns the single message in a packet, or one for each item of a batch. */
export function singlesIn({ dst, msg }: Packet<Message>): readonly SingleMessage[] {
  if (msg.type === 'single') return [msg];
  if (msg.type !== 'ask' && msg.type !== 'answer') return [];
  const contents: readonly Content[] = msg.type === 'ask' ? msg.requests : msg.contents;
  return contents.map((content, index) => ({
    type: 'single',
    seqno: msg.seqno + index,
    dst,
    content,
  }));
}

export const boundsOfMap = (map: DelegationMap): readonly Bound[] => map.map(({ low }) => low);

export const keysOf = (table: OrderedMap<Value>): readonly Key[] => [...table].map(([key]) => key);
