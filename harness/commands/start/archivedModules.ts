/**
 * # Loading modules from the archive
 *
 * Node would spend most of a short command on finding, reading, linking and compiling hundreds of modules, in each
 * thread. So the build turns each module into a function, and writes them all to one file; see
 * `harness/dev/build/moduleFunction.ts`. Each remains a script with its own URL, lines and names. So stack traces, coverage and
 * the prover see what they would see in its file.
 *
 * Node loads most packages, and the user's modules. If those import a module of this copy of the package, they get the one
 * from the archive. Any other copy is an ordinary package.
 */
import { existsSync } from 'node:fs';
import { createRequire, registerHooks } from 'node:module';
import { ARCHIVE_KEY, type ModuleArchive } from '../../campaign/threads/archive.ts';
import { tuneHeap } from '../../registry/tuneHeap.ts';
import { ARCHIVE_PATH, ArchiveFile } from './archiveFile.ts';
import { type CodeCache, commandCache } from './codeCache.ts';

export { CodeCache } from './codeCache.ts';

type Exports = ReturnType<ModuleArchive['load']>;

const DIST = new URL('../../../', import.meta.url).href;
const ARCHIVE = new URL(ARCHIVE_PATH, DIST);
const requirePackage = createRequire(import.meta.url);

/** Runs the command that the arguments of this thread name. */
export async function runFromArchive(main: URL): Promise<void> {
  tuneHeap();
  if (existsSync(ARCHIVE)) await new ArchivedModules(commandCache).load(main.href);
  else {
    console.error('ERROR - The last build did not finish. Run `npm run build`');
    process.exitCode = 2;
  }
}

export class ArchivedModules implements ModuleArchive {
  readonly poolThread = new URL('./poolThread.js', import.meta.url).href;
  readonly cache: CodeCache;
  readonly loaded = new Set<string>();
  readonly #file = new ArchiveFile(ARCHIVE);
  readonly #exports = new Map<string, Exports>();
  #hasHooks = false;

  /** A thread creates only one. */
  constructor(cacheOf: (digest: string) => CodeCache) {
    this.cache = cacheOf(this.#file.digest);
    Reflect.set(globalThis, Symbol.for(ARCHIVE_KEY), this);
  }

  has(url: string): boolean {
    return url.startsWith(DIST) && this.#file.has(url.slice(DIST.length));
  }

  load(url: string): Exports {
    return this.#evaluate(url.slice(DIST.length));
  }

  saveCode(): void {
    this.cache.save(false);
  }

  #evaluate(path: string): Exports {
    let exports = this.#exports.get(path);
    if (exports === undefined) {
      const url = DIST + path;
      this.loaded.add(url);
      // A bundled package has no file in `dist` for the prover to read. Its frames must not count as the user's either.
      const name = path.endsWith('.js') ? url : `node_modules/${path}`;
      const run = this.cache.compile(this.#file.sourceOf(path), name).runInThisContext();
      const meta = { url, resolve: (name: string) => import.meta.resolve(name) };
      exports = run(this.#link, this.#import, meta) as Exports;
      this.#exports.set(path, exports);
    }
    return exports;
  }

  /** Implements an `import` statement. The build has replaced a relative specifier by the path in `dist`. */
  readonly #link = (name: string, isDefault = false): unknown => {
    const isOwn = this.#file.has(name);
    const exports = isOwn ? this.#evaluate(name) : requirePackage(name);
    // Node marks an ES module so, and so does a loader that translates it to CommonJS, such as tsx.
    return isDefault && (isOwn || exports.__esModule) ? exports.default : exports;
  };

  /** Implements `import()`. */
  readonly #import = async (name: string): Promise<unknown> => {
    if (this.#file.has(name)) return this.#evaluate(name);
    this.#shareWithNode();
    return import(name);
  };

  #shareWithNode(): void {
    if (this.#hasHooks) return;
    this.#hasHooks = true;
    registerHooks({
      // Another hook may load a module without asking this one.
      resolve: (specifier, context, next) => {
        const resolved = next(specifier, context);
        this.loaded.add(resolved.url);
        return resolved;
      },
      load: (url, context, next) =>
        this.has(url)
          ? { format: 'module', source: this.#reexport(url), shortCircuit: true }
          : next(url, context),
    });
  }

  /** The source of an ES module with the same exports. */
  #reexport(url: string): string {
    const names = Object.keys(this.load(url));
    const variables = names.map((name) => `${name}: _${name}`);
    const exports = names.map((name) => `_${name} as ${name}`);
    const archive = `globalThis[Symbol.for('${ARCHIVE_KEY}')]`;
    return `const { ${variables} } = ${archive}.load(import.meta.url); export { ${exports} };`;
  }
}
