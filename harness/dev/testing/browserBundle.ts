import { fileURLToPath } from 'node:url';
import { build, type PluginOption, type Rollup } from 'vite';

/** Bundles a module and its imports into a browser script that puts the exports in the global variable `name`. */
export async function browserBundle(
  entry: URL,
  name: string,
  plugins: PluginOption[] = [],
): Promise<string> {
  const result = await build({
    configFile: false,
    plugins,
    logLevel: 'error',
    build: { write: false, lib: { entry: fileURLToPath(entry), name, formats: ['iife'] } },
  });
  const [{ output }] = result as [Rollup.RollupOutput];
  return output[0].code;
}
