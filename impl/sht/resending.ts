/**
 * # Retransmission
 *
 * Periodically resends messages that another host has left unacknowledged since the previous round. Answers are resent
 * only when the client retries, so nothing is sent for ever to a client that has left.
 *
 * Follows Impl/LiveSHT/SchedulerModel.i.dfy of IronFleet, except that it uses a timer and resends only to hosts.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Io } from '../framework/io.ts';
import type { ShtHostView } from './hostView.ts';

interface ResendingHost extends ShtHostView {
  resentAt: number;
  /** The first unacknowledged sequence number of each host at `resentAt`. */
  noted: ReadonlyMap<EndPoint, number>;
  readonly counters: { resent: number };
}

/** True if a message to any host is unacknowledged. */
export function hasUnacknowledged({ constants, peers }: ShtHostView): boolean {
  for (const id of constants.hosts) if ((peers.get(id)?.unacked.length ?? 0) > 0) return true;
  return false;
}

/** Returns the first unacknowledged sequence number of each host that has one. */
export function firstUnacked({ constants, peers }: ShtHostView): ReadonlyMap<EndPoint, number> {
  const first = new Map<EndPoint, number>();
  for (const id of constants.hosts) {
    const seqno = peers.get(id)?.unacked[0]?.seqno;
    if (seqno !== undefined) first.set(id, seqno);
  }
  return first;
}

export function resend(h: ResendingHost, io: Io): string {
  if (!hasUnacknowledged(h)) return 'idle';
  const { hosts, parameters } = h.constants;
  const now = io.readClock();
  if (Math.abs(now - h.resentAt) < parameters.resendPeriod) return 'idle';
  // A host whose store is over its budget accepts messages without acknowledging them. With a limit, the same oldest
  // ones would be resent for ever, and a later one that was lost would never arrive.
  const isLimited = parameters.compatible || !parameters.resendsAll;
  const limit = isLimited ? parameters.maxResent : Number.POSITIVE_INFINITY;
  const firstSeqnos = new Map<EndPoint, number>();
  for (const [id, peer] of h.peers) {
    const first = peer.unacked[0]?.seqno;
    if (first === undefined || !hosts.has(id)) continue;
    firstSeqnos.set(id, first);
    if (h.noted.get(id) === first) h.counters.resent += peer.resend(io, id, limit);
  }
  h.resentAt = now;
  h.noted = firstSeqnos;
  return 'resend';
}
