/** # A stand-in for `node:tls` that decrypts each private key only once. Programs do that whenever they read a key file. */
import tls from 'node:tls';

export const { connect, createServer, TLSSocket } = tls;

const contexts = new Map<string, tls.SecureContext>();

export function createSecureContext(options: tls.SecureContextOptions): tls.SecureContext {
  const key = JSON.stringify({ ...options, pfx: options.pfx?.toString('base64') });
  const context = contexts.get(key) ?? tls.createSecureContext(options);
  contexts.set(key, context);
  return context;
}
