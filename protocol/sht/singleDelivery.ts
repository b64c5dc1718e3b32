/**
 * # Single delivery
 *
 * The network loses, duplicates and reorders packets. Therefore the messages from one peer to another have sequence
 * numbers, starting from one. The receiver accepts only the next number and acknowledges it, so every message is
 * accepted once and in order. The sender keeps a message until it is acknowledged, and sends it again.
 *
 * An acknowledgement covers all lower numbers. A host must remember the last number that it has accepted from each
 * peer, or it would accept an old message again. For the same reason a peer must not start again from number one.
 * Clients that are gone can be forgotten all the same: see `forgetting.ts`.
 *
 * Messages to a host are repeated periodically until they are acknowledged. Messages to a client are not, because a
 * client may have left for good. A client that waits for a reply sends its last request again. The request is not
 * accepted a second time, so it takes effect only once; but the client gets all replies again that it has not
 * acknowledged.
 *
 * ## Departures from IronFleet
 *
 * Follows `Protocol/SHT/SingleDelivery*.i.dfy` and `Protocol/LiveSHT/Scheduler.i.dfy`, which call the last accepted
 * number a tombstone. There all messages are repeated, every hundred million rounds. New are limits on the number of
 * peers and on unacknowledged messages, and that an acknowledgement of a message that was never sent is ignored.
 */
import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import type { Parameters } from './configuration.ts';
import { bytesOf, type Content, type Message, type SingleMessage } from './messages.ts';

/** The delivery state that a host keeps for a peer. */
export interface Peer {
  /** The highest number accepted from this peer. */
  readonly accepted: number;
  /** The highest number that this peer has acknowledged. */
  readonly acked: number;
  /**
   * The unacknowledged messages to this peer, in the order of their numbers, which have no gaps.
   */
  readonly unacked: readonly SingleMessage[];
  /** The length of the values in them, in bytes. */
  readonly unackedBytes: number;
}

/** The peers, in the order of first contact. */
export type PeerStates = ReadonlyMap<EndPoint, Peer>;

/** The state of a peer. For an unknown peer, sequence numbers start after `last`. */
export const peerOf = (peers: PeerStates, id: EndPoint, last = 0): Peer =>
  peers.get(id) ?? { accepted: last, acked: last, unacked: [], unackedBytes: 0 };

/** The highest number of the messages sent to a peer. */
export const lastSent = ({ acked, unacked }: Peer): number => acked + unacked.length;

/** Whether a sequence number is left for another message. */
export const maySend = (peer: Peer, { maxSeqno }: Parameters): boolean => lastSent(peer) < maxSeqno;

/** Returns the next message to a peer, and the updated peer state. */
export function nextMessage(
  peer: Peer,
  dst: EndPoint,
  content: Content,
): { readonly peer: Peer; readonly msg: SingleMessage } {
  const msg: SingleMessage = { type: 'single', seqno: lastSent(peer) + 1, dst, content };
  return {
    peer: {
      accepted: peer.accepted,
      acked: peer.acked,
      unacked: [...peer.unacked, msg],
      unackedBytes: peer.unackedBytes + bytesOf(content),
    },
    msg,
  };
}

/** The peer after a new acknowledgement of all numbers up to `seqno`. */
export function acknowledge(peer: Peer, seqno: number): Peer {
  const count = Math.min(seqno - peer.acked, peer.unacked.length);
  let { unackedBytes } = peer;
  for (let index = 0; index < count; index++) {
    unackedBytes -= bytesOf((peer.unacked[index] as SingleMessage).content);
  }
  return {
    accepted: peer.accepted,
    acked: seqno,
    unacked: peer.unacked.slice(count),
    unackedBytes,
  };
}

/** The first unacknowledged messages to a peer, to be sent again. */
export const packetsToResend = (
  src: EndPoint,
  dst: EndPoint,
  { unacked }: Peer,
  { maxResent }: Parameters,
): readonly Packet<Message>[] => unacked.slice(0, maxResent).map((msg) => ({ src, dst, msg }));

/**
 * The messages to another host that are sent again. A full host acknowledges nothing, so it would never get those
 * beyond `maxResent`: see `budget.ts`.
 */
export const delegationsToResend = (
  src: EndPoint,
  dst: EndPoint,
  peer: Peer,
  parameters: Parameters,
): readonly Packet<Message>[] =>
  parameters.resendsAll && !parameters.compatible
    ? peer.unacked.map((msg) => ({ src, dst, msg }))
    : packetsToResend(src, dst, peer, parameters);
