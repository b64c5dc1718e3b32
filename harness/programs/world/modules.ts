/** # The modules that one run of a program has loaded */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import vm from 'node:vm';
import type { AnyPrograms } from '../description.ts';
import { observe } from '../observe.ts';
import { type Compiled, compile, resolveModule } from './compile.ts';
import { keepShared } from './globals.ts';
import { loadNative } from './native.ts';
import type { Program } from './program.ts';
import { builtIn, once, outside, replace, running } from './seams.ts';

type Exports = Record<string, unknown>;

interface Module {
  readonly id: string;
  readonly filename: string;
  exports: Exports;
  loaded: boolean;
  /** The end of its top-level `await`. */
  done?: Promise<void>;
}

/** Programs get only `observe` of it, and clients their description. */
const HARNESS = 'ironfleet/harness';

/** Marks the file of a package that programs share. */
const SHARED = 'shared:';

function fileOf(specifier: string, parent: string, how: 'import' | 'require'): string {
  if (specifier === HARNESS) return HARNESS;
  const isShared = running.program?.world.order.shared?.includes(specifier);
  const file = once(`${how} ${parent} ${specifier}`, () => resolveModule(specifier, parent, how));
  return isShared ? SHARED + file : file;
}

const isCode = (file: string): boolean =>
  file !== HARNESS && !/^(?:node|shared):|\.(?:json|node)$/.test(file);

const compiled = (file: string): Compiled =>
  once(file, () =>
    compile(file, (specifier) => (running.program as Program).modules.importLater(specifier, file)),
  );

const importsOf = (file: string): readonly string[] =>
  isCode(file) ? compiled(file).imports.map((specifier) => fileOf(specifier, file, 'import')) : [];

/** Whether it has a top-level `await`, or imports a module that does. */
function waits(file: string): boolean {
  const { program } = running;
  return once(`waits ${file}`, () => {
    const all = new Set([file]);
    running.program = program;
    for (const each of all) for (const imported of importsOf(each)) all.add(imported);
    return [...all].some((each) => isCode(each) && compiled(each).awaits);
  });
}

export class Modules {
  readonly descriptions = new Map<string, AnyPrograms>();
  /** Whether the main module has not come to its end. */
  isLoading = false;
  readonly #program: Program;
  readonly #cache: Record<string, Module> = Object.create(null);
  readonly #namespaces = new Map<unknown, Exports>();
  readonly #loading = new Map<string, Promise<void>>();

  constructor(program: Program) {
    this.#program = program;
  }

  /** Gives what it exports. */
  async main(file: string): Promise<Exports> {
    this.isLoading = true;
    await this.#evaluate(file, []);
    this.isLoading = false;
    return this.#load(file);
  }

  async #evaluate(file: string, importers: readonly string[]): Promise<void> {
    const inTurn = async (): Promise<void> => {
      for (const each of importsOf(file)) {
        if (!waits(each)) this.#load(each);
        else if (!importers.includes(each)) await this.#evaluate(each, [...importers, file]);
      }
      this.#load(file);
      await this.#cache[file]?.done;
    };
    if (!waits(file)) return void this.#load(file);
    if (!this.#loading.has(file)) this.#loading.set(file, inTurn());
    return this.#loading.get(file);
  }

  /** `import()` has to give a module of V8. */
  async importLater(specifier: string, parent: string): Promise<unknown> {
    await undefined;
    const file = fileOf(specifier, parent, 'import');
    await this.#evaluate(file, []);
    const exports = this.#import(file, false);
    const names = Object.keys(exports);
    const module = new vm.SyntheticModule(names, () => {
      for (const name of names) module.setExport(name, exports[name]);
    });
    await module.link(() => module);
    await module.evaluate();
    return module;
  }

