/**
 * # The gate for clients
 *
 * An optional filter between a service's clients and its host. It sees every client message before the message is
 * delivered or relayed.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Hello } from './hello.ts';

export interface Gate {
  /** Returns the reason for rejecting a client with this hello, or `undefined` to accept it. */
  objectionTo(client: EndPoint, hello: Hello): string | undefined;
  /** Filters a client's messages, and returns the messages to deliver to the host. */
  pass(
    client: EndPoint,
    messages: readonly Uint8Array[],
    isInProcess: boolean,
  ): readonly Uint8Array[];
  /** Called for a relayed message, which has passed another server's gate, before the host receives it. */
  noteRelayed(message: Uint8Array): void;
  /** Called when the client's last connection has closed. */
  noteGone(client: EndPoint): void;
}
