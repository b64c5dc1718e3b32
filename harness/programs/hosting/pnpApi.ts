/** # Access to Yarn's Plug'n'Play API */
import { createRequire } from 'node:module';

interface PnpApi {
  getAllLocators(): readonly object[];
  getPackageInformation(locator: object): { readonly packageLocation: string };
}

const require = createRequire(import.meta.url);

/** Key of the symbol under which `process` stores the path of .pnp.cjs, in a thread that has not loaded that file. */
export const PNP_FILE = 'ironfleet.pnpFile';

/** The path of .pnp.cjs, if this thread runs under Plug'n'Play. */
export const pnpFile = (): string | undefined =>
  process.versions['pnp'] === undefined
    ? Reflect.get(process, Symbol.for(PNP_FILE))
    : require.resolve('pnpapi');

/** Returns the folders in which packages are installed. For a zipped package, this is the cache folder. */
export function pnpFolders(): readonly string[] {
  const file = pnpFile();
  if (file === undefined) return [];
  const api: PnpApi = require(file);
  return api
    .getAllLocators()
    .map((locator) => api.getPackageInformation(locator).packageLocation)
    .map((location) => location.replace(/[\\/](?:[^\\/]+\.zip[\\/].*)?$/, ''));
}
