/** # The project's files, and the pages of the site that show them */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { withSlashes } from '../../../impl/support/slashes.ts';
import { type ParsedModule, parseModule } from './syntax.ts';

const HERE = fileURLToPath(new URL('.', import.meta.url));
/** The project root, whether this module runs from source or from `dist`. */
export const ROOT = join(HERE, HERE.includes(join('dist', 'harness')) ? '../../../..' : '../../..');

/** The manual. */
export const PAGES = 'harness/docs';
export const CONTENTS = `${PAGES}/README.md`;
export const HOME = 'README.md';

export const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');

/** Lists the files with this suffix in a folder, recursively. */
export const filesIn = (folder: string, suffix: string): readonly string[] =>
  readdirSync(join(ROOT, folder), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.name.endsWith(suffix))
    .map((entry) => withSlashes(relative(ROOT, join(entry.parentPath, entry.name))))
    .sort();

/** Lists the modules in a folder, excluding tests. */
export const modulesIn = (folder: string): readonly string[] =>
  filesIn(folder, '.ts').filter((path) => !path.endsWith('.test.ts'));

/** Returns the URL path of a file's page, without an extension. */
export const addressOf = (path: string): string =>
  path
    .replace(CONTENTS, 'manual')
    .replace(`${PAGES}/`, '')
    .replace(/\/index\.ts$/, '/index-ts')
    .replace(/README\.md$/, 'index')
    .replace(/\.(?:ts|md)$/, '')
    .replace(/\.(\w+)$/, '-$1');

/** The files that have a page on the site, with a cache of parsed modules. */
export class Sources {
  readonly #modules = new Map<string, ParsedModule>();
  readonly #shown: ReadonlySet<string>;

  constructor(shown: Iterable<string>) {
    this.#shown = new Set(shown);
  }

  get paths(): readonly string[] {
    return [...this.#shown];
  }

  module(path: string): ParsedModule {
    const cached = this.#modules.get(path);
    if (cached !== undefined) return cached;
    const module = parseModule(path, read(path));
    this.#modules.set(path, module);
    return module;
  }

  /** Returns the URL of a file's page, or of a definition on it; `undefined` if the file has no page. */
  linkTo(path: string, name?: string): string | undefined {
    if (!this.#shown.has(path)) return undefined;
    return `/${addressOf(path)}${name === undefined ? '' : `#${name}`}`;
  }

  /** Returns the URL of the definition of a name used in a module, following imports. */
  definitionOf({ path, declarations, imported }: ParsedModule, name: string): string | undefined {
    const [from, original] = imported.get(name) ?? [path, name];
    if (from !== path) {
      return existsSync(join(ROOT, from)) && this.#shown.has(from)
        ? this.definitionOf(this.module(from), original)
        : undefined;
    }
    const isDeclaredHere = declarations.some(({ names }) => names.includes(name));
    return isDeclaredHere ? this.linkTo(path, name) : undefined;
  }
}

/** Returns the `# Title` of a page or of a module's header. */
export function titleOf(path: string): string {
  const title = /^(?:\/\*\*)?[ *\n]*# (.+?)(?: \*\/)?$/m.exec(read(path))?.[1];
  if (title === undefined) throw new Error(`${path} has no title`);
  return title;
}
