/** # Read-only access to a project for `ironfleet init`. Runs none of its code, and never opens `.env`. */
import { type Dirent, existsSync, readdirSync, statSync } from 'node:fs';
import { join, posix, relative, resolve } from 'node:path';
import { createPathsMatcher, parseTsconfig, type TsConfigJsonResolved } from 'get-tsconfig';
import { firstIssue } from '../../../impl/support/firstIssue.ts';
import { withSlashes } from '../../../impl/support/slashes.ts';
import { printWarning } from '../../../impl/support/typedPath.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { readJsonFile, readTextFile } from '../../../impl/support/userFile.ts';
import { EncodingError } from '../../../impl/support/userText.ts';
import { z } from '../../../impl/zod.ts';

const strings = z.record(z.string(), z.string()).default({});

const manifest = z.object({
  name: z.string().optional(),
  type: z.string().optional(),
  main: z.string().optional().catch(undefined),
  imports: z.record(z.string(), z.unknown()).catch({}),
  scripts: strings,
  dependencies: strings,
  devDependencies: strings,
  workspaces: z
    .union([
      z.array(z.string()),
      z.object({ packages: z.array(z.string()) }).transform((all) => all.packages),
    ])
    .catch([]),
});

/** The notes that `init` prints about the description that it writes. */
export interface InitNotes {
  /** What the project uses and the simulation lacks. */
  readonly obstacles: string[];
  /** Each guess, with its source. */
  readonly guesses: string[];
  /** Tasks and checks that remain for the user. */
  readonly todos: string[];
}

const MAX_FOLDERS = 2_000;
const MAX_SOURCES = 2_000;
const MAX_LISTED_FILES = 50_000;
const MAX_BYTES = 500_000;

/** JavaScript and TypeScript files, except declarations, tests, minified code and the description `ironfleet.*`. */
const SOURCE = /(?<!\.(?:d|test|spec|min)|^ironfleet)\.[cm]?[jt]s$/;
const SCRIPT_OR_EXTENSIONLESS = /(?:\.[cm]?[jt]s|(?:^|\/)[^./]+)$/;
const IGNORED_FOLDER =
  /(?:^|\/)(?:\.[^/]*|node_modules|dist|generated|tests?|e2e|__\w+__)$|^(?:build|out|coverage|public)$/;
const MODULE_SUFFIXES = [
  '',
  '.js',
  '.ts',
  '.mjs',
  '.mts',
  '.cjs',
  '.cts',
  '/index.js',
  '/index.ts',
];

function entriesOf(folder: string): readonly Dirent[] {
  try {
    return readdirSync(folder, { withFileTypes: true }).sort((a, b) => (a.name < b.name ? -1 : 1));
  } catch {
    // An unreadable folder only means less evidence for the guesses.
    return [];
  }
}

function statOf(path: string) {
  try {
    return statSync(path);
  } catch {
    return undefined;
  }
}

function readManifest(folder: string): z.infer<typeof manifest> {
  const file = join(folder, 'package.json');
  if (!existsSync(file)) {
    throw new UsageError(
      `There is no ${file}; run \`ironfleet init\` in the folder of your backend, or name that folder`,
    );
  }
  try {
    return manifest.parse(readJsonFile(file, Number.POSITIVE_INFINITY));
  } catch (error) {
    const reason = error instanceof z.ZodError ? firstIssue(error) : (error as Error).message;
    throw new UsageError(`Could not read ${file}: ${reason}. Correct it, and try again`);
  }
}

/** A Node project on disk. Paths are relative to its folder, and use forward slashes. */
export class NodeProject {
  readonly folder: string;
  readonly manifest: z.infer<typeof manifest>;
  readonly #skipped = new Set<string>();
  #files: readonly string[] | undefined;
  #tsconfig: TsConfigJsonResolved | undefined;
  #aliases: ((specifier: string) => string[]) | null | undefined;
  #sources: ReadonlyMap<string, string> | undefined;

  /** Throws a UsageError if the folder has no usable package.json. */
  constructor(folder: string) {
    this.folder = folder;
    this.manifest = readManifest(folder);
  }

  /** Returns the first of these packages that the project depends on. */
  dependency(...names: readonly string[]): string | undefined {
    const { dependencies, devDependencies } = this.manifest;
    return names.find((name) => name in dependencies || name in devDependencies);
  }

  isFile = (path: string): boolean => statOf(join(this.folder, path))?.isFile() === true;

  /** The names in a folder; none if it does not exist. */
  list = (path: string): readonly string[] =>
    entriesOf(join(this.folder, path)).map(({ name }) => name);

  /** The names of the files in a folder. Links are left out, as one may lead to `.env`. */
  filesIn = (path: string): readonly string[] =>
    entriesOf(join(this.folder, path)).flatMap((entry) => (entry.isFile() ? entry.name : []));

  /** Empty for a file that is missing, unreadable or large. Warns once of a file that is not text. */
  read(path: string, maxBytes = MAX_BYTES): string {
    const file = join(this.folder, path);
    try {
      return this.#skipped.has(file) ? '' : readTextFile(file, maxBytes);
    } catch (error) {
      if (error instanceof EncodingError) {
        this.#skipped.add(file);
        printWarning(`Skipped ${file}: ${error.message}`);
      }
      return '';
    }
  }

