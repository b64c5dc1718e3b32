/**
 * # Forgetting clients
 *
 * Clients come and go, and a host cannot remember all of them. When a new client arrives and the host already has
 * `maxPeers` peers, it forgets all clients together. It keeps just one number, `forgotten`, which is higher than the
 * sequence number of any message to or from them. An unknown client must start its sequence numbers after this one. If
 * it sends any other number, the host replies with `forgotten`.
 *
 * A client that exits may leave answers unacknowledged, with their values. So a host may also forget its clients when
 * what it keeps for them exceeds a budget.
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
import { clause } from '../../spec/framework/verdict.ts';
import { CLIENT_COST, clientBudget } from '../../spec/sht/parameters.ts';
import type { LocalAction } from '../framework/action.ts';
import { isHost } from './configuration.ts';
import type { Host } from './host.ts';
import type { Message } from './messages.ts';
import { lastSent } from './singleDelivery.ts';

/**
 * How many sequence numbers are skipped. A forgotten client may have sent more requests than were accepted, and none of
 * them may be mistaken for its next one.
 */
export const SEQNO_GAP = 2 ** 20;

/** Forgets all clients if the parameters allow it, and enough sequence numbers remain. */
function evictClients(h: Host): Host {
  const { constants, peers } = h;
  const { maxSeqno, compatible, forgetsClients } = constants.parameters;
  if (compatible || !forgetsClients) return h;
  let highest = h.forgotten;
  for (const [id, peer] of peers) {
    if (!isHost(constants, id)) highest = Math.max(highest, peer.accepted, lastSent(peer));
  }
  const forgotten = highest + SEQNO_GAP;
  if (forgotten >= maxSeqno) return h;
  return { ...h, forgotten, peers: new Map([...peers].filter(([id]) => isHost(constants, id))) };
}

export const evictClientsIfFull = (h: Host): Host =>
  h.peers.size < h.constants.parameters.maxPeers ? h : evictClients(h);

/** The size of what a host keeps for its clients. */
function clientBytes({ constants, peers }: Host): number {
  let bytes = 0;
  for (const [id, { unacked, unackedBytes }] of peers) {
    if (!isHost(constants, id))
      bytes += CLIENT_COST.client + unacked.length * CLIENT_COST.answer + unackedBytes;
  }
  return bytes;
}

/** Frees the memory of clients. It waits for a pending request, whose answer needs its client's sequence numbers. */
export const forgetClients: LocalAction<Host, Message> = {
  name: 'forgetClients',
  takes: 'nothing',
  readsClock: false,
  persists: true,
  optional: true,
  guard: (h) =>
    clause('no request is pending', h.received === undefined)
    ?? clause(
      'the clients exceed their budget',
      clientBytes(h) > clientBudget(h.constants.parameters),
    ),
  step: (h) => ({ state: evictClients(h), sends: [] }),
};
