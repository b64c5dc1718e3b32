/**
 * # What hosts know and what packets say
 *
 * Why hosts behave as if their channels were reliable, and as if they shared one table. Between hosts, the sequence
 * numbers of `protocol/sht/singleDelivery.ts` are the counters of the channels. Towards a client, they are at least those of its
 * rows in the log, even after the client was forgotten.
 *
 * A *delegation* is a message that moves keys to another host, and a key's *carrier* is its latest delegation. The
 * first argument of `everyKey` only lists the keys that tests try; the prover covers all keys.
 *
 * Numbers such as S4 refer to the invariants of `../invariants.ts` that a condition corresponds to.
 */
import type { Host } from '../../../protocol/sht/host.ts';
import type { Content, Message, SingleMessage } from '../../../protocol/sht/messages.ts';
import type { Peer } from '../../../protocol/sht/singleDelivery.ts';
import type { EndPoint, Packet } from '../../../spec/framework/environment.ts';
import { Log } from '../../../spec/framework/log.ts';
import { replyWasExecuted } from '../../../spec/sht/service.ts';
import { has, ifDefined, ifType, implies } from '../../framework/proof/facts.ts';
import type { Conditions } from '../../framework/proof/layeredProof.ts';
import {
  boundsOfMap,
  contains,
  hasNoGaps,
  isEmpty,
  keysOf,
  lastSent,
  ownerAt,
  peerOf,
  sharesNoKey,
  singlesIn,
} from '../definitions.ts';
import { replyIn, requestsIn } from '../statement.ts';
import { everyHost, everyKey, isKey, ofType } from '../vocabulary.ts';
import { type Carrier, carrierOf, isSameCarrier } from './carriers.ts';
import { isWellFormed } from './delegationMap.ts';
import { boundsOf, channelOf, type History, isAdopted, isHost, owns } from './history.ts';

/** The highest number of the messages from `src` that a host has processed. */
export const lastProcessed = (host: Host, src: EndPoint): number =>
  peerOf(host, src).accepted - (host.received?.src === src ? 1 : 0);

/** A delegation was sent. Until it is adopted, it is the carrier of exactly its range, and has those values (S6). */
function isDelegation(h: History, carrier: Carrier, content: Content): boolean {
  const delegation = ofType(content, 'delegate');
  if (delegation === undefined) return false;
  const { range, table } = delegation;
  return (
    carrier.seqno <= channelOf(h, carrier.src, carrier.dst).sent
    && range.low <= range.high
    && everyKey(
      () => [range.low, range.high, ...keysOf(table), ...boundsOf(h)],
      (key) =>
        implies(
          !isAdopted(h, carrier),
          () =>
            isSameCarrier(carrierOf(h.carriers, key), carrier) === contains(range, key)
            && table.get(key) === (contains(range, key) ? h.table.get(key) : undefined),
        ),
    )
  );
}

/** If a message is a reply, the log has it. */
export function isLogged(
  h: History,
  src: EndPoint,
  dst: EndPoint,
  { seqno, content }: SingleMessage,
): boolean {
  const reply = replyIn(content);
  if (reply === undefined) return true;
  const state = { servers: new Set([src]), map: h.table, executed: Log.from(h.executions) };
  return replyWasExecuted({ src, dst, msg: { ...reply, seqno } }, state) === undefined;
}

/** A message is *true* if it agrees with the history: to a host it is a delegation (S21), and a reply is in the log. */
const isTrue = (h: History, src: EndPoint, dst: EndPoint, msg: SingleMessage): boolean =>
  isHost(h, dst)
    ? isDelegation(h, { src, dst, seqno: msg.seqno }, msg.content)
    : isLogged(h, src, dst, msg);

const everyPeer = ({ peers }: Host, holds: (peer: Peer, id: EndPoint) => boolean): boolean =>
  [...peers].every(([id, peer]) => holds(peer, id));

