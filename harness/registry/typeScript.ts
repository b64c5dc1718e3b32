/**
 * # Importing a user's TypeScript
 *
 * tsx supports more syntax than Node's built-in loader, and the paths of tsconfig.json. But it adds half to the
 * harness's start-up time. So modules whose imports Node can resolve are compiled with esbuild alone.
 */
import { readFileSync, realpathSync } from 'node:fs';
import { createRequire, registerHooks } from 'node:module';
import { dirname, resolve } from 'node:path';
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

/** Imports of the user's other files that Node can resolve. */
const TYPESCRIPT_IMPORT = /^\.\.?\/[^?#%]*\.m?ts$/;

/** Code that may load other files at run time. A match in a string costs only time. */
const DYNAMIC_IMPORT = /\bimport\(|\bimport\.meta\.resolve\b|[rR]equire\b/;

interface Translation {
  readonly code: string;
  /** The TypeScript files that it imports. */
  readonly imports: readonly string[];
}

/** Compiles one file to JavaScript. Returns `undefined` if it needs tsx, or has an error, which tsx then reports. */
async function translateAlone(file: string): Promise<Translation | undefined> {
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
    const imports: string[] = [];
    for (const { path } of Object.values(metafile.outputs).flatMap((output) => output.imports)) {
      if (TYPESCRIPT_IMPORT.test(path)) imports.push(realpathSync(resolve(dirname(file), path)));
      else if (!JAVASCRIPT_IMPORT.test(path)) return undefined;
      // Throws if the name is only an alias in tsconfig.json.
      else createRequire(file).resolve(path);
    }
    const code = outputFiles[0]?.text;
    return code === undefined || DYNAMIC_IMPORT.test(code) ? undefined : { code, imports };
  } catch {
    return undefined;
  }
}

/**
 * Like {@link translateAlone}, but threads that this one starts later reuse the result, unless the file has changed.
 * So they need not start the compiler.
 */
async function translateOnce(file: string): Promise<Translation | undefined> {
  const key = `ironfleet has translated ${file}\n${readFileSync(file, 'utf8')}`;
  if (getEnvironmentData(key) === undefined) setEnvironmentData(key, [await translateAlone(file)]);
  return (getEnvironmentData(key) as readonly (Translation | undefined)[])[0];
}

/** Returns the code of a module and of all that it imports, by URL, or `undefined` if one of them needs tsx. */
export async function translateAll(path: string): Promise<ReadonlyMap<string, string> | undefined> {
  const files = new Set([realpathSync(path)]);
  const codes = new Map<string, string>();
  for (const file of files) {
    const translation = await translateOnce(file);
    if (translation === undefined) return undefined;
    codes.set(pathToFileURL(file).href, translation.code);
    for (const imported of translation.imports) files.add(imported);
  }
  return codes;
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

/** The code of the modules that need no tsx, by URL. */
const translated = new Map<string, string>();

/** Makes this file importable: compiles it with esbuild if possible, and otherwise calls {@link enableTypeScript}. */
export async function enableTypeScriptFor(path: string): Promise<void> {
  if (isLoaderRegistered || translated.has(pathToFileURL(realpathSync(path)).href)) return;
  const codes = await translateAll(path);
  if (codes === undefined) return enableTypeScript();
  const hasHooks = translated.size > 0;
  for (const [url, code] of codes) {
    const model = importsThisPackage(fileURLToPath(url)) ? importModelEntry(code) : undefined;
    translated.set(url, model ?? code);
  }
  // Hooks and source maps slow down module loading.
  await import('../models/defineSystem.ts');
  if (hasHooks) return;
  process.setSourceMapsEnabled(true);
  registerHooks({
    load(url, context, next) {
      const source = translated.get(url);
      return source === undefined
        ? next(url, context)
        : { format: 'module', source, shortCircuit: true };
    },
  });
}
