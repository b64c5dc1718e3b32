/** # A stand-in for `node:tls` that decrypts each private key only once. Programs do that whenever they read a key file. */
import tls from 'node:tls';

export const { TLSSocket } = tls;

const contexts = new Map<string, tls.SecureContext>();

export function createSecureContext(options: { readonly pfx: Buffer }): tls.SecureContext {
  const key = options.pfx.toString('latin1');
  const context = contexts.get(key) ?? tls.createSecureContext(options);
  contexts.set(key, context);
  return context;
}
