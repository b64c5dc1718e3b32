/**
 * # Forgetting clients
 *
 * Clients come and go, and a host cannot remember all of them. When a new client arrives and the host already has
 * `maxPeers` peers, it forgets all clients together. It keeps just one number, `forgotten`, which is higher than the
 * sequence number of any message to or from them. An unknown client must start its sequence numbers after this one. If
 * it sends any other number, the host replies with `forgotten`.
 *
 * **Why no request takes effect twice.** Every message that a forgotten client has sent has a lower number than the
 * host accepts from an unknown client. And every reply that it has acknowledged has a lower number than its next
 * replies.
 *
 * **How a forgotten client recovers.** It renumbers the requests that were never accepted, and resends them. A reply
 * that it has not received is lost.
 *
 * Hosts never forget other hosts.
 *
 * ## Departures from IronFleet
 *
 * In IronFleet, and with `compatible`, a host forgets no client, and rejects new ones when it remembers too many.
 */
import { isHost } from './configuration.ts';
import type { Host } from './host.ts';
import { lastSent } from './singleDelivery.ts';

/**
 * How many sequence numbers are skipped. A forgotten client may have sent more requests than were accepted, and none of
 * them may be mistaken for its next one.
 */
export const SEQNO_GAP = 2 ** 20;

/** Forgets all clients if the peer table is full, the parameters allow it, and enough sequence numbers remain. */
export function evictClientsIfFull(h: Host): Host {
  const { constants, peers } = h;
  const { maxPeers, maxSeqno, compatible, forgetsClients } = constants.parameters;
  if (peers.size < maxPeers || compatible || !forgetsClients) return h;
  let highest = h.forgotten;
  for (const [id, peer] of peers) {
    if (!isHost(constants, id)) highest = Math.max(highest, peer.accepted, lastSent(peer));
  }
  const forgotten = highest + SEQNO_GAP;
  if (forgotten >= maxSeqno) return h;
  return { ...h, forgotten, peers: new Map([...peers].filter(([id]) => isHost(constants, id))) };
}
