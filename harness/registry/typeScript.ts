/**
 * # Importing a user's TypeScript
 *
 * tsx supports more syntax than Node's built-in loader, and behaves the same on all Node versions. But it adds half to
 * the harness's start-up time. So a module that imports no other file of the user's is compiled with esbuild alone.
 */
import { realpathSync } from 'node:fs';
import * as nodeModule from 'node:module';
import { pathToFileURL } from 'node:url';

type Resolve = (specifier: string, context: unknown) => { readonly url: string };

/** The replacement for `register` in newer versions of Node. */
interface SyncHooksApi {
  registerHooks?(hooks: {
    resolve?(specifier: string, context: unknown, next: Resolve): ReturnType<Resolve>;
    load?: ReturnType<typeof loadHookFor>;
  }): void;
}

const { registerHooks } = nodeModule as SyncHooksApi;

let isLoaderRegistered = false;

/** Registers the TypeScript loader. Files outside node_modules load as ES modules, regardless of their package.json. */
export async function enableTypeScript(): Promise<void> {
  if (isLoaderRegistered) return;
  isLoaderRegistered = true;
  // Hooks slow down module loading, so the package that every system imports is loaded first.
  await import('../index.ts');
  const { register } = await import('tsx/esm/api');
  register();
  if (registerHooks !== undefined) {
    registerHooks({
      resolve(specifier, context, next) {
        const resolved = next(specifier, context);
        return USER_TYPESCRIPT.test(resolved.url) ? { ...resolved, format: 'module' } : resolved;
      },
    });
    return;
  }
  registerAsyncHook(ASYNC_HOOK);
}

const USER_TYPESCRIPT = /^file:(?!.*\/node_modules\/).*\.ts$/;

/** The resolve hook for older versions of Node, which run hooks in a separate thread. */
const ASYNC_HOOK = `export async function resolve(specifier, context, next) {
  const found = await next(specifier, context);
  return ${USER_TYPESCRIPT}.test(found.url) ? { ...found, format: 'module' } : found;
}`;

const registerAsyncHook = (code: string): void =>
  nodeModule.register(`data:text/javascript,${encodeURIComponent(code)}`);

/** Makes a load hook that serves `source`. Older Node gets this function as text, so it must capture no variable. */
const loadHookFor =
  (moduleUrl: string, source: string) =>
  (url: string, context: unknown, next: (url: string, context: unknown) => unknown) =>
    url === moduleUrl ? { format: 'module', source, shortCircuit: true } : next(url, context);

/** Imports that Node can load by itself. */
const JAVASCRIPT_IMPORT = /^(?:node:|(?:ironfleet|fast-check)(?:\/|$))/;

/** Code that may load other files at run time. A match in a string costs only time. */
const DYNAMIC_IMPORT = /\bimport\(|\bimport\.meta\.resolve\b|[rR]equire\b/;

/** Compiles one file to JavaScript. Returns `undefined` if it needs tsx, or has an error, which tsx then reports. */
async function translateAlone(file: string): Promise<string | undefined> {
  // An `import` would first scan the package for its exports.
  const { build }: typeof import('esbuild') = nodeModule.createRequire(import.meta.url)('esbuild');
  try {
    const { outputFiles, metafile } = await build({
      entryPoints: [file],
      outfile: `${file}.js`,
      write: false,
      metafile: true,
      logLevel: 'silent',
      // These options are the same as tsx's.
      format: 'esm',
      target: `node${process.versions.node}`,
      keepNames: true,
      minifyWhitespace: true,
      sourcemap: 'inline',
      sourcesContent: false,
    });
    for (const { path } of Object.values(metafile.outputs).flatMap(({ imports }) => imports)) {
      if (!JAVASCRIPT_IMPORT.test(path)) return undefined;
      // Throws if the name is only an alias in tsconfig.json.
      nodeModule.createRequire(file).resolve(path);
    }
    return outputFiles.map(({ text }) => text).find((code) => !DYNAMIC_IMPORT.test(code));
  } catch {
    return undefined;
  }
}

const translatedFiles = new Set<string>();

/** Makes this file importable: compiles it alone if possible, and otherwise calls {@link enableTypeScript}. */
export async function enableTypeScriptFor(path: string): Promise<void> {
  const file = realpathSync(path);
  if (isLoaderRegistered || translatedFiles.has(file)) return;
  const [source] = await Promise.all([translateAlone(file), import('../index.ts')]);
  if (source === undefined) return enableTypeScript();
  translatedFiles.add(file);
  process.setSourceMapsEnabled(true);
  const args = [pathToFileURL(file).href, source] as const;
  if (registerHooks !== undefined) registerHooks({ load: loadHookFor(...args) });
  else registerAsyncHook(`export const load = (${loadHookFor})(...${JSON.stringify(args)});`);
}
