/**
 * # Receiving
 *
 * Both sides of single delivery. As the receiver, a host accepts a message if it is the next one from its sender, and
 * acknowledges it; an old message is only acknowledged again. An accepted message is processed in a later step. As
 * the sender, a host repeats messages until they are acknowledged.
 *
 * ## Departures from IronFleet
 *
 * Follows `Protocol/SHT/SingleDelivery.i.dfy` and `Protocol/LiveSHT/Scheduler.i.dfy`, with the departures that
 * `singleDelivery.ts` lists.
 */

import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import { withEntry } from '../../spec/framework/insertionOrderMap.ts';
import { clause } from '../../spec/framework/verdict.ts';
import type { LocalAction } from '../framework/action.ts';
import { unchanged } from '../framework/action.ts';
import { serve } from './batchedRequests.ts';
import { isOverBudget } from './budget.ts';
import { isHost } from './configuration.ts';
import { evictClientsIfFull } from './forgetting.ts';
import { type Host, peerAt } from './host.ts';
import type { Message, SingleMessage } from './messages.ts';
import {
  canAdmit,
  isKnown,
  isWindowOpen,
  mayBeForgotten,
  noMessagePending,
  type ReceiveAction,
  receiveAction,
} from './senders.ts';
import {
  acknowledge,
  delegationsToResend,
  lastSent,
  type Peer,
  packetsToResend,
} from './singleDelivery.ts';

/** An acknowledgement. A host that exceeds its budget sends none to other hosts: see `budget.ts`. */
const ack = (h: Host, dst: EndPoint, seqno: number): readonly Packet<Message>[] =>
  isHost(h.constants, dst) && isOverBudget(h)
    ? []
    : [{ src: h.constants.me, dst, msg: { type: 'ack', seqno } }];

/** Accepts and acknowledges the next message from its sender. Admitting a new client may evict the others. */
export const accept = receiveAction(['single'], {
  name: 'accept',
  persists: true,
  guard: (h, { seqno }, src) =>
    noMessagePending(h)
    ?? clause('it is the next message from its sender', seqno === peerAt(h, src).accepted + 1)
    ?? clause('its sender is known, or there is room for a new one', canAdmit(h, src))
    ?? clause('few replies to its sender are unacknowledged', isWindowOpen(h, src)),
  step: (h, msg, src) => {
    const peer = { ...peerAt(h, src), accepted: msg.seqno };
    const admitted = isKnown(h, src) ? h : evictClientsIfFull(h);
    return {
      state: {
        ...admitted,
        peers: withEntry(admitted.peers, src, peer),
        received: { src, dst: h.constants.me, msg },
      },
      sends: ack(h, src, msg.seqno),
    };
  },
});

/**
 * Acknowledges a duplicate. A client that repeats its last message is waiting for a reply, so its unacknowledged
 * messages are resent.
 */
export const acceptAgain = receiveAction(['single'], {
  name: 'acceptAgain',
  guard: (h, { seqno }, src) =>
    noMessagePending(h)
    ?? clause('its sender cannot have been forgotten', !mayBeForgotten(h, src))
    ?? clause('the message was accepted before', seqno <= peerAt(h, src).accepted),
  step: (h, { seqno }, src) => {
    const { me, parameters } = h.constants;
    const peer = peerAt(h, src);
    const isWaiting = seqno === peer.accepted && !isHost(h.constants, src);
    const answers = isWaiting ? packetsToResend(me, src, peer, parameters) : [];
    return { state: h, sends: [...ack(h, src, seqno), ...answers] };
  },
});

/** Notifies a client that may have been forgotten of the next sequence number. */
export const sendBeginAfter = receiveAction(['single', 'ask'], {
  name: 'sendBeginAfter',
  guard: (h, { seqno }, src) =>
    noMessagePending(h)
    ?? clause('its sender may have been forgotten', mayBeForgotten(h, src))
    ?? clause('it is not the next message from its sender', seqno !== h.forgotten + 1),
  step: (h, { seqno }, dst) => ({
    state: h,
    sends: [{ src: h.constants.me, dst, msg: { type: 'beginAfter', seqno, last: h.forgotten } }],
  }),
});

