/**
 * # The gate for clients
 *
 * Checks the keys of a service's clients, and sees every client message before the message is delivered or relayed.
 */
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { Hello } from '../wire/hello.ts';

/** What depends on IP addresses; see `impl/server/access.ts`. */
export interface Access {
  needsKey(peerAddress: string): boolean;
  /** Throws a UsageError if the server must not listen there. */
  checkListenAddress(address: string): void;
}

/**
 * The `proof` in the hello of a client that wants to send requests, and has no key. A server that requires one rejects it
 * at once. A client that omits the field may stay connected, to read the server's health from its hello.
 */
export const NO_PROOF = '';

/** Why a service with client keys rejects a client without one. */
export const KEY_REQUIRED = 'this service serves only clients with a key';

/** Behind a NAT or proxy, only the server knows the address that `allow=` must include. */
export const notAllowed = (address: string): string =>
  `its address ${address.replace(/^::ffff:(?=\d+\.)/, '')} is outside the networks of allow=`;

export interface Gate {
  /** Returns the reason for rejecting a client with this hello, or `undefined` to accept it. */
  rejectionOf(client: EndPoint, hello: Hello): string | undefined;
  /** True if the client has proved a key that may use the service. */
  hasKey(client: EndPoint): boolean;
  /** Filters an admitted client's messages, and returns the messages to deliver to the host. */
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
