/**
 * # Address rotation
 *
 * The known service files may list several addresses for one server; see ../addresses/serverAddresses.ts. They are dialled in turn
 * until one presents the server's key. That address is tried first the next time.
 */
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { ServerIdentity } from '../../identity/identity.ts';
import type { KnownService } from '../addresses/knownService.ts';
import { UNKNOWN_ADDRESS } from '../addresses/serverAddresses.ts';
import type { Attempt, Handshake } from './handshake.ts';
import type { HandshakeListener } from './pendingConnection.ts';

/** Wraps a handshake so that each attempt dials the server's next address. */
export function withAddressRotation(handshake: Handshake, known: KnownService): Handshake {
  /** Attempts per server since it was last reached. */
  const attempts = new Map<EndPoint, number>();
  /** The latest error at an address from a service file. An error at a guessed address would mislead the operator. */
  const errors = new Map<EndPoint, string>();
  return {
    accept: (socket, listener) => handshake.accept(socket, listener),
    dial(server, listener) {
      const { endPoint } = server;
      const attempt = attempts.get(endPoint) ?? 0;
      // Guesses are the addresses of removed servers. They may lead to a server with another key, so they are dialled
      // only if the listener handles that.
      const guesses = listener.hearsStrangers ? known.vacatedAddressesFor(server) : [];
      const listed = known.addressesOf(server);
      const addresses = [...listed, ...guesses];
      if (addresses.length === 0) return failSoon(server, listener);
      const candidate = { ...server, ...addresses[attempt % addresses.length] };
      const isGuess = attempt % addresses.length >= listed.length;
      attempts.set(endPoint, attempt + 1);
      return handshake.dial(candidate, {
        hearsStrangers: listener.hearsStrangers === true,
        get survivesBrokenHandshakes() {
          return listener.survivesBrokenHandshakes === true;
        },
        opened(connection) {
          if (connection.peer === endPoint) {
            attempts.delete(endPoint);
            known.recordAddress(candidate);
          }
          listener.opened(connection);
        },
        failed(failure) {
          if (!isGuess) errors.set(endPoint, failure.detail);
          listener.failed({ ...failure, detail: errors.get(endPoint) ?? UNKNOWN_ADDRESS });
        },
      });
    },
  };
}

function failSoon({ friendlyName }: ServerIdentity, listener: HandshakeListener): Attempt {
  const failure = {
    reason: 'unreachable',
    detail: UNKNOWN_ADDRESS,
    address: friendlyName,
  } as const;
  void Promise.resolve().then(() => listener.failed(failure));
  return { isConnected: false, fail() {} };
}