/** Drops the messages that a peer has acknowledged. */
export const onAck = receiveAction(['ack'], {
  name: 'onAck',
  persists: true,
  guard: (h, { seqno }, src) =>
    clause('the acknowledgement is new', seqno > peerAt(h, src).acked)
    ?? clause('its sender is known, or there is room for a new one', canAdmit(h, src))
    ?? clause(
      'the acknowledged message was sent',
      h.constants.parameters.compatible || seqno <= lastSent(peerAt(h, src)),
    ),
  step: (h, { seqno }, src) => ({
    state: { ...h, peers: withEntry(h.peers, src, acknowledge(peerAt(h, src), seqno)) },
    sends: [],
  }),
});

/** Sends the current sequence numbers to a client that has lost its state. */
export const sendSeqnos = receiveAction(['numbersRequest'], {
  name: 'sendSeqnos',
  guard: (h) => clause('the mode is not compatible', !h.constants.parameters.compatible),
  step: (h, _, dst) => {
    const { accepted, acked } = peerAt(h, dst);
    const msg: Message = { type: 'numbers', accepted, acked };
    return { state: h, sends: [{ src: h.constants.me, dst, msg }] };
  },
});

/** Receives any other packet without effect. */
export const ignore: ReceiveAction = {
  name: 'ignore',
  takes: 'packet',
  readsClock: false,
  guard: (h, input) =>
    clause('accept does not take the message', accept.guard(h, input) !== undefined)
    ?? clause('the message was not accepted before', acceptAgain.guard(h, input) !== undefined)
    ?? clause('its sender is not told where to begin', sendBeginAfter.guard(h, input) !== undefined)
    ?? clause('it acknowledges nothing new', onAck.guard(h, input) !== undefined)
    ?? clause('it is no request for numbers', sendSeqnos.guard(h, input) !== undefined)
    ?? clause('serve does not take the message', serve.guard(h, input) !== undefined),
  step: (h) => unchanged(h),
};

/** The hosts that have not acknowledged everything, in the order of first contact. */
const hostsWithUnacked = ({ constants, peers }: Host): readonly (readonly [EndPoint, Peer])[] =>
  [...peers].filter(([id, { unacked }]) => unacked.length > 0 && isHost(constants, id));

/** The first unacknowledged number of a peer. */
const firstUnacked = ({ unacked }: Peer): number => (unacked[0] as SingleMessage).seqno;

/** The first unacknowledged number of each host that has one. */
export const firstUnackedByHost = (h: Host): Host['noted'] =>
  new Map(hostsWithUnacked(h).map(([id, peer]) => [id, firstUnacked(peer)]));

/**
 * Periodically resends messages to the hosts that have acknowledged nothing since the last check. Uses the absolute
 * difference of the clock readings, so that a clock that was set back does not stall the host.
 */
export const resend: LocalAction<Host, Message> = {
  name: 'resend',
  takes: 'nothing',
  readsClock: true,
  guard: (h, { now }) =>
    clause('a message to a host is unacknowledged', hostsWithUnacked(h).length > 0)
    ?? clause(
      'a resend period has passed',
      Math.abs(now - h.resentAt) >= h.constants.parameters.resendPeriod,
    ),
  step: (h, { now }) => {
    const { me, parameters } = h.constants;
    return {
      state: { ...h, resentAt: now, noted: firstUnackedByHost(h) },
      sends: hostsWithUnacked(h)
        .filter(([id, peer]) => h.noted.get(id) === firstUnacked(peer))
        .flatMap(([id, peer]) => delegationsToResend(me, id, peer, parameters)),
    };
  },
};
