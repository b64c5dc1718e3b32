/**
 * # Batched requests
 *
 * An individual request costs four messages: the request, the reply, and an acknowledgement of each. A client with
 * several requests sends them as one *batch* (message type `ask`). The host accepts, executes and answers them in one
 * step. The `answer` acknowledges the requests, and the next batch acknowledges the answer.
 *
 * **Why no request takes effect twice.** Requests and answers have the same sequence numbers as if they were sent
 * individually, and only the request with the next number is executed. When answers are lost, the client resends all
 * unanswered requests, in order and under the same numbers. The host skips those that it has already accepted, and
 * resends their answers.
 *
 * **How the client matches answers to requests.** Every request of a batch gets one answer, in the same step. So the
 * numbers of requests and answers increase together.
 *
 * Shard commands and status requests are never batched.
 *
 * ## Departures from IronFleet
 *
 * All of this is new, and `compatible` turns it off.
 */

import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import { withEntry } from '../../spec/framework/insertionOrderMap.ts';
import { clause } from '../../spec/framework/verdict.ts';
import { REPORT_MISSING } from '../../spec/sht/parameters.ts';
import { evictClientsIfFull } from './forgetting.ts';
import { type Host, maySendTo, peerAt } from './host.ts';
import { bytesOf, type Message, type Request, type SingleMessage } from './messages.ts';
import { get, redirect, set, setWithoutEcho } from './requests.ts';
import {
  canAdmit,
  isKnown,
  isWindowOpen,
  noMessagePending,
  type ReceiveAction,
  receiveAction,
} from './senders.ts';
import { acknowledge, lastSent, type Peer, packetsToResend } from './singleDelivery.ts';
import { refuse } from './status.ts';

/** The maximum total size of the values in an `answer`. A single value may exceed it. */
const MAX_ANSWER_BYTES = 256 * 1024;

/** Exactly one of these actions handles a request, if a sequence number is left for the answer. */
const REQUEST_ACTIONS = [get, setWithoutEcho, redirect, refuse];

/** Used instead to delete a missing key if the batch has `REPORT_MISSING`: `set` answers with `reply`, not `done`. */
const REPORTING_ACTIONS = [set, redirect, refuse];

/** A dummy input: none of these actions reads the clock or makes a choice. */
const NO_INPUT = { now: 0, choice: undefined };

/** Executes a client's next request as if it had arrived individually. */
function executeRequest(h: Host, src: EndPoint, content: Request, reportsMissing: boolean): Host {
  const { me: dst } = h.constants;
  const before = peerAt(h, src);
  const seqno = before.accepted + 1;
  const msg: SingleMessage = { type: 'single', seqno, dst, content };
  const peers = withEntry(h.peers, src, { ...before, accepted: seqno });
  const withPending: Host = { ...h, peers, received: { src, dst, msg } };
  const isDelete = content.type === 'set' && content.value === undefined;
  const isReported = reportsMissing && isDelete && h.table.get(content.key) === undefined;
  const isEnabled = ({ guard }: typeof get): boolean => guard(withPending, NO_INPUT) === undefined;
  const action = isReported ? REPORTING_ACTIONS.find(isEnabled) : REQUEST_ACTIONS.find(isEnabled);
  return action === undefined ? h : action.step(withPending, NO_INPUT).state;
}

/** Acknowledges all answers up to `arrived`. Ignores a number that was never sent. */
const acknowledgeAnswers = (peer: Peer, arrived: number): Peer =>
  arrived > peer.acked && arrived <= lastSent(peer) ? acknowledge(peer, arrived) : peer;

/** Packs new answers into as few messages as possible. */
function packAnswers(
  src: EndPoint,
  dst: EndPoint,
  answers: readonly SingleMessage[],
): readonly Packet<Message>[] {
  const packetOf = (first: number, end: number): Packet<Message> => {
    const { seqno } = answers[first] as SingleMessage;
    const contents = answers.slice(first, end).map(({ content }) => content);
    return { src, dst, msg: { type: 'answer', seqno, contents } };
  };
  const packets: Packet<Message>[] = [];
  let first = 0;
  let bytes = 0;
  for (const [index, { content }] of answers.entries()) {
    bytes += bytesOf(content);
    if (index > first && bytes > MAX_ANSWER_BYTES) {
      packets.push(packetOf(first, index));
      first = index;
      bytes = bytesOf(content);
    }
  }
  if (answers.length > 0) packets.push(packetOf(first, answers.length));
  return packets;
}

/**
 * Accepts, executes and answers the new requests of a batch, while the client's window is open. If the batch repeats a
 * request, also resends the unacknowledged answers.
 */
export const serve: ReceiveAction = receiveAction(['ask'], {
  name: 'serve',
  persists: true,
  guard: (h, { seqno, requests }, src) =>
    clause('the mode is not compatible', !h.constants.parameters.compatible)
    ?? noMessagePending(h)
    ?? clause('no request before it is missing', seqno <= peerAt(h, src).accepted + 1)
    ?? clause(
      'it has the latest request of its sender, or a later one',
      seqno + requests.length > peerAt(h, src).accepted,
    )
    ?? clause('its sender is known, or there is room for a new one', canAdmit(h, src)),
  step: (h, { seqno, arrived, requests }, src) => {
    const { me, parameters } = h.constants;
    const admitted = isKnown(h, src) ? h : evictClientsIfFull(h);
    const peer = acknowledgeAnswers(peerAt(h, src), arrived);
    let state: Host = { ...admitted, peers: withEntry(admitted.peers, src, peer) };
    for (const request of requests.slice(peer.accepted + 1 - seqno)) {
      if (!isWindowOpen(state, src) || !maySendTo(state, src)) break;
      state = executeRequest(state, src, request, arrived === REPORT_MISSING);
    }
    const resent = seqno <= peer.accepted ? packetsToResend(me, src, peer, parameters) : [];
    const answers = peerAt(state, src).unacked.slice(peer.unacked.length);
    return { state, sends: [...resent, ...packAnswers(me, src, answers)] };
  },
});
