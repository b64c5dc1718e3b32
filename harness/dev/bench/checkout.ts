/** # A built checkout: this one, or a baseline */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

export const cliOf = (root: string): string => join(root, 'dist/harness/cli.js');

/** `module` is a path in the sources, without its extension. */
export const importFrom = <Exports>(root: string, module: string): Promise<Exports> =>
  import(pathToFileURL(join(root, 'dist', `${module}.js`)).href);
