/**
 * # The hooks of `module.register`
 *
 * Hooks are asynchronous and compiled modules import synchronously. So before a module runs, the hooks resolve and load
 * its whole graph, and the loader looks the results up here. Node runs hooks in a thread; here they run in the program.
 */
import { fileURLToPath, pathToFileURL } from 'node:url';
import type { Exports } from './commonJs.ts';

interface Resolved {
  readonly url: string;
  readonly format?: string | null | undefined;
}

interface Loaded {
  readonly format: string;
  readonly source?: string | ArrayBuffer | Uint8Array | null | undefined;
}

type Context = Readonly<Record<string, unknown>>;
type Next<Result> = (subject: string, context?: Context) => Promise<Result>;
type Hook<Result> = (subject: string, context: Context, next: Next<Result>) => Promise<Result>;

/** What the hooks need of the world's loader. A module's id is its file, or the name of a module of Node. */
export interface ImportLoader {
  /** The parent of what has no file of its own. */
  readonly root: string;
  resolve(specifier: string, parent: string): string;
  /** The JavaScript of an ES module; undefined for any other module. */
  sourceOf(id: string): string | undefined;
  importsOf(id: string): readonly string[];
  hasRun(id: string): boolean;
  import(id: string): Promise<Exports>;
  cannot(what: string): never;
}

const CONDITIONS = ['node', 'import'];

/** The id of a module whose source comes from a hook. The ending makes it an ES module. */
const GENERATED = /^generated:(.*)\.mjs$/s;

export const urlOf = (id: string): string =>
  id.startsWith('/') ? pathToFileURL(id).href : (GENERATED.exec(id)?.[1] ?? id);

const idOf = (url: string): string => (url.startsWith('file:') ? fileURLToPath(url) : url);

/** The hook that was registered last runs first. */
const chain =
  <Result>(hook: Hook<Result>, next: Next<Result>): Next<Result> =>
  async (subject, context = {}) =>
    hook(subject, context, (other, changes) => next(other, { ...context, ...changes }));

export class ImportHooks {
  /** The sources that hooks have returned, by id. */
  readonly sources = new Map<string, string>();
  /** Whether a module or one of its imports has a top-level `await`, by id. */
  readonly waits = new Map<string, boolean>();
  readonly #loader: ImportLoader;
  readonly #imports = new Map<string, string>();
  readonly #ids = new Map<string, Promise<string>>();
  #registered = Promise.resolve();
  readonly #hookModules = new Set<string>();
  #resolve: Next<Resolved> = async (specifier, { parentURL } = {}) => {
    const parent = /^file:/.test(`${parentURL}`) ? idOf(`${parentURL}`) : this.#loader.root;
    const [, path = specifier, query = ''] = /^((?:\.|\/|file:)[^?]*)(\?.*)$/.exec(specifier) ?? [];
    const id = this.#loader.resolve(path, parent);
    return { url: urlOf(id) + query, format: this.#default(id).format };
  };
  #load: Next<Loaded> = async (url) => this.#default(idOf(url));

  constructor(loader: ImportLoader) {
    this.#loader = loader;
  }

  #default(id: string): Loaded {
    const source = this.#loader.sourceOf(id);
    if (source !== undefined) return { format: 'module', source };
    const format = id.endsWith('.json') ? 'json' : 'commonjs';
    return { format: id.startsWith('/') ? format : 'builtin', source: null };
  }

  /** `fail` gets the error if the hooks cannot be loaded. */
  register(id: string, data: unknown, fail: (error: unknown) => void): void {
    const add = async (): Promise<void> => {
      this.#hookModules.add(id);
      const { initialize, resolve, load } = await this.#loader.import(id);
      if (typeof initialize === 'function') await initialize(data);
      if (resolve) this.#resolve = chain(resolve as Hook<Resolved>, this.#resolve);
      if (load) this.#load = chain(load as Hook<Loaded>, this.#load);
    };
    this.#registered = this.#registered.then(add).catch(fail);
  }

  /** Returns the id that the hooks have found for an import. */
  resolved(specifier: string, parent: string): string | undefined {
    return this.#imports.get(`${parent} ${specifier}`);
  }

  /** Passes a module and all that it imports through the hooks. Returns its id. */
  async link(specifier: string, parent: string | undefined): Promise<string> {
    // An `import()` of the hooks themselves must not wait for them.
    if (parent && this.#hookModules.has(parent)) return this.#loader.resolve(specifier, parent);
    await this.#registered;
    const first = await this.#find(specifier, parent);
    const graph = new Set([first]);
    for (const id of graph) {
      for (const each of this.#loader.hasRun(id) ? [] : this.#loader.importsOf(id)) {
        const imported = this.resolved(each, id) ?? (await this.#find(each, id));
        this.#imports.set(`${id} ${each}`, imported);
        graph.add(imported);
      }
    }
    return first;
  }

  async #find(specifier: string, parent: string | undefined): Promise<string> {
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
      this.#loader.cannot(`a hook of module.register that returns ${format} source for ${url}`);
    if (isPlain && text === this.#loader.sourceOf(id)) return id;
    const generated = `generated:${url}.mjs`;
    const json = (): string => `export default JSON.parse(${JSON.stringify(text)});`;
    this.sources.set(generated, format === 'json' ? json() : text);
    return generated;
  }
}

/** Programs get only `observe` of it, and clients their description. */
export const HARNESS = 'ironfleet/harness';
