/**
 * # The observable state of a host
 *
 * A read-only view, without copying, that is enough to compare the host with the protocol's host after any step.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Key, OwnedRange, ShardCommand, SingleMessage, Value } from './messages.ts';

/** The sequence numbers and unacknowledged messages of one host or client; `peer.ts` documents the fields. */
export interface PeerState {
  readonly accepted: number;
  readonly acked: number;
  readonly unacked: readonly SingleMessage[];
  readonly unackedBytes: number;
}

/** A message that was accepted and is still to be processed, with its sender. */
export interface PendingMessage {
  readonly src: EndPoint;
  readonly msg: SingleMessage;
  /** True for a shard command that was declined on arrival. */
  readonly isDeclined?: boolean;
}

export interface ShtHostState {
  readonly delegationMap: { readonly ranges: readonly OwnedRange[] };
  /** Iterates in key order. */
  readonly table: Iterable<readonly [Key, Value]> & {
    readonly size: number;
    get(key: Key): Value | undefined;
  };
  /** In the order of first contact. */
  readonly peers: ReadonlyMap<EndPoint, PeerState>;
  /** Sequence numbers up to this one belong to forgotten clients. */
  readonly forgotten: number;
  readonly received: PendingMessage | undefined;
  /** Pending shard commands, oldest first. Every change replaces the array. */
  readonly orders: readonly ShardCommand[];
  /** One more than the number of delegations (messages that move a range of keys) that the host has sent or adopted. */
  readonly numDelegations: number;
  /** When the host last checked for messages to resend, by its clock. */
  readonly resentAt: number;
  /** The first unacknowledged sequence number of each host at `resentAt`. */
  readonly noted: ReadonlyMap<EndPoint, number>;
}

export type HostSummary = ReturnType<typeof summarize>;

/**
 * Returns the summary that a trace records after each step: JSON-safe counts and sizes, and no keys. The rest of the
 * state follows from the packets, and the summary cross-checks it.
 */
export function summarize(h: ShtHostState, hosts: Iterable<EndPoint>) {
  let unacked = 0;
  for (const host of hosts) unacked += h.peers.get(host)?.unacked.length ?? 0;
  return {
    keys: h.table.size,
    ranges: h.delegationMap.ranges.length,
    peers: h.peers.size,
    /** The total number of messages that other hosts have not acknowledged. */
    unacked,
    /** Whether a message waits to be processed. */
    waiting: h.received !== undefined,
    orders: h.orders.length,
    numDelegations: h.numDelegations,
    resentAt: h.resentAt,
    /** The number of hosts that had unacknowledged messages at `resentAt`. */
    noted: h.noted.size,
  };
}
