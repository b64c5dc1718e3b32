/**
 * # What a running host shows of itself
 *
 * Enough to compare it with a host of the protocol after any step, read where it lies.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Key, Order, OwnedRange, SingleMessage, Value } from './messages.ts';

export interface PeerState {
  readonly accepted: number;
  readonly acked: number;
  readonly unacked: readonly SingleMessage[];
  readonly unackedBytes: number;
}

/** A message that was accepted and is still to be processed, with its sender. */
export interface Waiting {
  readonly src: EndPoint;
  readonly msg: SingleMessage;
  /** Of an order, whether it was found to be declined when it arrived. */
  readonly isDeclined?: boolean;
}

export interface HostState {
  readonly delegationMap: { readonly ranges: readonly OwnedRange[] };
  /** Its entries come in the order of their keys. */
  readonly table: Iterable<readonly [Key, Value]> & {
    readonly size: number;
    get(key: Key): Value | undefined;
  };
  /** In the order of first contact. */
  readonly peers: ReadonlyMap<EndPoint, PeerState>;
  /** The numbers up to this one are those of clients that were forgotten. */
  readonly forgotten: number;
  readonly received: Waiting | undefined;
  /** What is to be handed on, the oldest first; the array is another after each change. */
  readonly orders: readonly Order[];
  readonly numDelegations: number;
  readonly resentAt: number;
  readonly noted: ReadonlyMap<EndPoint, number>;
}

export type HostSummary = ReturnType<typeof summarize>;

/**
 * A host in a few numbers. What a trace keeps of a host after each step: numbers and sizes, which JSON can carry, and
 * no keys. The packets tell the rest, and these numbers check it.
 */
export function summarize(h: HostState, hosts: Iterable<EndPoint>) {
  let unacked = 0;
  for (const host of hosts) unacked += h.peers.get(host)?.unacked.length ?? 0;
  return {
    keys: h.table.size,
    ranges: h.delegationMap.ranges.length,
    peers: h.peers.size,
    /** How many messages all other hosts together have not acknowledged. */
    unacked,
    /** Whether a message waits to be processed. */
    waiting: h.received !== undefined,
    orders: h.orders.length,
    numDelegations: h.numDelegations,
    resentAt: h.resentAt,
    /** How many hosts had not acknowledged everything when it last looked. */
    noted: h.noted.size,
  };
}
