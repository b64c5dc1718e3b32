/**
 * # The hooks of `module.register` and `module.registerHooks`
 *
 * The first are asynchronous, and see `import`. The second are synchronous, and also see `require`. Before an ES module
 * runs, the hooks resolve and load its whole graph, and the loader looks the results up here.
 *
 * Node runs asynchronous hooks in a thread, after the synchronous ones. Here they run in the program, and first.
 */

import { isAbsolute } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import type { HookResults } from '../core/simProgram.ts';
import type { CompiledModule } from './compile.ts';

interface ResolveResult {
  readonly url: string;
  readonly format?: string | null | undefined;
}

interface LoadResult {
  readonly format?: string | null | undefined;
  readonly source?: string | ArrayBuffer | Uint8Array | null | undefined;
}

type Context = Readonly<Record<string, unknown>>;
type Next<Result> = (subject: string, context?: Context) => Result;
type Hook<Result> = (subject: string, context: Context, next: Next<Result>) => Result;

export interface SyncHooks {
  readonly resolve?: Hook<ResolveResult> | undefined;
  readonly load?: Hook<LoadResult> | undefined;
}

/**
 * The operations of the world's loader that the hooks use. A module's id is its file, or the name of a built-in module.
 */
export interface HookedLoader {
  /** The parent path used when the importer is not a file. */
  readonly root: string;
  resolve(specifier: string, parent: string): string;
  /** The text of a file, without types. */
  sourceOf(id: string): string;
  formatOf(id: string): CompiledModule['format'] | undefined;
  /** The specifiers of a module's `import` statements. */
  importsOf(id: string): readonly string[];
  hasRun(id: string): boolean;
  import(id: string): Promise<Record<string, unknown>>;
  rejectUnsupported(feature: string): never;
}

const IMPORT_CONTEXT = { conditions: ['node', 'import'], importAttributes: {} };
const REQUIRE_CONTEXT = { conditions: ['node', 'require'] };

/** The id of a module whose source comes from a hook. The extension gives its format. */
const GENERATED = /^generated:(.*)\.[cm]js$/s;

export const urlOf = (id: string): string =>
  isAbsolute(id) ? pathToFileURL(id).href : (GENERATED.exec(id)?.[1] ?? id);

const idOf = (url: string): string => (url.startsWith('file:') ? fileURLToPath(url) : url);

/** True for a built-in module, or a file without a query. */
const isPlain = (url: string): boolean =>
  urlOf(idOf(url)) === url && /^(?:file|node):[^?]*$/.test(url);

/** The hook that was registered last runs first. */
const chain =
  <Result>(next: Next<Result>, hook: Hook<Result>): Next<Result> =>
  (subject, context = {}) =>
    hook(subject, context, (other, changes) => next(other, { ...context, ...changes }));

/** Like `chain`, but always returns a promise. */
const chainAsync = <Result>(next: Next<Promise<Result>>, hook: unknown): Next<Promise<Result>> =>
  chain(next, async (...args) => (hook as Hook<Promise<Result>>)(...args));

export class ModuleHooks implements HookResults {
  readonly sources = new Map<string, string>();
  readonly #loader: HookedLoader;
  readonly #imports = new Map<string, string>();
  /** The modules that the hooks have loaded, or are loading, by URL. */
  readonly #ids = new Map<string, string>();
  readonly #pendingIds = new Map<string, Promise<string>>();
  readonly #syncHooks = new Set<SyncHooks>();
  #registration = Promise.resolve();
  readonly #hookModules = new Set<string>();
  #resolve: Next<Promise<ResolveResult>> = async (specifier, context) =>
    this.#resolveSync(this.#defaultResolve)(specifier, context);
  #load: Next<Promise<LoadResult>> = async (url, context) => this.#loadSync(url, context);

  constructor(loader: HookedLoader) {
    this.#loader = loader;
  }

  get seeRequire(): boolean {
    return this.#syncHooks.size > 0;
  }

  register(id: string, data: unknown, onError: (error: unknown) => void): void {
    const add = async (): Promise<void> => {
      this.#hookModules.add(id);
      const { initialize, resolve, load } = await this.#loader.import(id);
      if (typeof initialize === 'function') await initialize(data);
      if (resolve) this.#resolve = chainAsync(this.#resolve, resolve);
      if (load) this.#load = chainAsync(this.#load, load);
    };
    this.#registration = this.#registration.then(add).catch(onError);
  }

