/** # Protocol changes from which the hash table's mutations are built */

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
import {
  editsGuard,
  editsState,
  editsStep,
  misreadsState,
} from '../../../simulator/mutation/protocolChanges.ts';
import type { ShtChange } from './builders.ts';

type ContentOf<Type extends Content['type']> = Extract<Content, { readonly type: Type }>;

/** The actions that answer a client, those that move keys away, and all that process a message. */
export const ANSWER_ACTIONS = 'get set redirect sendStatus decline refuse';
export const MOVE_ACTIONS = 'shard delegate';
export const PROCESSING_ACTIONS = `${ANSWER_ACTIONS} shard adopt`;

/** The content of the pending message, if it is of this type. */
export function pendingContent<Type extends Content['type']>(
  { received }: Host,
  type: Type,
): ContentOf<Type> | undefined {
  const content = received?.msg.content;
  return content?.type === type ? (content as ContentOf<Type>) : undefined;
}

export const isHost = ({ constants }: Host, id = ''): boolean => constants.hosts.includes(id);

export const withPeerAt = (h: Host, id: EndPoint, overrides: Partial<Peer>): Host => ({
  ...h,
  peers: withEntry(h.peers, id, { ...peerAt(h, id), ...overrides }),
});

/** Alters the state that the actions keep for the peer that they answer or receive from. */
export const altersPeer = (
  names: string,
  change: (after: Peer, before: Peer, h: Host) => Partial<Peer>,
): ShtChange =>
  editsState(names, (after, h, packet) => {
    const id = packet?.src ?? h.received?.src ?? '';
    return withPeerAt(after, id, change(peerAt(after, id), peerAt(h, id), h));
  });

/** Alters the new message that the actions send, and its copy in the queue of unacknowledged messages. */
export const altersMessage = (
  names: string,
  change: (msg: SingleMessage, before: Host) => SingleMessage,
): ShtChange =>
  editsStep(names, (step, h): Step<Host, Message> => {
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

/** Like {@link altersMessage}, for content of one type. */
export const altersContent = <Type extends Content['type']>(
  names: string,
  type: Type,
  change: (content: ContentOf<Type>, before: Host) => Partial<ContentOf<Type>>,
): ShtChange =>
  altersMessage(names, (msg, h) => {
    const { content } = msg;
    if (content.type !== type) return msg;
    const typed = content as ContentOf<Type>;
    return { ...msg, content: { ...typed, ...change(typed, h) } };
  });

/** Alters unacknowledged messages when they are resent. */
export const resends = (
  names: string,
  change: (msg: SingleMessage, to: Peer) => SingleMessage,
): ShtChange =>
  editsStep(names, ({ state, sends }, h) => ({
    state,
    sends: sends.map((packet) =>
      packet.msg.type === 'single'
        ? { ...packet, msg: change(packet.msg, peerAt(h, packet.dst)) }
        : packet,
    ),
  }));

/** The actions run with altered constants. */
export const usesConstants = (
  names: string,
  change: (constants: Constants) => Partial<Constants>,
): ShtChange =>
  misreadsState(names, ({ constants }) => ({ constants: { ...constants, ...change(constants) } }));

/** The actions run with altered parameters. */
export const usesParameters = (
  names: string,
  change: (parameters: Parameters) => Partial<Parameters>,
): ShtChange =>
  usesConstants(names, ({ parameters }) => ({
    parameters: { ...parameters, ...change(parameters) },
  }));

/** A host without a pending message also accepts messages that satisfy `predicate`. */
export const accepts = (predicate: (h: Host, seqno: number, src: EndPoint) => boolean): ShtChange =>
  editsGuard('accept', (h, packet, isEnabled) => {
    if (isEnabled || h.received !== undefined || packet?.msg.type !== 'single') return isEnabled;
    return predicate(h, packet.msg.seqno, packet.src);
  });

/** Accepts shard commands that should be rejected for this reason. */
export const ignores = (reason: RejectionReason): ShtChange =>
  editsGuard('shard', (h, _, isEnabled) => {
    const order = pendingContent(h, 'shard');
    if (isEnabled || order === undefined || !mayDelegate(h)) return isEnabled;
    return rejectionReason(h, order, h.received?.src ?? '') === reason;
  });

/** Also discards messages that satisfy `predicate`, instead of processing them. */
export const discards = (predicate: (content: Content, h: Host) => boolean): ShtChange =>
  editsGuard('discard', (h, _, isEnabled) => {
    const content = h.received?.msg.content;
    return isEnabled || (content !== undefined && predicate(content, h));
  });

/** The shard command that a delegation executed, at least in part, and its index in the queue. */
export function executedCommand(
  before: Host,
  after: Host,
): { readonly place: number; readonly order: ShardCommand } | undefined {
  const index = before.orders.findIndex((order, index) => after.orders[index] !== order);
  const order = before.orders[index];
  return order && { place: index, order };
}

/** When a range changes its owner, the delegation map is updated for an altered range. */
export const reassigns = (
  names: string,
  change: (range: KeyRange) => Partial<KeyRange>,
): ShtChange =>
  editsStep(names, ({ state, sends }, h) => {
    const [packet] = sends;
    const sent = packet?.msg.type === 'single' ? packet.msg.content : undefined;
    const moved = sent?.type === 'delegate' ? sent : pendingContent(h, 'delegate');
    if (moved === undefined || state.delegationMap === h.delegationMap) return { state, sends };
    const range = { ...moved.range, ...change(moved.range) };
    const owner = packet?.dst ?? h.constants.me;
    return { state: { ...state, delegationMap: assign(h.delegationMap, range, owner) }, sends };
  });
