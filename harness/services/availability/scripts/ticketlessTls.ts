/**
 * # A stand-in for `node:tls` without session tickets
 *
 * A ticket's length depends on random numbers that cannot be seeded. On a link with a bandwidth, that would change the
 * time of later packets. It also decrypts each private key only once.
 */
import { constants } from 'node:crypto';
import tls from 'node:tls';

export const { connect, createServer, TLSSocket } = tls;

const contexts = new Map<string, tls.SecureContext>();

export function createSecureContext(options: tls.SecureContextOptions): tls.SecureContext {
  const { pfx, secureOptions = 0, ...others } = options;
  const key = JSON.stringify([pfx?.toString('base64'), secureOptions, others]);
  const context =
    contexts.get(key)
    ?? tls.createSecureContext({
      ...options,
      secureOptions: secureOptions | constants.SSL_OP_NO_TICKET,
    });
  contexts.set(key, context);
  return context;
}
