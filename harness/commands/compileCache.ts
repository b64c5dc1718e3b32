/** # Node's cache of compiled modules */
import { enableCompileCache } from 'node:module';
import { cacheFolder } from '../programs/hosting/cache.ts';

/** Node's variables `NODE_COMPILE_CACHE` and `NODE_DISABLE_COMPILE_CACHE` take precedence. */
export function useCompileCache(): void {
  // Node's default is a folder that other accounts can create.
  const folder = cacheFolder('compiled');
  if (folder === undefined) return;
  enableCompileCache(folder);
  // Threads inherit the cache only through the variable.
  process.env['NODE_COMPILE_CACHE'] ??= folder;
}
