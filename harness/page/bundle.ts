/** # The script of a page: a user's description, the checker and the stepper, bundled for a browser */
import { readFileSync, realpathSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { basename, dirname, join, relative, resolve, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type BuildFailure, build, type Plugin } from 'esbuild';
import { getTsconfig } from 'get-tsconfig';
import { withSlashes } from '../../impl/support/slashes.ts';
import { UsageError } from '../../impl/support/usageError.ts';
import { ROOT } from '../reports/report/page.ts';
import { nodeStub } from './nodeStub.ts';
import { withoutImplementation } from './outline.ts';

/** A module of the user's, without any implementation. */
export interface UserModule {
  /** Relative to the description's folder. A file outside of it has only its name, so that no other folder is named. */
  readonly path: string;
  readonly text: string;
}

export interface Bundle {
  readonly script: string;
  /** The description's module, and then those that its model imports. */
  readonly modules: readonly UserModule[];
}

/** The variable in which the script leaves the result of `start` in `browser/main.ts`. */
export const SCRIPT_RESULT = 'ironfleetPage';

const BUILD = realpathSync(join(ROOT, 'dist'));
const BROWSER = join(BUILD, 'harness', 'page', 'browser');

const HARNESS = 'ironfleet/harness';

const isIn = (folder: string, file: string): boolean => file.startsWith(folder + sep);

const forBrowser: Plugin = {
  name: 'browser',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^[\w:/]+$/ }, ({ path }) =>
      isBuiltin(path) || path === HARNESS ? { path, namespace: 'node' } : undefined,
    );
    onLoad({ filter: /^/, namespace: 'node' }, async ({ path }) => ({
      contents: await nodeStub(path, path === HARNESS ? join(BROWSER, 'harness.js') : undefined),
      resolveDir: BROWSER,
    }));
    // The checker imports much that a page does not use.
    onResolve({ filter: /^\..*\.js$|^fast-check$/ }, ({ path, importer, resolveDir }) => {
      if (!isIn(BUILD, importer)) return undefined;
      const file = path === 'fast-check' ? fileURLToPath(import.meta.resolve(path)) : path;
      return { path: resolve(resolveDir, file), sideEffects: false };
    });
    // Style sheets are not copied to the build.
    onResolve({ filter: /\.css\?raw$/ }, ({ path, resolveDir }) => ({
      path: join(ROOT, relative(BUILD, resolveDir), path.replace('?raw', '')),
    }));
  },
};

/** Removes implementations from the user's modules, and records those in `texts`. */
const modelsOnly = (entry: string, texts: Map<string, string>): Plugin => ({
  name: 'models only',
  setup({ onLoad }) {
    onLoad({ filter: /\.[cm]?[jt]s$/, namespace: 'file' }, ({ path }) => {
      const isPackage = relative(dirname(entry), path).split(sep).includes('node_modules');
      const isOurs = isIn(BUILD, path) && dirname(path) !== dirname(entry);
      if (isPackage || isOurs) return undefined;
      const text = readFileSync(path, 'utf8');
      texts.set(path, text);
      // The loader of TypeScript drops unused imports, also from JavaScript.
      return { contents: withoutImplementation(text, path !== entry), loader: 'ts' };
    });
  },
});

/** Throws a UsageError if the module cannot be bundled. */
export async function bundleOf(path: string): Promise<Bundle> {
  const entry = realpathSync(path);
  const folder = dirname(entry);
  const texts = new Map<string, string>();
  const { outputFiles } = await build({
    stdin: {
      contents: `import system from ${JSON.stringify(entry)};
import { start } from ${JSON.stringify(join(BROWSER, 'main.js'))};
globalThis.${SCRIPT_RESULT} = start((system.default ?? system).compiled);`,
      resolveDir: folder,
    },
    absWorkingDir: folder,
    bundle: true,
    write: false,
    format: 'iife',
    target: 'es2022',
    minify: true,
    banner: { js: '"use strict";' },
    define: { 'process.env': '{}' },
    loader: { '.css': 'text' },
    tsconfigRaw: tsconfigFor(entry),
    logLevel: 'silent',
    plugins: [forBrowser, modelsOnly(entry, texts)],
  }).catch(({ errors: [first] }: BuildFailure) => {
    const { file = path, line } = first?.location ?? {};
    const location = line === undefined ? file : `${file}, line ${line},`;
    throw new UsageError(`${location} cannot be bundled for a browser: ${first?.text}`);
  });
  const files = [entry, ...[...texts.keys()].filter((file) => file !== entry).sort()];
  return {
    // These sequences would affect the HTML parser. They mean the same in strings and regular expressions.
    script: (outputFiles[0]?.text ?? '')
      .replace(/<!--/g, '<!\\x2d-')
      .replace(/<\/(?=style)/gi, '<\\/'),
    modules: files.map((file) => ({
      path: isIn(folder, file) ? withSlashes(relative(folder, file)) : basename(file),
      text: withoutImplementation(texts.get(file) ?? '', false)
        .replace(/\r/g, '')
        .replace(/\t/g, '  '),
    })),
  };
}

/** The user's aliases, without options such as `verbatimModuleSyntax`, which keeps the imports of an implementation. */
function tsconfigFor(entry: string) {
  const { path = entry, config } = getTsconfig(dirname(entry)) ?? {};
  const { baseUrl = '.', paths = {} } = config?.compilerOptions ?? {};
  return { compilerOptions: { baseUrl: resolve(dirname(path), baseUrl), paths } };
}
