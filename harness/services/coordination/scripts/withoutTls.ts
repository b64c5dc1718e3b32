/**
 * # Stand-ins for the slow parts of authentication
 *
 * A service with users requires TLS. Here it gets the plain handshake all the same, since no simulated client lies about
 * its end point. Proofs of users' keys are still signed and verified.
 */
import type { KeyObject } from 'node:crypto';
import * as signing from '../../../../impl/identity/signService.ts';
import * as transient from '../../../../impl/identity/transientIdentity.ts';
import * as handshake from '../../../../impl/network/handshake.ts';

export const createHandshake: typeof handshake.createHandshake = (_, ...rest) =>
  handshake.createHandshake({ useSsl: false }, ...rest);

export const transientIdentity: typeof transient.transientIdentity = () =>
  transient.transientIdentity({ useSsl: false });

const privateKeys = new Map<string, KeyObject>();

/** Decrypts each key only once. */
export const privateKeyOf: typeof signing.privateKeyOf = (credentials) => {
  const key = privateKeys.get(credentials.endPoint) ?? signing.privateKeyOf(credentials);
  privateKeys.set(credentials.endPoint, key);
  return key;
};