  /** What `import` sees. The default export of CommonJS is all of it, unless TypeScript would say otherwise. */
  #import(file: string, isLoose: boolean): Exports {
    const exports = this.#load(file);
    if (
      isCode(file)
      && (compiled(file).format !== 'commonjs' || (isLoose && exports?.['__esModule']))
    )
      return exports;
    const namespace =
      this.#namespaces.get(file)
      ?? Object.defineProperty({ default: exports }, '__esModule', { value: true });
    for (const name of this.#namespaces.has(file) ? [] : Object.keys(Object(exports))) {
      if (!Object.hasOwn(namespace, name))
        Object.defineProperty(namespace, name, { enumerable: true, get: () => exports[name] });
    }
    this.#namespaces.set(file, namespace);
    return namespace;
  }

  #load(file: string): Exports {
    // The type of `console` has no index signature.
    if (file === 'node:console') return console as unknown as Exports;
    if (file.startsWith('node:')) return once(file, () => keepShared(builtIn<Exports>(file)));
    if (file === HARNESS) {
      const definePrograms = (description: AnyPrograms) => {
        this.descriptions.set(description.name, description);
        return { description };
      };
      return { observe, definePrograms, redisStandIn: {} };
    }
    if (file.startsWith(SHARED)) return once(file, () => builtIn(file.slice(SHARED.length)));
    if (file.endsWith('.node')) return once(file, () => loadNative(file));
    return (this.#cache[file] ?? this.#run(file)).exports;
  }

  #run(file: string): Module {
    const path = dirname(file);
    const module = {
      id: file,
      filename: file,
      path,
      paths: [join(path, 'node_modules')],
      children: [],
      exports: {},
      loaded: false,
    };
    this.#cache[file] = module;
    try {
      if (isCode(file)) this.#call(compiled(file), module);
      else
        module.exports = JSON.parse(
          once(file, () => readFileSync(file, 'utf8').replace(/^\uFEFF/, '')),
        );
    } catch (error) {
      delete this.#cache[file];
      throw error;
    }
    module.loaded = true;
    return module;
  }

  #call({ run, format, awaits }: Compiled, module: Module): void {
    const { filename } = module;
    const require = this.requireFor(filename);
    const main = this.#program.command.file;
    Object.assign(module, { require, parent: filename === main ? null : this.#cache[main] });
    if (format === 'commonjs') {
      run.call(module.exports, module.exports, require, module, filename, dirname(filename));
      return;
    }
    const meta = {
      ...{
        url: pathToFileURL(filename).href,
        filename,
        dirname: dirname(filename),
        main: filename === main,
      },
      resolve: (specifier: string) => outside(() => import.meta.resolve(specifier, meta.url)),
    };
    const topLevel = (body: () => Promise<Exports>): void => {
      module.done = body().then(
        (own) =>
          void Object.defineProperties(module.exports, Object.getOwnPropertyDescriptors(own)),
      );
    };
    if (awaits) Object.defineProperty(module.exports, '__esModule', { value: true });
    const isLoose = format === 'loose';
    const load = (specifier: string) =>
      this.#import(fileOf(specifier, filename, 'import'), isLoose);
    const [own, name, folder] = isLoose ? [require, filename, meta.dirname] : [];
    run(undefined, own, module, name, folder, load, meta, topLevel);
  }

  requireFor(parent: string): object {
    const resolve = (specifier: string): string => fileOf(specifier, parent, 'require');
    const require = (specifier: string): unknown => {
      const exports = this.#load(resolve(specifier));
      return exports?.['__esModule'] && 'module.exports' in exports
        ? exports['module.exports']
        : exports;
    };
    const main = this.#cache[this.#program.command.file];
    return Object.assign(require, { resolve, main, cache: this.#cache, extensions: {} });
  }
}

replace(builtIn('node:module'), 'createRequire', ({ program }, parent: string | URL) =>
  program.modules.requireFor(
    /^file:/.test(String(parent)) ? fileURLToPath(parent) : String(parent),
  ),
);