  registerSync({ resolve, load }: SyncHooks): SyncHooks & { deregister(): void } {
    const hooks = { resolve, load, deregister: () => void this.#syncHooks.delete(hooks) };
    this.#syncHooks.add(hooks);
    return hooks;
  }

  resolvedId(specifier: string, parent: string): string | undefined {
    return this.#imports.get(`${parent} ${specifier}`);
  }

  /** Passes a module and its transitive imports through the hooks. Returns its id. */
  async link(specifier: string, parent: string | undefined): Promise<string> {
    // An `import()` inside a hook module must not wait for the hooks to be registered.
    if (parent && this.#hookModules.has(parent)) return this.#loader.resolve(specifier, parent);
    await this.#registration;
    const rootId = await this.#resolveAndLoad(specifier, parent);
    for (const [dependency, id] of this.#unresolvedImports(rootId))
      this.#imports.set(`${id} ${dependency}`, await this.#resolveAndLoad(dependency, id));
    return rootId;
  }

  /** Like `link`, for `require`. `resolveId` is its resolution without hooks. */
  linkRequired(
    specifier: string,
    parent: string | undefined,
    resolveId: (specifier: string) => string,
  ): string {
    const { url, format } = this.#resolveRequired(specifier, parent, resolveId);
    const rootId = this.#fetchSync(url, { ...REQUIRE_CONTEXT, format });
    for (const [dependency, id] of this.#unresolvedImports(rootId)) {
      const context = { ...IMPORT_CONTEXT, parentURL: urlOf(id) };
      const resolved = this.#resolveSync(this.#defaultResolve)(dependency, context);
      const imported = this.#fetchSync(resolved.url, {
        ...IMPORT_CONTEXT,
        format: resolved.format,
      });
      this.#imports.set(`${id} ${dependency}`, imported);
    }
    return rootId;
  }

  /** For `require.resolve`. */
  requiredId(specifier: string, parent: string, resolveId: (specifier: string) => string): string {
    return idOf(this.#resolveRequired(specifier, parent, resolveId).url);
  }

  /** Walks a module's graph. The caller resolves each import before it takes the next. */
  *#unresolvedImports(rootId: string): Generator<readonly [specifier: string, parent: string]> {
    const graph = new Set([rootId]);
    for (const id of graph) {
      for (const specifier of this.#loader.hasRun(id) ? [] : this.#loader.importsOf(id)) {
        if (specifier === HARNESS) continue;
        if (this.resolvedId(specifier, id) === undefined) yield [specifier, id];
        graph.add(this.resolvedId(specifier, id) ?? id);
      }
    }
  }

  async #resolveAndLoad(specifier: string, parent: string | undefined): Promise<string> {
    if (specifier === HARNESS) return HARNESS;
    const parentURL = parent && urlOf(parent);
    const { url, format } = await this.#resolve(specifier, { ...IMPORT_CONTEXT, parentURL });
    const fetch = async (): Promise<string> =>
      this.#knownId(url) ?? this.#store(url, await this.#load(url, { ...IMPORT_CONTEXT, format }));
    return this.#pendingIds.getOrInsertComputed(url, fetch);
  }

  #fetchSync(url: string, context: Context): string {
    return this.#knownId(url) ?? this.#store(url, this.#loadSync(url, context));
  }

  #resolveRequired(
    specifier: string,
    parent: string | undefined,
    resolveId: (specifier: string) => string,
  ): ResolveResult {
    const resolve = this.#resolveSync((each) => ({ url: urlOf(resolveId(each)) }));
    return resolve(specifier, { ...REQUIRE_CONTEXT, parentURL: parent && urlOf(parent) });
  }

  #resolveSync(last: Next<ResolveResult>): Next<ResolveResult> {
    return [...this.#syncHooks].flatMap(({ resolve }) => resolve ?? []).reduce(chain, last);
  }

  #loadSync(url: string, context: Context | undefined): LoadResult {
    const hooks = [...this.#syncHooks].flatMap(({ load }) => load ?? []);
    return hooks.reduce(chain, this.#defaultLoad)(url, context);
  }

  readonly #defaultResolve: Next<ResolveResult> = (specifier, { parentURL } = {}) => {
    const parent = /^file:/.test(`${parentURL}`) ? idOf(`${parentURL}`) : this.#loader.root;
    const [, path = specifier, query = ''] = /^((?:\.|\/|file:)[^?]*)(\?.*)$/.exec(specifier) ?? [];
    const id = this.#loader.resolve(path, parent);
    return { url: urlOf(id) + query, format: this.#formatOf(id) };
  };

  /** Asynchronous hooks alone get only the sources of ES modules. */
  readonly #defaultLoad: Next<LoadResult> = (url) => {
    const id = idOf(url);
    const format = this.#formatOf(id);
    const hasSource = format === 'module' || (this.seeRequire && isText(id));
    return { format, source: hasSource ? this.#loader.sourceOf(id) : null };
  };

  #formatOf(id: string): string | undefined {
    if (!isAbsolute(id)) return 'builtin';
    if (id.endsWith('.json')) return 'json';
    const format = this.#loader.formatOf(id);
    return format === 'loose' ? 'module' : format;
  }

  #knownId(url: string): string | undefined {
    const id = idOf(url);
    return this.#ids.get(url) ?? (isPlain(url) && this.#loader.hasRun(id) ? id : undefined);
  }

  #store(url: string, loaded: LoadResult): string {
    return this.#ids.getOrInsertComputed(url, () => this.#define(url, loaded));
  }

  /** Returns the id of a loaded module, and keeps its source if a hook has changed it. */
  #define(url: string, { format, source }: LoadResult): string {
    const id = idOf(url);
    if (source === null || source === undefined) return id;
    const text = typeof source === 'string' ? source : new TextDecoder().decode(source);
    const isFile = isPlain(url) && isText(id);
    if (isFile && text === this.#loader.sourceOf(id)) return id;
    if (format && !['module', 'commonjs', 'json'].includes(format))
      this.#loader.rejectUnsupported(`a hook that returns ${format} source for ${url}`);
    // A CommonJS module needs its file, for its own `require` and for the cache.
    const keepsId = isFile && format !== 'module' && format !== 'json';
    const defined = keepsId ? id : `generated:${url}.${format === 'module' ? 'mjs' : 'cjs'}`;
    const json = (): string => `module.exports = JSON.parse(${JSON.stringify(text)});`;
    this.sources.set(defined, format === 'json' ? json() : text);
    return defined;
  }
}

const isText = (id: string): boolean => isAbsolute(id) && !id.endsWith('.node');

/** In the world this module is a stub: programs use only `observe`, and clients use it to load their description. */
export const HARNESS = 'ironfleet/harness';
