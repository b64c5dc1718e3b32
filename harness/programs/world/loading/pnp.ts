/**
 * # Yarn's Plug'n'Play
 *
 * Yarn patches `fs` to read zip files. The simulator needs that to load packages. Programs get Node's own functions: Yarn's
 * keep open archives for the whole thread, and complete in another order.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { pnpFile } from '../../hosting/pnpApi.ts';
import { builtIn, running } from '../core/seams.ts';

/** The name of a package in Yarn's cache. */
const ARCHIVE = /-[\da-f]{10}(?:-\w+)?\.zip$/;

/** Call after the bindings are replaced: Yarn loads `crypto` and `zlib`, which capture their bindings on load. */
export function setUpPlugAndPlay(): void {
  const file = pnpFile();
  if (file === undefined) return;
  const unpatched = [{ ...fs }, { ...fs.promises }];
  builtIn<{ setup(): void }>(file).setup();
  // For the thread that esbuild starts. Programs have their own environment.
  process.env['NODE_OPTIONS'] = `--require ${JSON.stringify(file)}`;
  // Yarn reports an archive as a file. A simulated disk walks paths by name, and needs a folder.
  const { statSync } = fs;
  Reflect.set(fs, 'statSync', (path: string, options?: fs.StatSyncOptions) =>
    statSync(ARCHIVE.test(path) ? `${path}/node_modules` : path, options),
  );
  for (const [index, owner] of [fs, fs.promises].entries()) {
    for (const [name, original] of Object.entries(unpatched[index] ?? {})) {
      const patched = Reflect.get(owner, name);
      if (typeof original !== 'function' || patched === original) continue;
      const apply = (_: unknown, self: unknown, args: unknown[]): unknown =>
        Reflect.apply(running.program ? original : patched, self, args);
      Reflect.set(owner, name, new Proxy(original, { apply }));
    }
  }
  syncBuiltinESMExports();
}