  /** Returns `undefined` for a file that is missing or does not match the schema. */
  json<Content>(path: string, schema: z.ZodType<Content>): Content | undefined {
    try {
      return schema.parse(JSON.parse(this.read(path)));
    } catch {
      return undefined;
    }
  }

  /** The folder in which a package is installed, or will be. A monorepo may hoist it. */
  packageFolder(name: string): string {
    const folders = ['', '../', '../../'].map((parent) => `${parent}node_modules/${name}`);
    return folders.find((each) => this.isFile(`${each}/package.json`)) ?? `node_modules/${name}`;
  }

  get tsconfig(): TsConfigJsonResolved {
    const name = ['tsconfig.build.json', 'tsconfig.json', 'jsconfig.json'].find(this.isFile);
    try {
      this.#tsconfig ??= name === undefined ? {} : parseTsconfig(join(this.folder, name));
      this.#aliases ??= createPathsMatcher({
        path: resolve(this.folder, 'tsconfig.json'),
        config: this.#tsconfig,
      });
    } catch {
      // It may extend a package that is not installed yet.
      this.#tsconfig ??= {};
    }
    return this.#tsconfig;
  }

  /** Resolves an import to a module of the project, also by `paths` of tsconfig.json and `imports` of package.json. */
  resolve(specifier: string, parent: string): string | undefined {
    // For example, the import "#lib/*": "./src/*.js" maps `#lib/db` to `./src/db.js`.
    const subpaths = Object.entries(this.manifest.imports).flatMap(([pattern, target]) => {
      const [start = '', end = ''] = pattern.split('*');
      const isMatch = pattern.includes('*')
        ? specifier.startsWith(start) && specifier.endsWith(end)
        : specifier === pattern;
      const part = specifier.slice(start.length, specifier.length - end.length);
      return isMatch && typeof target === 'string' ? target.replace('*', () => part) : [];
    });
    // The getter `tsconfig` must run first, because it sets `#aliases`.
    const aliases = (this.tsconfig.compilerOptions && this.#aliases?.(specifier)) ?? [];
    const paths = specifier.startsWith('.')
      ? [posix.join(parent, '..', specifier)]
      : [...subpaths, ...aliases.map((path) => withSlashes(relative(this.folder, path)))];
    return paths
      .filter((path) => !path.includes('node_modules'))
      .map((path) => (path.endsWith('.json') && this.isFile(path) ? path : this.moduleAt(path)))
      .find(Boolean);
  }

  /** Resolves a path to a module, as `require` or TypeScript would. */
  moduleAt(path: string): string | undefined {
    return [...MODULE_SUFFIXES.map((suffix) => path + suffix), path.replace(/js$/, 'ts')]
      .map((each) => posix.normalize(each))
      .find((each) => SCRIPT_OR_EXTENSIONLESS.test(each) && this.isFile(each));
  }

  /** The project's source code by path, without comment lines, in breadth-first order. */
  get sources(): ReadonlyMap<string, string> {
    this.#sources ??= new Map(
      this.files
        .filter((path) => SOURCE.test(posix.basename(path)) || path === 'bin/www')
        .slice(0, MAX_SOURCES)
        .map((path) => [path, this.read(path).replace(/^[ \t]*(?:\/\/|\/?\*).*/gm, '')]),
    );
    return this.#sources;
  }

  mentions = (text: string): boolean =>
    [...this.sources.values()].some((code) => code.includes(text));

  /** The project's files in breadth-first order, without tests, build output and other packages. */
  get files(): readonly string[] {
    if (this.#files) return this.#files;
    const folders: string[] = ['.'];
    const files: string[] = [];
    // The loop also visits the folders that it adds.
    for (const folder of folders) {
      const entries = entriesOf(join(this.folder, folder));
      if (folder !== '.' && entries.some(({ name }) => name === 'package.json')) continue;
      for (const entry of entries) {
        const path = posix.join(folder, entry.name);
        if (entry.isFile() && files.length < MAX_LISTED_FILES) files.push(path);
        if (entry.isDirectory() && !IGNORED_FOLDER.test(path) && folders.length < MAX_FOLDERS)
          folders.push(path);
      }
    }
    this.#files = files;
    return files;
  }

  /** The folders of its workspaces. Only patterns that end in stars are expanded. */
  get workspaces(): readonly string[] {
    const pnpmPatterns = this.read('pnpm-workspace.yaml').matchAll(/^\s*-\s*['"]?([^'"\s#]+)/gm);
    return [...this.manifest.workspaces, ...Array.from(pnpmPatterns, ([, pattern = '']) => pattern)]
      .flatMap((pattern) => {
        const parent = pattern.replace(/(?:\/?\*+)+$/, '');
        const names = parent === pattern ? [''] : this.list(parent);
        return names.map((name) => posix.join(parent, name));
      })
      .filter((folder) => folder !== '.' && this.isFile(`${folder}/package.json`));
  }
}
