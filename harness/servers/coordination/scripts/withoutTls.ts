/**
 * # Stand-ins for the slow parts of authentication
 *
 * A service with users requires TLS. Here it gets the plain handshake all the same, since no simulated client lies about
 * its end point. Proofs of users' keys are still signed and verified.
 */
import * as transient from '../../../../impl/identity/transientIdentity.ts';
import * as handshake from '../../../../impl/network/connection/handshake.ts';

// The world replaces the exports themselves.
const real = { ...handshake, ...transient };

export const createHandshake: typeof real.createHandshake = (_, ...rest) =>
  real.createHandshake({ useSsl: false }, ...rest);

export const transientIdentity: typeof real.transientIdentity = () =>
  real.transientIdentity({ useSsl: false });
