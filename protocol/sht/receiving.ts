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
import { serve } from './asking.ts';
import { isBeyondBudget } from './budget.ts';
import { isHost } from './configuration.ts';
import { withRoom } from './forgetting.ts';
import { type Host, peerAt } from './host.ts';
import type { Message, SingleMessage } from './messages.ts';
import {
  isKnown,
  isListening,
  isWelcome,
  mayBeForgotten,
  placeIsFree,
  type Receiving,
  receiving,
} from './senders.ts';
import { acknowledge, again, lastSent, type Peer } from './singleDelivery.ts';

/** An acknowledgement. A host that exceeds its budget sends none to other hosts: see `budget.ts`. */
const ack = (h: Host, dst: EndPoint, seqno: number): readonly Packet<Message>[] =>
  isHost(h.constants, dst) && isBeyondBudget(h)
    ? []
    : [{ src: h.constants.me, dst, msg: { type: 'ack', seqno } }];

/**
 * Accepts and acknowledges the next message from its sender. To make room for a new client, others may be forgotten.
 */
export const accept = receiving(['single'], {
  name: 'accept',
  persists: true,
  guard: (h, { seqno }, src) =>
    placeIsFree(h)
    ?? clause('it is the next message from its sender', seqno === peerAt(h, src).accepted + 1)
    ?? clause('its sender is known, or there is room for a new one', isWelcome(h, src))
    ?? clause('few replies to its sender are unacknowledged', isListening(h, src)),
  step: (h, msg, src) => {
    const peer = { ...peerAt(h, src), accepted: msg.seqno };
    const room = isKnown(h, src) ? h : withRoom(h);
    return {
      state: {
        ...room,
        peers: withEntry(room.peers, src, peer),
        received: { src, dst: h.constants.me, msg },
      },
      sends: ack(h, src, msg.seqno),
    };
  },
});

/**
 * Acknowledges a message again that was accepted before. A client that repeats its last message waits for a reply, so
 * it gets the messages again that it has not acknowledged.
 */
export const acceptAgain = receiving(['single'], {
  name: 'acceptAgain',
  guard: (h, { seqno }, src) =>
    placeIsFree(h)
    ?? clause('its sender cannot have been forgotten', !mayBeForgotten(h, src))
    ?? clause('the message was accepted before', seqno <= peerAt(h, src).accepted),
  step: (h, { seqno }, src) => {
    const { me, parameters } = h.constants;
    const peer = peerAt(h, src);
    const isWaiting = seqno === peer.accepted && !isHost(h.constants, src);
    const answers = isWaiting ? again(me, src, peer, parameters) : [];
    return { state: h, sends: [...ack(h, src, seqno), ...answers] };
  },
});

/** Tells a client that may have been forgotten which number comes next. */
export const tellBeginning = receiving(['single', 'ask'], {
  name: 'tellBeginning',
  guard: (h, { seqno }, src) =>
    placeIsFree(h)
    ?? clause('its sender may have been forgotten', mayBeForgotten(h, src))
    ?? clause('it is not the next message from its sender', seqno !== h.forgotten + 1),
  step: (h, { seqno }, dst) => ({
    state: h,
    sends: [{ src: h.constants.me, dst, msg: { type: 'beginAfter', seqno, last: h.forgotten } }],
  }),
});

/** Drops the messages that a peer has acknowledged. */
export const hearAck = receiving(['ack'], {
  name: 'hearAck',
  persists: true,
  guard: (h, { seqno }, src) =>
    clause('the acknowledgement is new', seqno > peerAt(h, src).acked)
    ?? clause('its sender is known, or there is room for a new one', isWelcome(h, src))
    ?? clause(
      'the acknowledged message was sent',
      h.constants.parameters.compatible || seqno <= lastSent(peerAt(h, src)),
    ),
  step: (h, { seqno }, src) => ({
    state: { ...h, peers: withEntry(h.peers, src, acknowledge(peerAt(h, src), seqno)) },
    sends: [],
  }),
});

/** Tells a client that has lost its state which sequence numbers come next. */
export const tellNumbers = receiving(['numbersRequest'], {
  name: 'tellNumbers',
  guard: (h) => clause('the mode is not compatible', !h.constants.parameters.compatible),
  step: (h, _, dst) => {
    const { accepted, acked } = peerAt(h, dst);
    const msg: Message = { type: 'numbers', accepted, acked };
    return { state: h, sends: [{ src: h.constants.me, dst, msg }] };
  },
});

/** Receives any other packet without effect. */
export const ignore: Receiving = {
  name: 'ignore',
  takes: 'packet',
  readsClock: false,
  guard: (h, input) =>
    clause('accept does not take the message', accept.guard(h, input) !== undefined)
    ?? clause('the message was not accepted before', acceptAgain.guard(h, input) !== undefined)
    ?? clause('its sender is not told where to begin', tellBeginning.guard(h, input) !== undefined)
    ?? clause('it acknowledges nothing new', hearAck.guard(h, input) !== undefined)
    ?? clause('it is no request for numbers', tellNumbers.guard(h, input) !== undefined)
    ?? clause('serve does not take the message', serve.guard(h, input) !== undefined),
  step: (h) => unchanged(h),
};

/** The hosts that have not acknowledged everything, in the order of first contact. */
const waitingHosts = ({ constants, peers }: Host): readonly (readonly [EndPoint, Peer])[] =>
  [...peers].filter(([id, { unacked }]) => unacked.length > 0 && isHost(constants, id));

/** The first unacknowledged number of a peer. */
const firstUnacked = ({ unacked }: Peer): number => (unacked[0] as SingleMessage).seqno;

/** The first unacknowledged number of each host that has one. */
export const noteUnacked = (h: Host): Host['noted'] =>
  new Map(waitingHosts(h).map(([id, peer]) => [id, firstUnacked(peer)]));

/**
 * Periodically repeats messages to the hosts that have acknowledged nothing since the last time. The absolute
 * difference of the clock readings counts, so a clock that was set back does not stop this.
 */
export const resend: LocalAction<Host, Message> = {
  name: 'resend',
  takes: 'nothing',
  readsClock: true,
  guard: (h, { now }) =>
    clause('a message to a host is unacknowledged', waitingHosts(h).length > 0)
    ?? clause(
      'a resend period has passed',
      Math.abs(now - h.resentAt) >= h.constants.parameters.resendPeriod,
    ),
  step: (h, { now }) => {
    const { me, parameters } = h.constants;
    return {
      state: { ...h, resentAt: now, noted: noteUnacked(h) },
      sends: waitingHosts(h)
        .filter(([id, peer]) => h.noted.get(id) === firstUnacked(peer))
        .flatMap(([id, peer]) => again(me, id, peer, parameters)),
    };
  },
};
