/**
 * # Importing a user's TypeScript
 *
 * tsx supports more syntax than Node's built-in loader, and the paths of tsconfig.json. But it adds half to the
 * harness's start-up time. So a module that imports no other file of the user's is compiled with esbuild alone.
 */
import { readFileSync, realpathSync } from 'node:fs';
import { createRequire, registerHooks } from 'node:module';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';

let isLoaderRegistered = false;

/** Registers the TypeScript loader. Files outside node_modules load as ES modules, regardless of their package.json. */
export async function enableTypeScript(): Promise<void> {
  if (isLoaderRegistered) return;
  isLoaderRegistered = true;
  // Hooks slow down module loading, so the package that every system imports is loaded first.
  await import('../index.ts');
  const { register } = await import('tsx/esm/api');
  register();
  registerHooks({
    resolve(specifier, context, next) {
      const resolved = next(specifier, context);
      return USER_TYPESCRIPT.test(resolved.url) ? { ...resolved, format: 'module' } : resolved;
    },
  });
}

const USER_TYPESCRIPT = /^file:(?!.*\/node_modules\/).*\.ts$/;

/** Imports that Node can load by itself. */
const JAVASCRIPT_IMPORT = /^(?:node:|(?:ironfleet|fast-check)(?:\/|$))/;

/** Code that may load other files at run time. A match in a string costs only time. */
const DYNAMIC_IMPORT = /\bimport\(|\bimport\.meta\.resolve\b|[rR]equire\b/;

/** Compiles one file to JavaScript. Returns `undefined` if it needs tsx, or has an error, which tsx then reports. */
async function translateAlone(file: string): Promise<string | undefined> {
  // An `import` would first scan the package for its exports.
  const { build }: typeof import('esbuild') = createRequire(import.meta.url)('esbuild');
  try {
    const { outputFiles, metafile } = await build({
      entryPoints: [file],
      outfile: `${file}.js`,
      write: false,
      metafile: true,
      logLevel: 'silent',
      // These options are tsx's. Its `keepNames` would cost a handler a slow call for each function that it defines.
      format: 'esm',
      target: `node${process.versions.node}`,
      minifyWhitespace: true,
      sourcemap: 'inline',
      sourcesContent: false,
    });
    for (const { path } of Object.values(metafile.outputs).flatMap(({ imports }) => imports)) {
      if (!JAVASCRIPT_IMPORT.test(path)) return undefined;
      // Throws if the name is only an alias in tsconfig.json.
      createRequire(file).resolve(path);
    }
    return outputFiles.map(({ text }) => text).find((code) => !DYNAMIC_IMPORT.test(code));
  } catch {
    return undefined;
  }
}

/**
 * Like {@link translateAlone}, but threads that this one starts later reuse the result, unless the file has changed.
 * So they need not start the compiler.
 */
export async function translateOnce(path: string): Promise<string | undefined> {
  const file = realpathSync(path);
  const key = `ironfleet has translated ${file}\n${readFileSync(file, 'utf8')}`;
  if (getEnvironmentData(key) === undefined) setEnvironmentData(key, [await translateAlone(file)]);
  return (getEnvironmentData(key) as readonly (string | undefined)[])[0];
}

const MODEL_ENTRY = new URL('../models/defineSystem.js', import.meta.url).href;

/** An import of nothing but the exports of {@link MODEL_ENTRY}, as esbuild writes it. */
const MODEL_IMPORT = /import(\{(?:define(?:System|Messages),?)+\})from"ironfleet\/harness";/;

/** True if the file imports this very copy of the package. */
function importsThisPackage(file: string): boolean {
  try {
    const entry = createRequire(file).resolve('ironfleet/harness');
    return entry === fileURLToPath(new URL('../index.js', import.meta.url));
  } catch {
    return false;
  }
}

/**
 * A model needs none of the modules that check whole programs, which are a quarter of the package's entry point. The
 * new import comes last, so that the source map stays valid.
 */
function importModelEntry(source: string): string | undefined {
  const [statement, names] = MODEL_IMPORT.exec(source) ?? [];
  if (statement === undefined) return undefined;
  const blanked = source.replace(statement, ';'.padEnd(statement.length));
  return `${blanked}\nimport${names}from${JSON.stringify(MODEL_ENTRY)};`;
}

const translatedFiles = new Set<string>();

/** Makes this file importable: compiles it alone if possible, and otherwise calls {@link enableTypeScript}. */
export async function enableTypeScriptFor(path: string): Promise<void> {
  const file = realpathSync(path);
  if (isLoaderRegistered || translatedFiles.has(file)) return;
  const translated = await translateOnce(file);
  if (translated === undefined) return enableTypeScript();
  const model = importsThisPackage(file) ? importModelEntry(translated) : undefined;
  // Hooks and source maps slow down module loading.
  await (model === undefined ? import('../index.ts') : import('../models/defineSystem.ts'));
  translatedFiles.add(file);
  process.setSourceMapsEnabled(true);
  const { href } = pathToFileURL(file);
  const module = { format: 'module', source: model ?? translated, shortCircuit: true };
  registerHooks({ load: (url, context, next) => (url === href ? module : next(url, context)) });
}
