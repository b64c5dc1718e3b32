/**
 * # Asking for several things at once
 *
 * A request in a message of its own takes four messages: the request, its acknowledgement, the reply, and the
 * acknowledgement of that. A client that has several requests puts them into one `ask`. The host accepts them, carries
 * them out and answers them in one step. The `answer` acknowledges the requests, and the next `ask` the answer.
 *
 * **Why no request takes effect twice.** Requests and answers have the same numbers as if each had a message of its own,
 * and only the request with the next number is carried out. When a client has lost answers, it asks again for
 * everything that is not answered, in order and under the same numbers. The host leaves out what it has accepted, and
 * sends the answers to that again.
 *
 * **Why the client knows what an answer is to.** Every request of an `ask` gets one answer, in the same step. So the
 * numbers of requests and answers rise together.
 *
 * Orders to move keys and requests for a status have messages of their own.
 *
 * ## Departures from IronFleet
 *
 * All of this is new, and `compatible` turns it off.
 */

import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import { withEntry } from '../../spec/framework/insertionOrderMap.ts';
import { clause } from '../../spec/framework/verdict.ts';
import { withRoom } from './forgetting.ts';
import { type Host, mayTell, peerAt } from './host.ts';
import {
  bytesOf,
  type Content,
  type Message,
  type Request,
  type SingleMessage,
} from './messages.ts';
import { get, redirect, setBriefly } from './requests.ts';
import {
  isKnown,
  isListening,
  isWelcome,
  placeIsFree,
  type Receiving,
  receiving,
} from './senders.ts';
import { acknowledge, again, lastSent, type Peer } from './singleDelivery.ts';
import { refuse } from './telling.ts';

/** The most bytes of values in an `answer`, unless a single value has more. */
const MAX_ANSWER_BYTES = 256 * 1024;

/** Exactly one of these actions carries out a request, if a sequence number is left for the answer. */
const CARRYING_OUT = [get, setBriefly, redirect, refuse];

/** None of them reads the clock or leaves a choice. */
const NO_INPUT = { now: 0, choice: undefined };

/** Carries out the next request of a client, as if it had come in a message of its own. */
function carryOut(h: Host, src: EndPoint, content: Request): Host {
  const { me: dst } = h.constants;
  const before = peerAt(h, src);
  const seqno = before.accepted + 1;
  const msg: SingleMessage = { type: 'single', seqno, dst, content };
  const peers = withEntry(h.peers, src, { ...before, accepted: seqno });
  const waiting: Host = { ...h, peers, received: { src, dst, msg } };
  const action = CARRYING_OUT.find(({ guard }) => guard(waiting, NO_INPUT) === undefined);
  return action === undefined ? h : action.step(waiting, NO_INPUT).state;
}

/** The peer after all answers up to a number have arrived there. A number that was never sent is ignored. */
const noteArrived = (peer: Peer, arrived: number): Peer =>
  arrived > peer.acked && arrived <= lastSent(peer) ? acknowledge(peer, arrived) : peer;

/** New answers, in as few messages as they fit into. */
function answersOf(
  src: EndPoint,
  dst: EndPoint,
  answers: readonly SingleMessage[],
): readonly Packet<Message>[] {
  const packets: Packet<Message>[] = [];
  let contents: Content[] = [];
  let bytes = 0;
  for (const { seqno, content } of answers) {
    bytes += bytesOf(content);
    if (contents.length === 0 || bytes > MAX_ANSWER_BYTES) {
      contents = [];
      bytes = bytesOf(content);
      packets.push({ src, dst, msg: { type: 'answer', seqno, contents } });
    }
    contents.push(content);
  }
  return packets;
}

/**
 * Accepts the requests that were not accepted before, as long as few answers are unacknowledged, carries them out and
 * answers them. If a request comes again, the client also gets the answers again that it has not acknowledged.
 */
export const serve: Receiving = receiving(['ask'], {
  name: 'serve',
  persists: true,
  guard: (h, { seqno, requests }, src) =>
    clause('the mode is not compatible', !h.constants.parameters.compatible)
    ?? placeIsFree(h)
    ?? clause('no request before it is missing', seqno <= peerAt(h, src).accepted + 1)
    ?? clause(
      'it has the latest request of its sender, or a later one',
      seqno + requests.length > peerAt(h, src).accepted,
    )
    ?? clause('its sender is known, or there is room for a new one', isWelcome(h, src)),
  step: (h, { seqno, arrived, requests }, src) => {
    const { me, parameters } = h.constants;
    const room = isKnown(h, src) ? h : withRoom(h);
    const peer = noteArrived(peerAt(h, src), arrived);
    let state: Host = { ...room, peers: withEntry(room.peers, src, peer) };
    for (const request of requests.slice(peer.accepted + 1 - seqno)) {
      if (!isListening(state, src) || !mayTell(state, src)) break;
      state = carryOut(state, src, request);
    }
    const repeated = seqno <= peer.accepted ? again(me, src, peer, parameters) : [];
    const answers = peerAt(state, src).unacked.slice(peer.unacked.length);
    return { state, sends: [...repeated, ...answersOf(me, src, answers)] };
  },
});
