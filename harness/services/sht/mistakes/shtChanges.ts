/** # Changes of the hash table's protocol, of which its mistakes are made */

import type { Step } from '../../../../protocol/framework/action.ts';
import type { Constants, Parameters } from '../../../../protocol/sht/configuration.ts';
import { assign } from '../../../../protocol/sht/delegationMap.ts';
import { type Host, mayDelegate, peerAt } from '../../../../protocol/sht/host.ts';
import type { KeyRange } from '../../../../protocol/sht/keys.ts';
import {
  bytesOf,
  type Content,
  type Message,
  type RejectionReason,
  type ShardCommand,
  type SingleMessage,
} from '../../../../protocol/sht/messages.ts';
import { rejectionReason } from '../../../../protocol/sht/moving.ts';
import type { Peer } from '../../../../protocol/sht/singleDelivery.ts';
import type { EndPoint } from '../../../../spec/framework/environment.ts';
import { withEntry } from '../../../../spec/framework/insertionOrderMap.ts';
import { allows, asIf, does, leaves } from '../../../simulation/protocolChanges.ts';
import type { ShtChange } from './terms.ts';

type ContentOf<Type extends Content['type']> = Extract<Content, { readonly type: Type }>;

/** The actions that answer a client, those that move keys away, and all that process a message. */
export const ANSWERING = 'get set redirect tellStatus decline refuse';
export const MOVING = 'shard delegate';
export const PROCESSING = `${ANSWERING} shard adopt`;

/** The content of the waiting message, if it is of this type. */
export function waiting<Type extends Content['type']>(
  { received }: Host,
  type: Type,
): ContentOf<Type> | undefined {
  const content = received?.msg.content;
  return content?.type === type ? (content as ContentOf<Type>) : undefined;
}

export const isHost = ({ constants }: Host, id = ''): boolean => constants.hosts.includes(id);

export const withPeerAt = (h: Host, id: EndPoint, parts: Partial<Peer>): Host => ({
  ...h,
  peers: withEntry(h.peers, id, { ...peerAt(h, id), ...parts }),
});

/** The actions remember the peer to which they answer, or whose packet they take, otherwise. */
export const remembers = (
  names: string,
  change: (after: Peer, before: Peer, h: Host) => Partial<Peer>,
): ShtChange =>
  leaves(names, (after, h, packet) => {
    const id = packet?.src ?? h.received?.src ?? '';
    return withPeerAt(after, id, change(peerAt(after, id), peerAt(h, id), h));
  });

/** The actions send another new message, and keep that one until it is acknowledged. */
export const tells = (
  names: string,
  change: (msg: SingleMessage, before: Host) => SingleMessage,
): ShtChange =>
  does(names, (step, h): Step<Host, Message> => {
    const [packet] = step.sends;
    const dst = packet?.dst ?? '';
    const { unacked, unackedBytes } = peerAt(step.state, dst);
    const last = unacked.at(-1);
    if (packet === undefined || last === undefined) return step;
    const msg = change(last, h);
    const bytes = unackedBytes - bytesOf(last.content) + bytesOf(msg.content);
    const peer = { unacked: unacked.with(-1, msg), unackedBytes: bytes };
    return { state: withPeerAt(step.state, dst, peer), sends: [{ ...packet, msg }] };
  });

/** As {@link tells}, where the message has content of one type. */
export const says = <Type extends Content['type']>(
  names: string,
  type: Type,
  change: (content: ContentOf<Type>, before: Host) => Partial<ContentOf<Type>>,
): ShtChange =>
  tells(names, (msg, h) => {
    const { content } = msg;
    if (content.type !== type) return msg;
    const own = content as ContentOf<Type>;
    return { ...msg, content: { ...own, ...change(own, h) } };
  });

/** What is unacknowledged is sent again in another form. */
export const resends = (
  names: string,
  change: (msg: SingleMessage, to: Peer) => SingleMessage,
): ShtChange =>
  does(names, ({ state, sends }, h) => ({
    state,
    sends: sends.map((packet) =>
      packet.msg.type === 'single'
        ? { ...packet, msg: change(packet.msg, peerAt(h, packet.dst)) }
        : packet,
    ),
  }));

/** The actions go by other constants than the host has. */
export const believes = (
  names: string,
  change: (constants: Constants) => Partial<Constants>,
): ShtChange =>
  asIf(names, ({ constants }) => ({ constants: { ...constants, ...change(constants) } }));

/** The actions go by other parameters. */
export const believesIn = (
  names: string,
  change: (parameters: Parameters) => Partial<Parameters>,
): ShtChange =>
  believes(names, ({ parameters }) => ({ parameters: { ...parameters, ...change(parameters) } }));

/** A host that has room accepts a message against the rules where this holds. */
export const accepts = (holds: (h: Host, seqno: number, src: EndPoint) => boolean): ShtChange =>
  allows('accept', (h, packet, rightly) => {
    if (rightly || h.received !== undefined || packet?.msg.type !== 'single') return rightly;
    return holds(h, packet.msg.seqno, packet.src);
  });

/** An order is taken although there is this objection to it. */
export const ignores = (objection: RejectionReason): ShtChange =>
  allows('shard', (h, _, rightly) => {
    const order = waiting(h, 'shard');
    if (rightly || order === undefined || !mayDelegate(h)) return rightly;
    return rejectionReason(h, order, h.received?.src ?? '') === objection;
  });

/** A message is discarded that must be processed. */
export const discards = (holds: (content: Content, h: Host) => boolean): ShtChange =>
  allows('discard', (h, _, rightly) => {
    const content = h.received?.msg.content;
    return rightly || (content !== undefined && holds(content, h));
  });

/** The order that a delegation carried out, at least in part, and its place. */
export function carriedOut(
  before: Host,
  after: Host,
): { readonly place: number; readonly order: ShardCommand } | undefined {
  const place = before.orders.findIndex((order, index) => after.orders[index] !== order);
  const order = before.orders[place];
  return order && { place, order };
}

/** Where a range gets a new owner, the map changes for another range. */
export const reassigns = (
  names: string,
  change: (range: KeyRange) => Partial<KeyRange>,
): ShtChange =>
  does(names, ({ state, sends }, h) => {
    const [packet] = sends;
    const sent = packet?.msg.type === 'single' ? packet.msg.content : undefined;
    const moved = sent?.type === 'delegate' ? sent : waiting(h, 'delegate');
    if (moved === undefined || state.delegationMap === h.delegationMap) return { state, sends };
    const range = { ...moved.range, ...change(moved.range) };
    const owner = packet?.dst ?? h.constants.me;
    return { state: { ...state, delegationMap: assign(h.delegationMap, range, owner) }, sends };
  });
