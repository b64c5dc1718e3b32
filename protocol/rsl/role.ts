/**
 * # Actions of a role
 *
 * A replica plays every role of Paxos. An action of a role sees only a part of the replica, which its type names, and
 * leaves the rest as it is. So each role can be read alone.
 */
import type {
  LocalAction,
  LocalInput,
  PacketAction,
  PacketInput,
  Step,
} from '../framework/action.ts';
import type { Message } from './messages.ts';

/** An action without a packet. `Context` is the part of a replica that it uses. */
export interface RoleAction<Context, Choice = unknown>
  extends Omit<LocalAction<Context, Message, Choice>, 'step'> {
  step<Replica extends Context>(r: Replica, input: LocalInput<Choice>): Step<Replica, Message>;
}

/** An action that receives a packet. `Context` is the part of a replica that it uses. */
export interface RoleReceiver<Context> extends Omit<PacketAction<Context, Message>, 'step'> {
  step<Replica extends Context>(r: Replica, input: PacketInput<Message>): Step<Replica, Message>;
}
