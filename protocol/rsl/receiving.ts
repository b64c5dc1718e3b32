/**
 * # Actions that receive a message
 *
 * Each action that receives a packet handles one message type. Client requests may come from any sender. All other
 * messages must come from replicas, or from members if these may change.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import { clause, type Verdict } from '../../spec/framework/verdict.ts';
import type { Step } from '../framework/action.ts';
import { acceptsFrom, type MembershipContext } from './membership.ts';
import type { Message } from './messages.ts';
import type { RoleReceiver } from './role.ts';

type MessageOf<Type extends Message['type']> = Extract<Message, { readonly type: Type }>;

/** An action for messages of one type: `msg` is the message, `src` its sender. */
interface Receiver<Type extends Message['type'], Context> {
  readonly name: string;
  /** Whether the action reads the clock; by default it does not, and `now` has no meaning. */
  readonly readsClock?: boolean;
  /** Whether the action changes durable state. */
  readonly persists?: boolean;
  /** Decides which senders are allowed. Defaults to the members. */
  readonly isTaken?: (r: MembershipContext, src: EndPoint) => boolean;
  guard(r: Context, msg: MessageOf<Type>, src: EndPoint): Verdict;
  step<Replica extends Context>(
    r: Replica,
    msg: MessageOf<Type>,
    src: EndPoint,
    now: number,
  ): Step<Replica, Message>;
}

/** Defines an action that receives one message type from any sender. */
export const fromAnyone = <Type extends Message['type'], Context>(
  type: Type,
  { name, readsClock = false, persists = false, guard, step }: Receiver<Type, Context>,
): RoleReceiver<Context> => ({
  name,
  takes: 'packet',
  readsClock,
  persists,
  guard: (r, { packet: { src, msg } }) =>
    clause('the message is of the type that the action takes', msg.type === type)
    ?? guard(r, msg as MessageOf<Type>, src),
  step: (r, { packet: { src, msg }, now }) => step(r, msg as MessageOf<Type>, src, now),
});

/** Defines an action that receives one message type from replicas, including this one. */
export const fromReplica = <Type extends Message['type'], Context extends MembershipContext>(
  type: Type,
  receiver: Receiver<Type, Context>,
): RoleReceiver<Context> =>
  fromAnyone(type, {
    ...receiver,
    guard: (r, msg, src) =>
      clause('the sender is a replica', (receiver.isTaken ?? acceptsFrom)(r, src))
      ?? receiver.guard(r, msg, src),
  });
