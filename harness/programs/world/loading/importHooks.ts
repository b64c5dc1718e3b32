/**
 * # The hooks of `module.register`
 *
 * Hooks are asynchronous and compiled modules import synchronously. So before a module runs, the hooks resolve and load
 * its whole graph, and the loader looks the results up here. Node runs hooks in a thread; here they run in the program.
 */

import { isAbsolute } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import type { HookResults } from '../core/simProgram.ts';
import type { Exports } from './commonJs.ts';

interface ResolveResult {
  readonly url: string;
  readonly format?: string | null | undefined;
}

interface LoadResult {
  readonly format: string;
  readonly source?: string | ArrayBuffer | Uint8Array | null | undefined;
}

type Context = Readonly<Record<string, unknown>>;
type Next<Result> = (subject: string, context?: Context) => Promise<Result>;
type Hook<Result> = (subject: string, context: Context, next: Next<Result>) => Promise<Result>;

/**
 * The operations of the world's loader that the hooks use. A module's id is its file, or the name of a built-in module.
 */
export interface ImportLoader {
  /** The parent path used when the importer is not a file. */
  readonly root: string;
  resolve(specifier: string, parent: string): string;
  /** The JavaScript of an ES module; undefined for any other module. */
  sourceOf(id: string): string | undefined;
  importsOf(id: string): readonly string[];
  hasRun(id: string): boolean;
  import(id: string): Promise<Exports>;
  rejectUnsupported(feature: string): never;
}

const CONDITIONS = ['node', 'import'];

/** The id of a module whose source comes from a hook. The extension marks it as an ES module. */
const GENERATED = /^generated:(.*)\.mjs$/s;

export const urlOf = (id: string): string =>
  isAbsolute(id) ? pathToFileURL(id).href : (GENERATED.exec(id)?.[1] ?? id);

const idOf = (url: string): string => (url.startsWith('file:') ? fileURLToPath(url) : url);

/** The hook that was registered last runs first. */
const chain =
  <Result>(hook: Hook<Result>, next: Next<Result>): Next<Result> =>
  async (subject, context = {}) =>
    hook(subject, context, (other, changes) => next(other, { ...context, ...changes }));

export class ImportHooks implements HookResults {
  readonly sources = new Map<string, string>();
  readonly #loader: ImportLoader;
  readonly #imports = new Map<string, string>();
  readonly #ids = new Map<string, Promise<string>>();
  #registration = Promise.resolve();
  readonly #hookModules = new Set<string>();
  #resolve: Next<ResolveResult> = async (specifier, { parentURL } = {}) => {
    const parent = /^file:/.test(`${parentURL}`) ? idOf(`${parentURL}`) : this.#loader.root;
    const [, path = specifier, query = ''] = /^((?:\.|\/|file:)[^?]*)(\?.*)$/.exec(specifier) ?? [];
    const id = this.#loader.resolve(path, parent);
    return { url: urlOf(id) + query, format: this.#defaultLoad(id).format };
  };
  #load: Next<LoadResult> = async (url) => this.#defaultLoad(idOf(url));

  constructor(loader: ImportLoader) {
    this.#loader = loader;
  }

  #defaultLoad(id: string): LoadResult {
    const source = this.#loader.sourceOf(id);
    if (source !== undefined) return { format: 'module', source };
    const format = id.endsWith('.json') ? 'json' : 'commonjs';
    return { format: isAbsolute(id) ? format : 'builtin', source: null };
  }

  register(id: string, data: unknown, onError: (error: unknown) => void): void {
    const add = async (): Promise<void> => {
      this.#hookModules.add(id);
      const { initialize, resolve, load } = await this.#loader.import(id);
      if (typeof initialize === 'function') await initialize(data);
      if (resolve) this.#resolve = chain(resolve as Hook<ResolveResult>, this.#resolve);
      if (load) this.#load = chain(load as Hook<LoadResult>, this.#load);
    };
    this.#registration = this.#registration.then(add).catch(onError);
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
    const graph = new Set([rootId]);
    for (const id of graph) {
      for (const dependency of this.#loader.hasRun(id) ? [] : this.#loader.importsOf(id)) {
        const imported =
          this.resolvedId(dependency, id) ?? (await this.#resolveAndLoad(dependency, id));
        this.#imports.set(`${id} ${dependency}`, imported);
        graph.add(imported);
      }
    }
    return rootId;
  }

  async #resolveAndLoad(specifier: string, parent: string | undefined): Promise<string> {
    if (specifier === HARNESS) return HARNESS;
    const context = { conditions: CONDITIONS, importAttributes: {} };
    const parentURL = parent && urlOf(parent);
    const { url, format } = await this.#resolve(specifier, { ...context, parentURL });
    const id = this.#ids.get(url) ?? this.#fetch(url, { ...context, format });
    this.#ids.set(url, id);
    return id;
  }

  async #fetch(url: string, context: Context): Promise<string> {
    const id = idOf(url);
    const isPlain = urlOf(id) === url && /^(?:file|node):[^?]*$/.test(url);
    if (isPlain && this.#loader.hasRun(id)) return id;
    const { format, source } = await this.#load(url, context);
    if (source === null || source === undefined) return id;
    const text = typeof source === 'string' ? source : new TextDecoder().decode(source);
    if (format !== 'module' && format !== 'json')
      this.#loader.rejectUnsupported(
        `a hook of module.register that returns ${format} source for ${url}`,
      );
    if (isPlain && text === this.#loader.sourceOf(id)) return id;
    const generated = `generated:${url}.mjs`;
    const json = (): string => `export default JSON.parse(${JSON.stringify(text)});`;
    this.sources.set(generated, format === 'json' ? json() : text);
    return generated;
  }
}

/** In the world this module is a stub: programs use only `observe`, and clients use it to load their description. */
export const HARNESS = 'ironfleet/harness';
