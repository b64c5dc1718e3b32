/**
 * # The compiled project with a mutant patched in
 *
 * Each mutant has a temporary folder with the modules that it patches, and all that depend on them;
 * these are loaded anew. They import the other modules from the compiled project itself, so that a
 * thread which tries several mutants loads those once. The project itself is never touched.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { transformWithOxc } from 'vite';
import { applyPatch, type Patch } from './mutant.ts';

/** The compiled form of this module lies in dist/harness/testing/mutants. */
const DIST = fileURLToPath(new URL('../../../', import.meta.url));
const ROOT = join(DIST, '..');

/** A module of the project that a compiled one imports, by its path from there; no text that looks so. */
const IMPORT = /((?:^(?:import|export) (?:[^'"=]*from )?|\bimport\()['"])(\.[^'"]+)(?=['"])/gm;

const compiled = (file: string): string => file.replace(/\.ts$/, '.js');

export class PatchedBuild {
  readonly #folder = mkdtempSync(join(tmpdir(), 'ironfleet-mutants-'));
  readonly #main: string;
  /** All modules of the program, with those that import them. */
  readonly #importers = new Map<string, string[]>();
  #count = 0;

  /** Of the program that begins with this compiled module, a path from `dist`. */
  constructor(main: string) {
    process.once('exit', () => rmSync(this.#folder, { recursive: true, force: true }));
    symlinkSync(join(ROOT, 'package.json'), join(this.#folder, 'package.json'));
    symlinkSync(join(ROOT, 'node_modules'), join(this.#folder, 'node_modules'));
    this.#main = main;
    this.#importers.set(main, []);
    for (const module of this.#importers.keys()) {
      for (const [, , path] of readFileSync(join(DIST, module), 'utf8').matchAll(IMPORT)) {
        const imported = join(dirname(module), path as string);
        const others = this.#importers.get(imported);
        if (others === undefined) this.#importers.set(imported, [module]);
        else others.push(module);
      }
    }
  }

  /** The source files of the program that are in a folder, or the one of this name. */
  filesIn(path: string): readonly string[] {
    return [...this.#importers.keys()]
      .map((module) => module.replace(/\.js$/, '.ts'))
      .filter((file) => file === path || file.startsWith(`${path}/`))
      .sort();
  }

  /**
   * Patches a mutant in while `run` goes on, which is given where the program begins. Throws if a
   * patch does not fit its source.
   */
  async with<T>(patches: readonly Patch[], run: (main: URL) => Promise<T>): Promise<T> {
    const sources = new Map<string, string>();
    for (const patch of patches) {
      const source = sources.get(patch.file) ?? readFileSync(join(ROOT, patch.file), 'utf8');
      sources.set(patch.file, applyPatch(patch, source));
    }
    return this.withSources(sources, run);
  }

  /** The same with these sources in the place of those of some files. */
  async withSources<T>(
    sources: ReadonlyMap<string, string>,
    run: (main: URL) => Promise<T>,
  ): Promise<T> {
    const folder = join(this.#folder, String(this.#count++));
    const changed = new Map<string, string>();
    for (const [file, source] of sources) changed.set(compiled(file), await compile(file, source));
    const own = this.#dependents([...changed.keys(), this.#main]);
    try {
      for (const at of new Set([...own].map(dirname))) {
        mkdirSync(join(folder, at), { recursive: true });
      }
      for (const module of own) {
        const code = changed.get(module) ?? readFileSync(join(DIST, module), 'utf8');
        writeFileSync(join(folder, module), linked(module, code, own));
      }
      return await run(pathToFileURL(join(folder, this.#main)));
    } finally {
      await rm(folder, { recursive: true, force: true });
    }
  }

  /** These modules and all that depend on them. */
  #dependents(modules: readonly string[]): ReadonlySet<string> {
    const found = new Set(modules);
    for (const module of found) {
      for (const importer of this.#importers.get(module) ?? []) found.add(importer);
    }
    return found;
  }
}

/** The code of a module that imports the project's modules, but for the mutant's own. */
const linked = (module: string, code: string, own: ReadonlySet<string>): string =>
  code.replace(IMPORT, (whole: string, before: string, path: string) => {
    const imported = join(dirname(module), path);
    return own.has(imported) ? whole : before + pathToFileURL(join(DIST, imported)).href;
  });

async function compile(file: string, source: string): Promise<string> {
  const typescript = { rewriteImportExtensions: true } as const;
  return (await transformWithOxc(source, join(ROOT, file), { sourcemap: false, typescript })).code;
}
