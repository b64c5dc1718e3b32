/**
 * # Moving keys
 *
 * A host that has accepted a shard command delegates the range to another host in chunks. Each chunk is a message with
 * a subrange and all of its entries. The sender stops owning those keys as it sends the message, and the recipient
 * adopts them when it arrives. `acceptCommand`, `delegate` and `adopt` return the name of the action taken.
 *
 * Follows NextShard and NextDelegate of Impl/SHT/HostModel.i.dfy of IronFleet. Adds chunks, administrators, and a
 * reason for each rejected command.
 */

import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Io } from '../framework/io.ts';
import { Probe } from '../framework/probes.ts';
import type { DelegationMap } from './delegationMap.ts';
import type { SendingHost } from './hostView.ts';
import type { Content, Key, KeyRange, Reason, ShardCommand, Value } from './messages.ts';
import { PackedEntries, type TableEntries } from './packedEntries.ts';
import type { Peer } from './peer.ts';
import type { Table } from './table.ts';

const AWAITS_ACKNOWLEDGEMENT = new Probe('table', 'a move waits for an acknowledgement');

/**
 * No delegation starts while this many bytes are in flight to its recipient. All of them must fit into the connection's
 * outbox when they are resent. Otherwise the last ones would be dropped each time, and never reach a full host.
 */
export const MAX_BYTES_IN_FLIGHT = 8 * 1024 * 1024;

/** Upper bounds on the encoded size of a delegation without its entries, and of an entry without its value. */
const DELEGATION_OVERHEAD_BYTES = 4096;
const ENTRY_OVERHEAD_BYTES = 16;

/** The part of a host that is needed to move keys. */
export interface MovingHost extends SendingHost {
  readonly delegationMap: DelegationMap;
  readonly table: Table;
  /** Pending shard commands, oldest first. */
  orders: readonly ShardCommand[];
  numDelegations: number;
  readonly counters: { keysHandedOn: number; keysAdopted: number };
  readonly links: {
    /** True if a delegation sent to `host` now is likely to arrive. */
    isConnected(host: EndPoint): boolean;
  };
}

/** True if the host may send or adopt a delegation. As in the protocol, it stops two short of `maxDelegations`. */
export const mayDelegate = ({
  constants,
  numDelegations,
}: Pick<MovingHost, 'constants' | 'numDelegations'>): boolean =>
  numDelegations < constants.parameters.maxDelegations - 2;

const isEmpty = ({ low, high }: KeyRange): boolean => high <= low;

const overlap = (a: KeyRange, b: KeyRange): boolean => a.low < b.high && b.low < a.high;

/** Returns why a shard command must be rejected, or `undefined` if it is valid. */
export function rejectionReason(
  h: MovingHost,
  command: ShardCommand,
  src: EndPoint,
): Reason | undefined {
  const { constants, delegationMap, orders } = h;
  const { me, hosts, parameters } = constants;
  const { range } = command;
  const recipient = constants.resolveAlias(command.recipient);
  if (!constants.isAdministrator(src)) return 'only an administrator may move keys';
  if (isEmpty(range)) return 'the range is empty';
  if (!hosts.has(recipient)) return 'the recipient is no host';
  if (recipient === me) return 'the recipient is this host itself';
  if (!delegationMap.ownsAll(range, me)) return 'the keys are not all here';
  if (parameters.compatible) {
    // The range must fit into one message. Any reason will do, because compatible mode never sends it.
    const hasTooManyKeys = h.table.count(range.low, range.high) > parameters.maxDelegationKeys;
    return hasTooManyKeys ? 'there are too many orders' : undefined;
  }
  if (orders.some((other) => overlap(other.range, range))) {
    return 'some of the keys are on the move already';
  }
  const isFull =
    orders.length >= parameters.maxOrders || delegationMap.ranges.length >= parameters.maxRanges;
  return isFull ? 'there are too many orders' : undefined;
}

