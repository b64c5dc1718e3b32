/**
 * # Receiving
 *
 * Handles an incoming packet. The host accepts a message with the expected sequence number, acknowledges a duplicate
 * again, drops acknowledged messages from its queue, or reports its sequence numbers for the sender. It ignores
 * anything else.
 *
 * Follows Impl/SHT/SingleDeliveryModel.i.dfy of IronFleet.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Io, ReceivedPacket } from '../framework/io.ts';
import { handleBatch, type ServingHost } from './batchedRequests.ts';
import { forgetClients } from './forgetting.ts';
import { marshal, parse, type SingleMessage } from './messages.ts';
import { canAdmit, isWindowOpen } from './senders.ts';

/** The part of a host that is needed to receive a packet. */
export interface ReceivingHost extends ServingHost {
  /** The packets of shard commands that were declined on arrival. Used only by a durable host. */
  readonly declinedOrders: WeakSet<Uint8Array>;
  readonly isBeyondBudget: boolean;
  readonly counters: ServingHost['counters'] & { malformed: number };
}

/** Receives the next packet. Returns the name of the action. */
export function receive(h: ReceivingHost, io: Io): string {
  const packet = io.receive();
  if (packet === undefined) return 'idle';
  const { src, bytes } = packet;
  const msg = parse(bytes, h.constants.parameters.compatible);
  switch (msg?.type) {
    case 'single':
      return handleSingle(h, io, packet, msg);
    case 'ack':
      return handleAck(h, src, msg.seqno);
    case 'numbersRequest': {
      const { accepted, acked } = h.peers.get(src) ?? h.stranger(src);
      io.send(src, marshal({ type: 'numbers', accepted, acked }));
      return 'sendSeqnos';
    }
    case 'ask':
      return handleBatch(h, io, src, msg);
    case 'numbers':
    case 'beginAfter':
    case 'answer':
      return 'ignore';
    case undefined:
      h.counters.malformed++;
      return 'ignore';
  }
}

function handleSingle(
  h: ReceivingHost,
  io: Io,
  { src, bytes }: ReceivedPacket,
  msg: SingleMessage,
): string {
  if (h.received !== undefined) return 'ignore';
  const peer = h.peers.get(src);
  const sender = peer ?? h.stranger(src);
  const next = sender.accepted + 1;
  // An unknown client that does not start at the expected sequence number may have been forgotten.
  if (peer === undefined && next > 1 && msg.seqno !== next) {
    io.send(src, marshal({ type: 'beginAfter', seqno: msg.seqno, last: h.forgotten }));
    h.observer.toldBeginning?.(src, msg.seqno);
    return 'sendBeginAfter';
  }
  if (msg.seqno < next) return acceptAgain(h, io, src, msg.seqno);
  if (msg.seqno > next) h.counters.tooEarly++;
  else if (!canAdmit(h, src, peer) && !forgetClients(h)) h.turnAway(src);
  else if (!isWindowOpen(h, src, peer)) h.counters.notListening++;
  else {
    if (peer === undefined) h.peers.set(src, sender);
    h.peerOf(src, sender).accepted = msg.seqno;
    h.received = h.declinedOrders.has(bytes) ? { src, msg, isDeclined: true } : { src, msg };
    acknowledge(h, io, src, msg.seqno);
    return 'accept';
  }
  return 'ignore';
}

function acknowledge(h: ReceivingHost, io: Io, src: EndPoint, seqno: number): void {
  if (!h.isBeyondBudget || !h.constants.hosts.has(src))
    io.send(src, marshal({ type: 'ack', seqno }));
}

/**
 * Acknowledges a duplicate. A client that repeats its last accepted message is also resent its unacknowledged answers.
 */
function acceptAgain(h: ReceivingHost, io: Io, src: EndPoint, seqno: number): string {
  acknowledge(h, io, src, seqno);
  const peer = h.peers.get(src);
  if (peer !== undefined && seqno === peer.accepted && !h.constants.hosts.has(src)) {
    h.counters.resent += peer.resend(io, src, h.constants.parameters.maxResent);
    h.observer.answeredAgain?.(src, peer);
  }
  return 'acceptAgain';
}

function handleAck(h: ReceivingHost, src: EndPoint, seqno: number): string {
  const peer = h.peers.get(src);
  const { acked, lastSent } = peer ?? h.stranger(src);
  const isNew = seqno > acked;
  // The original accepts acknowledgements even of messages that it never sent.
  const wasSent = h.constants.parameters.compatible || seqno <= lastSent;
  if (!isNew || !wasSent || !canAdmit(h, src, peer)) return 'ignore';
  h.peerOf(src, peer).acknowledge(seqno);
  return 'onAck';
}
