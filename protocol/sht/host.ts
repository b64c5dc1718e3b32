/**
 * # The host
 *
 * Each host has a table with the keys that it owns, a delegation map that names the owner of every key, and
 * single-delivery state for each peer. An accepted message is *pending* until it is processed. Meanwhile the host
 * accepts no other.
 *
 * ## Departures from IronFleet
 *
 * Follows `Protocol/SHT/Host.i.dfy`. New are `orders`, because a range moves in chunks (see `moving.ts`), `forgotten`
 * (see `forgetting.ts`), and `noted`.
 */

import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import { withEntry } from '../../spec/framework/insertionOrderMap.ts';
import { OrderedMap } from '../../spec/framework/orderedMap.ts';
import { clause, type Verdict } from '../../spec/framework/verdict.ts';
import type { LocalAction, Step } from '../framework/action.ts';
import { type Constants, isHost } from './configuration.ts';
import { type DelegationMap, ownerOf, singleOwnerMap } from './delegationMap.ts';
import type { Key, Value } from './keys.ts';
import type { Content, Message, ShardCommand, SingleMessage } from './messages.ts';
import { maySend, nextMessage, type Peer, type PeerStates, peerOf } from './singleDelivery.ts';

export interface Host {
  readonly constants: Constants;
  readonly delegationMap: DelegationMap;
  /** The keys that this host owns, with their values. */
  readonly table: OrderedMap<Value>;
  readonly peers: PeerStates;
  /**
   * No client that was forgotten has used a higher sequence number than this; 0 if none was
   * forgotten.
   */
  readonly forgotten: number;
  /** The pending message: accepted, but not yet processed. */
  readonly received: Packet<SingleMessage> | undefined;
  /** The unfinished shard commands, oldest first: the ranges that are being moved to other hosts. */
  readonly orders: readonly ShardCommand[];
  /** One more than the number of delegations that this host has sent or adopted. */
  readonly numDelegations: number;
  /** When the host last checked for messages to resend, by its clock. */
  readonly resentAt: number;
  /** For each other host, the first unacknowledged sequence number at that check. */
  readonly noted: ReadonlyMap<EndPoint, number>;
}

/** Initially the first host owns all keys, and none has a value. */
export const initHost = (constants: Constants): Host => ({
  constants,
  delegationMap: singleOwnerMap(constants.hosts[0] as EndPoint),
  table: OrderedMap.empty(),
  peers: new Map(),
  forgotten: 0,
  received: undefined,
  orders: [],
  numDelegations: 1,
  resentAt: 0,
  noted: new Map(),
});

export const ownsKey = ({ constants: { me }, delegationMap }: Host, key: Key): boolean =>
  ownerOf(delegationMap, key) === me;

/** The delivery state of a peer. For an unknown client, sequence numbers start after `forgotten`. */
export const peerAt = ({ constants, peers, forgotten }: Host, id: EndPoint): Peer =>
  peerOf(peers, id, isHost(constants, id) ? 0 : forgotten);

/** Whether a sequence number is left for a message to `dst`. */
export const maySendTo = (h: Host, dst: EndPoint): boolean =>
  maySend(peerAt(h, dst), h.constants.parameters);

/** Whether the host may still send or adopt a delegation. */
export const mayDelegate = ({ constants: { parameters }, numDelegations }: Host): boolean =>
  numDelegations < parameters.maxDelegations - 2;

/** The step that sends a message. A sequence number must be left for it. */
export function sendTo(h: Host, dst: EndPoint, content: Content): Step<Host, Message> {
  const { peer, msg } = nextMessage(peerAt(h, dst), dst, content);
  return {
    state: { ...h, peers: withEntry(h.peers, dst, peer) },
    sends: [{ src: h.constants.me, dst, msg }],
  };
}

export const clearPending = (h: Host): Host => ({ ...h, received: undefined });

type ContentOf<Type extends Content['type']> = Extract<Content, { readonly type: Type }>;

/** An action that processes pending messages of some types: `content` is the message's content, `src` its sender. */
interface Processor<Type extends Content['type']> {
  readonly name: string;
  readonly types: readonly Type[];
  guard(h: Host, content: ContentOf<Type>, src: EndPoint): Verdict;
  /** The message is already removed from `h`. */
  step(h: Host, content: ContentOf<Type>, src: EndPoint): Step<Host, Message>;
}

/** Defines an action that processes the pending message. */
export const onPending = <Type extends Content['type']>({
  name,
  types,
  guard,
  step,
}: Processor<Type>): LocalAction<Host, Message> => ({
  name,
  takes: 'nothing',
  readsClock: false,
  persists: true,
  guard: (h) => {
    const { received } = h;
    if (received === undefined) return clause('a message is waiting', false);
    const { src, msg } = received;
    const { content } = msg;
    return (
      clause(
        'it is of a type that the action processes',
        (types as readonly string[]).includes(content.type),
      ) ?? guard(h, content as ContentOf<Type>, src)
    );
  },
  step: (h) => {
    const { src, msg } = h.received as Packet<SingleMessage>;
    return step(clearPending(h), msg.content as ContentOf<Type>, src);
  },
});
