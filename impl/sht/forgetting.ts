/**
 * # Forgetting clients
 *
 * A host forgets all clients when a new one arrives and the peer table is full, or when they exceed their budget. It
 * keeps their highest sequence number, so that none of their messages is ever accepted again. New and returning clients
 * start after that number.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import { CLIENT_COST } from '../../spec/sht/parameters.ts';
import type { ClientAnswers } from './clientAnswers.ts';
import type { Constants } from './configuration.ts';
import type { Peer } from './peer.ts';

/**
 * How many sequence numbers are skipped. A message that a client sent before it was forgotten, and that the host had
 * not accepted, must not be mistaken for the first message of a new session.
 */
const SEQNO_GAP = 2 ** 20;

export interface ForgettingHost {
  readonly constants: Constants;
  peers: Map<EndPoint, Peer>;
  readonly answers: ClientAnswers;
  /** Sequence numbers up to this one belong to forgotten clients. */
  forgotten: number;
}

/** The size of what a host keeps for its clients. */
export function clientBytes({ constants, peers, answers }: ForgettingHost): number {
  let clients = peers.size;
  for (const host of constants.hosts) if (peers.has(host)) clients--;
  return clients * CLIENT_COST.client + answers.bytes;
}

/** Returns true if fewer than `maxPeers` peers remain. Otherwise no client is forgotten. */
export function forgetClients(
  h: ForgettingHost,
  maxPeers = h.constants.parameters.maxPeers,
): boolean {
  const { hosts, parameters } = h.constants;
  if (parameters.compatible || !parameters.forgetsClients) return false;
  const remaining = new Map<EndPoint, Peer>();
  let highest = h.forgotten;
  for (const [id, peer] of h.peers) {
    if (hosts.has(id)) remaining.set(id, peer);
    else highest = Math.max(highest, peer.accepted, peer.lastSent);
  }
  const forgotten = highest + SEQNO_GAP;
  if (remaining.size >= maxPeers || forgotten >= parameters.maxSeqno) return false;
  h.forgotten = forgotten;
  h.peers = remaining;
  h.answers.clear();
  return true;
}
