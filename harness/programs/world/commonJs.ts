/**
 * # `node:module`, one for each run of a program
 *
 * Tracing agents, alias packages and transpilers patch `Module.prototype.require`, `_load`, `_resolveFilename`,
 * `_extensions` and `_compile`. So `require` passes through all of these, in the order in which Node calls them.
 */
import { readFileSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Program } from './program.ts';
import { builtIn, once } from './seams.ts';

export type Exports = Record<string, unknown>;

export interface Module {
  id: string;
  filename: string;
  path: string;
  paths: string[];
  parent: Module | null | undefined;
  readonly children: Module[];
  exports: Exports;
  loaded: boolean;
  /** The end of its top-level `await`. */
  done?: Promise<void>;
  require(specifier: string): unknown;
  load(file: string): void;
  _compile(source: string, file: string): void;
}

interface ResolveOptions {
  readonly paths?: readonly string[];
}

interface RegisterOptions {
  readonly parentURL?: string | URL;
  readonly data?: unknown;
}

type Parent = Module | null | undefined;

export interface ModuleClass {
  new (id?: string, parent?: Parent): Module;
  readonly prototype: Module;
  readonly _cache: Record<string, Module>;
  readonly _extensions: Record<string, (module: Module, file: string) => void>;
  _load(specifier: string, parent: Parent, isMain?: boolean): unknown;
  _resolveFilename(
    specifier: string,
    parent: Parent,
    isMain?: boolean,
    options?: ResolveOptions,
  ): string;
  _nodeModulePaths(folder: string): string[];
}

/** What the class needs of the world's loader. */
export interface Loader {
  resolve(specifier: string, parent: string): string;
  register(specifier: string, parent: string, data: unknown): void;
  /** Returns what `require` returns for a resolved file. */
  require(file: string, parent: Parent): unknown;
  /** Runs a module's code: that of the file, or what a hook has made of it. */
  run(module: Module, file: string, source?: string): void;
}

const NodeModule = builtIn<ModuleClass & typeof import('node:module')>('node:module');

const readSource = (file: string): string =>
  once(`source ${file}`, () => readFileSync(file, 'utf8').replace(/^\uFEFF/, ''));

/** The parts of `node:module` that would reach the loader or the disk of the real process. */
function processWideParts(program: Program, loader: Loader): object {
  const parts = {
    register(
      specifier: string | URL,
      second?: string | URL | RegisterOptions,
      third?: RegisterOptions,
    ) {
      const isUrl = typeof second === 'string' || second instanceof URL;
      const { parentURL, data }: RegisterOptions = isUrl
        ? { ...third, parentURL: second }
        : { ...second };
      const parent = /^file:/.test(`${parentURL}`) ? fileURLToPath(`${parentURL}`) : '/';
      loader.register(`${specifier}`, parent.replace(/\/$/, '/index.js'), structuredClone(data));
    },
    registerHooks: () => program.cannot('module.registerHooks'),
    runMain: () => program.cannot('module.runMain'),
    enableCompileCache: () => ({ status: 3 }),
    flushCompileCache() {},
    // Imports of Node's modules are always up to date here.
    syncBuiltinESMExports() {},
    _initPaths() {},
  };
  return Object.fromEntries(Object.entries(parts).filter(([name]) => name in NodeModule));
}

function resolver(program: Program, loader: Loader): ModuleClass['_resolveFilename'] {
  return (specifier, parent, _isMain, options) => {
    const from = (folder: string): string => join(resolve(program.folder, folder), 'index.js');
    const parents = options?.paths?.map(from) ?? [parent?.filename ?? from('.')];
    let failure: unknown;
    for (const each of parents) {
      try {
        const file = loader.resolve(specifier, each);
        return file.startsWith('node:') ? specifier : file;
      } catch (error) {
        failure ??= error;
      }
    }
    const isBare = !specifier.startsWith('.') && !isAbsolute(specifier);
    const added = parent?.paths?.filter((path) => basename(path) !== 'node_modules') ?? [];
    const { NODE_PATH = '' } = { ...process.env };
    for (const folder of isBare ? [...added, ...NODE_PATH.split(':').filter(Boolean)] : []) {
      try {
        return loader.resolve(resolve(program.folder, folder, specifier), from('.'));
      } catch {
        // Node reports the first failure.
      }
    }
    const notFound = new Error(`Cannot find module '${specifier}'`);
    throw failure ?? Object.assign(notFound, { code: 'MODULE_NOT_FOUND' });
  };
}

export function createModuleClass(program: Program, loader: Loader): ModuleClass {
  // Not a `class`: packages inherit from it in the old way, and copy its enumerable methods.
  // TypeScript gives a plain function no construct signature.
  const Module = function Module(this: Module, id = '', parent?: Parent) {
    const own = { id, path: dirname(id), exports: {}, filename: null, loaded: false, parent };
    Object.assign(this, own, { children: [], paths: [] });
    parent?.children?.push(this);
  } as unknown as ModuleClass;
  function _compile(this: Module, source: string, file: string): void {
    loader.run(this, file, source);
  }
  Object.assign(Module.prototype, {
    _compile,
    require(this: Module, specifier: string): unknown {
      return Module._load(specifier, this, false);
    },
    load(this: Module, file: string): void {
      const folder = dirname(file);
      this.filename = file;
      this.paths = [...once(`paths ${folder}`, () => NodeModule._nodeModulePaths(folder))];
      const extension = /\.[^./]+$/.exec(file)?.[0] ?? '';
      (Module._extensions[extension] ?? Module._extensions['.js'])?.(this, file);
      this.loaded = true;
    },
  });
  const _extensions = {
    '.js'(module: Module, file: string): void {
      if (module._compile === _compile) loader.run(module, file);
      else module._compile(readSource(file), file);
    },
    '.json'(module: Module, file: string): void {
      module.exports = JSON.parse(readSource(file));
    },
    '.node'(module: Module, file: string): void {
      module.exports = loader.require(file, module) as Exports;
    },
  };
  return Object.assign(Module, NodeModule, processWideParts(program, loader), {
    Module,
    wrap: NodeModule.wrap,
    _cache: Object.create(null),
    _pathCache: Object.create(null),
    _extensions,
    _resolveFilename: resolver(program, loader),
    _load(specifier: string, parent: Parent, isMain?: boolean): unknown {
      const file = Module._resolveFilename(specifier, parent, isMain);
      return loader.require(NodeModule.isBuiltin(file) ? loader.resolve(file, '/') : file, parent);
    },
  });
}
