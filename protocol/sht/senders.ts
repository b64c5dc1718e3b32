/**
 * # Admitting senders
 *
 * A helper to define actions that receive a message, and the conditions that their guards check: whether the sender is
 * known or can be admitted, and whether it acknowledges its replies.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import { clause, type Verdict } from '../../spec/framework/verdict.ts';
import type { PacketAction } from '../framework/action.ts';
import { isHost } from './configuration.ts';
import { evictClientsIfFull } from './forgetting.ts';
import { type Host, peerAt } from './host.ts';
import type { Message } from './messages.ts';

export type ReceiveAction = PacketAction<Host, Message>;
type MessageOf<Type extends Message['type']> = Extract<Message, { readonly type: Type }>;

/** An action for messages of some types: `msg` is the message, `src` its sender. */
interface Receiver<Type extends Message['type']> {
  readonly name: string;
  readonly persists?: boolean;
  guard(h: Host, msg: MessageOf<Type>, src: EndPoint): Verdict;
  step: (h: Host, msg: MessageOf<Type>, src: EndPoint) => ReturnType<ReceiveAction['step']>;
}

export const receiveAction = <Type extends Message['type']>(
  types: readonly Type[],
  { name, persists = false, guard, step }: Receiver<Type>,
): ReceiveAction => ({
  name,
  takes: 'packet',
  readsClock: false,
  persists,
  guard: (h, { packet: { src, msg } }) =>
    clause(
      'the message is of the type that the action takes',
      (types as readonly string[]).includes(msg.type),
    ) ?? guard(h, msg as MessageOf<Type>, src),
  step: (h, { packet: { src, msg } }) => step(h, msg as MessageOf<Type>, src),
});

export const noMessagePending = ({ received }: Host): Verdict =>
  clause('no other message is waiting', received === undefined);

/** Whether this peer is a host, or a client that is remembered. */
export const isKnown = ({ constants, peers }: Host, src: EndPoint): boolean =>
  peers.has(src) || isHost(constants, src);

/** True if the peer is known, or the host has or can free a slot for it. */
export const canAdmit = (h: Host, src: EndPoint): boolean =>
  isKnown(h, src) || evictClientsIfFull(h).peers.size < h.constants.parameters.maxPeers;

/** Whether this may be a client that was forgotten. */
export const mayBeForgotten = (h: Host, src: EndPoint): boolean =>
  h.forgotten > 0 && !isKnown(h, src);

/** Whether few enough messages to this peer are unacknowledged for the host to accept another request. */
export const isWindowOpen = (h: Host, src: EndPoint): boolean => {
  const { unacked, unackedBytes } = peerAt(h, src);
  const { maxUnacked, maxUnackedBytes } = h.constants.parameters;
  return (
    isHost(h.constants, src) || (unacked.length < maxUnacked && unackedBytes < maxUnackedBytes)
  );
};
