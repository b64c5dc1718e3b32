/**
 * # The compiled project with a mutant patched in
 *
 * Each mutant gets a temporary folder with copies of the patched modules and all their dependents, which are loaded
 * afresh. They import all other modules from `dist`, so a thread that runs several mutants loads those only once. The
 * project itself is never modified.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { transformWithOxc } from 'vite';
import { applyPatch, type Patch } from './mutant.ts';

/** This module is compiled to dist/harness/dev/mutants. */
const DIST = fileURLToPath(new URL('../../../', import.meta.url));
const ROOT = join(DIST, '..');

/** Matches relative imports in compiled code, but not strings that merely look like imports. */
const IMPORT = /((?:^(?:import|export) (?:[^'"=]*from )?|\bimport\()['"])(\.[^'"]+)(?=['"])/gm;

export const compiledPath = (file: string): string => file.replace(/\.ts$/, '.js');

/** Makes the commands of a copy of the project load its compiled files. The archive and the bundle would lack a patch. */
export const startFromFiles = (root: string): void =>
  writeFileSync(join(root, 'dist/harness/cli.js'), "#!/usr/bin/env node\nimport './main.js';\n");

export class PatchedBuild {
  readonly #folder = mkdtempSync(join(tmpdir(), 'ironfleet-mutants-'));
  readonly #main: string;
  readonly #others: readonly string[];
  /** Maps each module of the program to its importers. */
  readonly #importers = new Map<string, string[]>();
  #count = 0;

  /** `main` is the program's compiled entry point, relative to `dist`. The `others` are copied along with it. */
  constructor(main: string, ...others: readonly string[]) {
    process.once('exit', () => rmSync(this.#folder, { recursive: true, force: true }));
    symlinkSync(join(ROOT, 'package.json'), join(this.#folder, 'package.json'));
    symlinkSync(join(ROOT, 'node_modules'), join(this.#folder, 'node_modules'));
    this.#main = main;
    this.#others = others;
    for (const module of [main, ...others]) this.#importers.set(module, []);
    for (const module of this.#importers.keys()) {
      for (const [, , path] of readFileSync(join(DIST, module), 'utf8').matchAll(IMPORT)) {
        const imported = join(dirname(module), path as string);
        const importers = this.#importers.get(imported);
        if (importers === undefined) this.#importers.set(imported, [module]);
        else importers.push(module);
      }
    }
  }

  /** Returns the program's source files at `path`, which is a folder or a file. */
  filesIn(path: string): readonly string[] {
    return [...this.#importers.keys()]
      .map((module) => module.replace(/\.js$/, '.ts'))
      .filter((file) => file === path || file.startsWith(`${path}/`))
      .sort();
  }

  /**
   * Calls `run` with the entry point of a patched build, which is deleted afterwards. Throws if a patch does not apply.
   */
  async with<T>(patches: readonly Patch[], run: (main: URL) => Promise<T>): Promise<T> {
    const sources = new Map<string, string>();
    for (const patch of patches) {
      const source = sources.get(patch.file) ?? readFileSync(join(ROOT, patch.file), 'utf8');
      sources.set(patch.file, applyPatch(patch, source));
    }
    return this.withSources(sources, run);
  }

  /** Like `with`, but replaces entire source files. */
  async withSources<T>(
    sources: ReadonlyMap<string, string>,
    run: (main: URL) => Promise<T>,
  ): Promise<T> {
    const folder = join(this.#folder, String(this.#count++));
    const changed = new Map<string, string>();
    for (const [file, source] of sources)
      changed.set(compiledPath(file), await compile(file, source));
    const copied = this.#dependents([...changed.keys(), this.#main, ...this.#others]);
    try {
      for (const directory of new Set([...copied].map(dirname))) {
        mkdirSync(join(folder, directory), { recursive: true });
      }
      for (const module of copied) {
        const code = changed.get(module) ?? readFileSync(join(DIST, module), 'utf8');
        writeFileSync(join(folder, module), rewriteImports(module, code, copied));
      }
      return await run(pathToFileURL(join(folder, this.#main)));
    } finally {
      await rm(folder, { recursive: true, force: true });
    }
  }

  /** These modules and all that depend on them. */
  #dependents(modules: readonly string[]): ReadonlySet<string> {
    const dependents = new Set(modules);
    for (const module of dependents) {
      for (const importer of this.#importers.get(module) ?? []) dependents.add(importer);
    }
    return dependents;
  }
}

/** Redirects a module's imports to `dist`, except imports of the copied modules. */
const rewriteImports = (module: string, code: string, copied: ReadonlySet<string>): string =>
  code.replace(IMPORT, (match: string, before: string, path: string) => {
    const imported = join(dirname(module), path);
    return copied.has(imported) ? match : before + pathToFileURL(join(DIST, imported)).href;
  });

export async function compile(file: string, source: string): Promise<string> {
  const typescript = { rewriteImportExtensions: true } as const;
  return (await transformWithOxc(source, join(ROOT, file), { sourcemap: false, typescript })).code;
}