export const packetInvariants: Conditions<[h: History, packet: Packet<Message>]> = {
  'a delegation carries its keys, and a reply is in the log': (h, { src, dst, msg }) =>
    ifType(msg, 'single', (msg) => isTrue(h, src, dst, msg)),

  'the replies to a batch are in the log': (h, packet) =>
    implies(packet.msg.type === 'answer', () =>
      singlesIn(packet).every((msg) => isLogged(h, packet.src, packet.dst, msg)),
    ),

  'a host acknowledges only delegations that it has accepted (S19)': (h, { src, dst, msg }) =>
    ifType(msg, 'ack', (msg) =>
      implies(isHost(h, dst), () => msg.seqno <= channelOf(h, dst, src).accepted),
    ),

  'only clients send batches (S21)': (_, { msg }) => msg.type !== 'ask',
};

export const hostInvariants: Conditions<[h: History, host: Host]> = {
  'the delegation map is well formed (S1)': (_, host) => isWellFormed(host.delegationMap),

  'a host claims exactly the keys that it owns': (h, { constants: { me }, delegationMap }) =>
    everyKey(
      () => [...boundsOfMap(delegationMap), ...boundsOf(h)],
      (key) => (ownerAt(delegationMap, key) === me) === owns(h, me, key),
    ),

  'a host has the values of its keys, and no others (S5)': (h, { constants: { me }, table }) =>
    everyKey(
      () => [...keysOf(table), ...boundsOf(h)],
      (key) => table.get(key) === (owns(h, me, key) ? h.table.get(key) : undefined),
    ),

  'a host counts the delegations that it has sent (S12, S19)': (h, host) =>
    everyHost(h, (dst) => {
      const peer = peerOf(host, dst);
      const { sent, accepted } = channelOf(h, host.constants.me, dst);
      return lastSent(peer) === sent && peer.acked <= accepted;
    }),

  'a host counts the delegations that it has accepted and adopted': (h, host) =>
    everyHost(h, (src) => {
      const { accepted, adopted } = channelOf(h, src, host.constants.me);
      return peerOf(host, src).accepted === accepted && lastProcessed(host, src) === adopted;
    }),

  'the numbers of unacknowledged messages have no gaps (S9)': (_, host) =>
    everyPeer(host, hasNoGaps),

  'the unacknowledged messages are true (S10)': (h, host) =>
    everyPeer(host, ({ unacked }, dst) =>
      unacked.every((msg) => isTrue(h, host.constants.me, dst, msg)),
    ),

  'the pending message is the last one accepted from its sender (S7)': (_, host) =>
    ifDefined(
      host.received,
      (received) =>
        received.dst === host.constants.me
        && received.msg.seqno === host.peers.get(received.src)?.accepted,
    ),

  'a pending message from a host is a delegation (S21)': (h, { constants, received }) =>
    ifDefined(received, (received) =>
      implies(isHost(h, received.src), () => isTrue(h, received.src, constants.me, received.msg)),
    ),

  'a pending request was received (S7)': (h, { received }) =>
    ifDefined(received, (received) =>
      requestsIn(received).every((each) => isKey(each.msg.request.key) && has(h.received, each)),
    ),

  'an order moves own keys to another host (S18)': (h, { constants: { me }, orders }) =>
    orders.every(
      ({ range, recipient }) =>
        isHost(h, recipient)
        && recipient !== me
        && !isEmpty(range)
        && everyKey(
          () => [range.low, ...boundsOf(h)],
          (key) => implies(contains(range, key), () => owns(h, me, key)),
        ),
    ),

  'orders share no key, and a compatible host has none (S18)': (_, { constants, orders }) =>
    orders.every(({ range }, index) => sharesNoKey(orders, range, index))
    && implies(constants.parameters.compatible, orders.length === 0),

  'a host never reuses the sequence numbers of an executed request (S17)': (h, host) =>
    h.executions.every(({ client, server, seqno, replySeqno }) =>
      implies(
        server === host.constants.me,
        () => seqno <= lastProcessed(host, client) && replySeqno <= lastSent(peerOf(host, client)),
      ),
    ),
};
