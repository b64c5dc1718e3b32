/** # Entry URLs and options for the threads and the child process that host a world */
import { pathToFileURL } from 'node:url';
import { PNP_FILE, pnpFile } from './pnpApi.ts';

const FLAGS = [
  '--expose-internals',
  '--experimental-vm-modules',
  '--experimental-import-meta-resolve',
  '--no-warnings',
];

/** `env` is empty to drop the user's NODE_OPTIONS, whose agents and loaders would run in every program. */
export const THREAD_OPTIONS = { execArgv: FLAGS, env: {} };

/**
 * Returns the URL that starts `module`, a path relative to this file. Under Yarn's Plug'n'Play it installs Yarn's
 * loader first.
 */
export function entryUrlOf(module: string): URL {
  // Threads need the built JavaScript, even when this module runs from source.
  const builtUrl = import.meta.url.replace(/harness\/programs\/hosting\/\w+\.ts$/, 'dist/$&');
  const url = new URL(module, builtUrl);
  const pnpPath = pnpFile();
  if (pnpPath === undefined) return url;
  const source = `
    import { register } from 'node:module';
    process[Symbol.for('${PNP_FILE}')] = ${JSON.stringify(pnpPath)};
    register('./.pnp.loader.mjs', ${JSON.stringify(pathToFileURL(pnpPath))});
    await import(${JSON.stringify(url)});`;
  return new URL(`data:text/javascript,${encodeURIComponent(source)}`);
}
