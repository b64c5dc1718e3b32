/** # How the threads and the process around a world are started */
import { pathToFileURL } from 'node:url';
import { PNP_FILE, pnpFile } from './pnpApi.ts';

const FLAGS = [
  '--expose-internals',
  '--experimental-vm-modules',
  '--experimental-import-meta-resolve',
  '--no-warnings',
];

/** Without the user's NODE_OPTIONS, whose agents and loaders would run in every program. */
export const THREAD_OPTIONS = { execArgv: FLAGS, env: {} };

/** The URL that starts a module, given relative to this one. Under Yarn's Plug'n'Play it first installs Yarn's loader. */
export function entryOf(module: string): URL {
  // Threads need JavaScript, also where this module runs from its source.
  const built = import.meta.url.replace(/harness\/programs\/hosting\/\w+\.ts$/, 'dist/$&');
  const url = new URL(module, built);
  const api = pnpFile();
  if (api === undefined) return url;
  const source = `
    import { register } from 'node:module';
    process[Symbol.for('${PNP_FILE}')] = ${JSON.stringify(api)};
    register('./.pnp.loader.mjs', ${JSON.stringify(pathToFileURL(api))});
    await import(${JSON.stringify(url)});`;
  return new URL(`data:text/javascript,${encodeURIComponent(source)}`);
}
