/**
 * # TLS contexts that this project's own programs share
 *
 * Each start of a server or client decrypts the same private keys again. These programs never modify a context. A user's
 * program might, so it gets a new one.
 */
import type { SecureContextOptions } from 'node:tls';
import { builtIn, replace } from '../core/seams.ts';

const MAX_CONTEXTS = 500;

export function shareTlsContexts(): void {
  const contexts = new Map<string, unknown>();
  replace(
    builtIn('node:tls'),
    'createSecureContext',
    ({ program, real }, options?: SecureContextOptions) => {
      if (!program.world.config.instrumentation || !Buffer.isBuffer(options?.pfx))
        return real(options);
      const key = JSON.stringify({ ...options, pfx: options.pfx.toString('base64') });
      if (contexts.size === MAX_CONTEXTS) contexts.clear();
      if (!contexts.has(key)) contexts.set(key, real(options));
      return contexts.get(key);
    },
  );
}
