/**
 * # A separate `node:module` for each run of a program
 *
 * Tracing agents, alias packages and transpilers patch the module class: `prototype.require`, `_load`,
 * `_resolveFilename`, `_extensions` and `_compile`. So `require` passes through all of these, in the order in which
 * Node calls them.
 */

import { readFileSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { computeOnce } from '../core/caller.ts';
import { builtIn } from '../core/seams.ts';
import type { SimProgram } from '../core/simProgram.ts';
import type { ModuleHooks, SyncHooks } from './moduleHooks.ts';

export type Exports = Record<string, unknown>;

export interface CommonJsModule {
  id: string;
  filename: string;
  path: string;
  paths: string[];
  parent: CommonJsModule | null | undefined;
  readonly children: CommonJsModule[];
  exports: Exports;
  loaded: boolean;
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
  readonly transferList?: readonly unknown[];
}

type Parent = CommonJsModule | null | undefined;

export interface ModuleClass {
  new (id?: string, parent?: Parent): CommonJsModule;
  readonly prototype: CommonJsModule;
  readonly _cache: Record<string, CommonJsModule>;
  readonly _extensions: Record<string, (module: CommonJsModule, file: string) => void>;
  _load(specifier: string, parent: Parent, isMain?: boolean): unknown;
  _resolveFilename(
    specifier: string,
    parent: Parent,
    isMain?: boolean,
    options?: ResolveOptions,
  ): string;
  _nodeModulePaths(folder: string): string[];
}

export interface Loader {
  resolve(specifier: string, parent: string): string;
  register(specifier: string, parent: string, data: unknown): void;
  registerHooks(hooks: SyncHooks): unknown;
  /** The program's hooks, if any of them see `require`. */
  requireHooks(): ModuleHooks | undefined;
  /** Loads a resolved file and returns its exports, as `require` does. */
  require(file: string, parent: Parent): unknown;
  /** Runs a module's code: the contents of `file`, or `source` if a hook has transformed them. */
  run(module: CommonJsModule, file: string, source?: string): void;
}

const NodeModule = builtIn<ModuleClass & typeof import('node:module')>('node:module');

const readSource = (file: string): string =>
  computeOnce(`source ${file}`, () => readFileSync(file, 'utf8').replace(/^\uFEFF/, ''));

/** Replacements for the functions of `node:module` that would reach the real process's loader or disk. */
function processWideOverrides(program: SimProgram, loader: Loader): object {
  return {
    register(
      specifier: string | URL,
      second?: string | URL | RegisterOptions,
      third?: RegisterOptions,
    ) {
      const isUrl = typeof second === 'string' || second instanceof URL;
      const { parentURL, data, transferList }: RegisterOptions = isUrl
        ? { ...third, parentURL: second }
        : { ...second };
      const parent = /^file:/.test(`${parentURL}`) ? fileURLToPath(`${parentURL}`) : '/';
      // Hooks run in this thread, so a port is passed as it is.
      const copy = transferList?.length ? data : structuredClone(data);
      // The loader resolves from a file, so a folder gets a file name appended.
      loader.register(`${specifier}`, parent.replace(/[/\\]$/, '$&index.js'), copy);
    },
    registerHooks: loader.registerHooks,
    runMain: () => program.rejectUnsupported('module.runMain'),
    enableCompileCache: () => ({ status: NodeModule.constants.compileCacheStatus.DISABLED }),
    flushCompileCache() {},
    // Imports of Node's modules are always up to date here.
    syncBuiltinESMExports() {},
    _initPaths() {},
  };
}

function createResolver(program: SimProgram, loader: Loader): ModuleClass['_resolveFilename'] {
  return (specifier, parent, _isMain, options) => {
    const indexFileIn = (folder: string): string =>
      join(resolve(program.folder, folder), 'index.js');
    const parents = options?.paths?.map(indexFileIn) ?? [parent?.filename ?? indexFileIn('.')];
    let failure: unknown;
    for (const parentFile of parents) {
      try {
        const file = loader.resolve(specifier, parentFile);
        return file.startsWith('node:') ? specifier : file;
      } catch (error) {
        failure ??= error;
      }
    }
    // A package name is also sought in folders that the program has added to `module.paths`, and in NODE_PATH.
    const isBare = !specifier.startsWith('.') && !isAbsolute(specifier);
    const extraPaths = parent?.paths?.filter((path) => basename(path) !== 'node_modules') ?? [];
    // Reading from a copy keeps NODE_PATH out of the program's `missingVariables`.
    const { NODE_PATH = '' } = { ...process.env };
    for (const folder of isBare ? [...extraPaths, ...NODE_PATH.split(':').filter(Boolean)] : []) {
      try {
        return loader.resolve(resolve(program.folder, folder, specifier), indexFileIn('.'));
      } catch {
        // Node reports the first failure.
      }
    }
    const notFound = new Error(`Cannot find module '${specifier}'`);
    throw failure ?? Object.assign(notFound, { code: 'MODULE_NOT_FOUND' });
  };
}

export function createModuleClass(program: SimProgram, loader: Loader): ModuleClass {
  // Not a `class`: packages inherit from it in pre-ES6 style, and copy its enumerable methods. The cast is needed
  // because a plain function has no construct signature in TypeScript.
  const Module = function Module(this: CommonJsModule, id = '', parent?: Parent) {
    const fields = { id, path: dirname(id), exports: {}, filename: null, loaded: false, parent };
    Object.assign(this, fields, { children: [], paths: [] });
    parent?.children?.push(this);
  } as unknown as ModuleClass;
  function _compile(this: CommonJsModule, source: string, file: string): void {
    loader.run(this, file, source);
  }
  Object.assign(Module.prototype, {
    _compile,
    require(this: CommonJsModule, specifier: string): unknown {
      return Module._load(specifier, this, false);
    },
    load(this: CommonJsModule, file: string): void {
      const folder = dirname(file);
      this.filename = file;
      this.paths = [...computeOnce(`paths ${folder}`, () => NodeModule._nodeModulePaths(folder))];
      const extension = /\.[^./]+$/.exec(file)?.[0] ?? '';
      (Module._extensions[extension] ?? Module._extensions['.js'])?.(this, file);
      this.loaded = true;
    },
  });
  const _extensions = {
    '.js'(module: CommonJsModule, file: string): void {
      // Only a patched `_compile` needs the source text.
      if (module._compile === _compile) loader.run(module, file);
      else module._compile(program.modules.hooks?.sources.get(file) ?? readSource(file), file);
    },
    '.json'(module: CommonJsModule, file: string): void {
      module.exports = JSON.parse(readSource(file));
    },
    '.node'(module: CommonJsModule, file: string): void {
      module.exports = loader.require(file, module) as Exports;
    },
  };
  return Object.assign(Module, NodeModule, processWideOverrides(program, loader), {
    Module,
    wrap: NodeModule.wrap,
    _cache: Object.create(null),
    _pathCache: Object.create(null),
    _extensions,
    _resolveFilename: createResolver(program, loader),
    _load(specifier: string, parent: Parent, isMain?: boolean): unknown {
      const resolveId = (each: string): string => {
        const file = Module._resolveFilename(each, parent, isMain);
        return NodeModule.isBuiltin(file) ? loader.resolve(file, '/') : file;
      };
      const linked = loader.requireHooks()?.linkRequired(specifier, parent?.filename, resolveId);
      return loader.require(linked ?? resolveId(specifier), parent);
    },
  });
}