/** Queues a valid shard command. In compatible mode the range fits into one message and is delegated immediately. */
export function acceptCommand(
  h: MovingHost,
  io: Io,
  { range, recipient: name }: ShardCommand,
): string {
  const { constants } = h;
  const recipient = constants.resolveAlias(name);
  if (constants.parameters.compatible)
    sendDelegation(h, io, range, recipient, h.table.within(range.low, range.high));
  else h.orders = [...h.orders, { range, recipient }];
  return 'shard';
}

/** Transfers a range and all of its entries to `recipient`. */
function sendDelegation(
  h: MovingHost,
  io: Io,
  range: KeyRange,
  recipient: EndPoint,
  rangeEntries: Iterable<readonly [Key, Value]>,
): void {
  h.numDelegations++;
  // The original counts a delegation even if no sequence number is left for it.
  if (!h.mayTell(recipient)) return;
  const entries = [...rangeEntries];
  h.delegationMap.assign(range, recipient);
  h.table.clear(range.low, range.high);
  h.counters.keysHandedOn += entries.length;
  h.tell(io, recipient, { type: 'delegate', range, entries });
}

/**
 * Returns the index of the oldest shard command whose next chunk can be sent, if any. While a recipient is
 * disconnected, its keys stay here, where clients can reach them.
 */
export function nextCommandIndex(h: MovingHost): number | undefined {
  const { orders, peers, constants } = h;
  if (orders.length === 0 || !mayDelegate(h)) return undefined;
  const { maxDelegationsUnderWay } = constants.parameters;
  const index = orders.findIndex(({ recipient }) => {
    const peer = peers.get(recipient);
    const isWindowFull = peer !== undefined && fillsWindow(peer, maxDelegationsUnderWay);
    if (AWAITS_ACKNOWLEDGEMENT.hitIf(isWindowFull)) return false;
    return h.mayTell(recipient) && h.links.isConnected(recipient);
  });
  return index < 0 ? undefined : index;
}

/** True if the delegations in flight to a host have reached the limit on their number or their size. */
function fillsWindow({ unacked, unackedBytes }: Peer, maxDelegations: number): boolean {
  if (unacked.length >= maxDelegations) return true;
  let bytes = unackedBytes + unacked.length * DELEGATION_OVERHEAD_BYTES;
  for (const { content } of unacked) {
    if (content.type === 'delegate') bytes += content.entries.length * ENTRY_OVERHEAD_BYTES;
  }
  return bytes >= MAX_BYTES_IN_FLIGHT;
}

/** Delegates the next chunk of the shard command at `index`. */
export function delegate(h: MovingHost, io: Io, index: number): string {
  const { maxDelegationKeys, maxDelegationBytes } = h.constants.parameters;
  const { range, recipient } = h.orders[index] as ShardCommand;
  const { low, high } = range;
  const chunk = h.table.prefix(low, high, maxDelegationKeys, maxDelegationBytes);
  const { entries, next = high } = chunk;
  h.orders =
    next === high
      ? h.orders.toSpliced(index, 1)
      : h.orders.with(index, { range: { low: next, high }, recipient });
  sendDelegation(h, io, { low, high: next }, recipient, entries);
  return 'delegate';
}

type Delegation = Extract<Content, { readonly type: 'delegate' }>;

/** Keeps only the first entry for each key. */
function withoutDuplicates(entries: TableEntries): TableEntries {
  if (entries instanceof PackedEntries && entries.isAscending) return entries;
  const first = new Map<Key, Value>();
  for (const [key, value] of entries) if (!first.has(key)) first.set(key, value);
  return [...first];
}

/**
 * Takes ownership of a delegated range and its entries, however large they are: the delegation has been acknowledged,
 * so no other host has them any more.
 */
export function adopt(h: MovingHost, delegation: Delegation): string {
  const { range } = delegation;
  const entries = withoutDuplicates(delegation.entries);
  h.delegationMap.assign(range, h.constants.me);
  h.table.clear(range.low, range.high);
  h.table.add(entries);
  h.numDelegations++;
  h.counters.keysAdopted += entries.length;
  return 'adopt';
}
