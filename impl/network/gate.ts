/**
 * # The gate for clients
 *
 * A service may have something between its clients and its host. That sees all that a client sends before the host does,
 * and before it is relayed.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Hello } from './hello.ts';

export interface Gate {
  /** Why a client that greets like this is refused, if it is. */
  objectionTo(client: EndPoint, greeting: Hello): string | undefined;
  /** Gives what the host is to receive for these messages. `isInner` says that the client is in this process. */
  pass(client: EndPoint, messages: readonly Uint8Array[], isInner: boolean): readonly Uint8Array[];
  /** The host will receive this message, which has passed the gate of another server. */
  noteRelayed(message: Uint8Array): void;
  /** The client has no connection any more. */
  noteGone(client: EndPoint): void;
}
