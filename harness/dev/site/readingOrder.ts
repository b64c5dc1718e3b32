/**
 * # The reading order
 *
 * `harness/docs/reading.md` lists the modules to read, in order, and each may list further modules in its header. The
 * site follows these lists, so the order is defined only once.
 */
import { posix } from 'node:path';
import { PAGES, read, titleOf } from './sources.ts';
import type { ParsedModule } from './syntax.ts';

export interface Chapter {
  readonly title: string;
  readonly paths: readonly string[];
}

const READING_ORDER_FILE = `${PAGES}/reading.md`;

/**
 * Returns one chapter per list under "Reading order": the linked modules, each followed by the modules in its header.
 */
export function chapters(moduleAt: (path: string) => ParsedModule): readonly Chapter[] {
  const text = /^## Reading order\n([\s\S]*?)^## /m.exec(read(READING_ORDER_FILE))?.[1];
  if (text === undefined) throw new Error(`${READING_ORDER_FILE} has no reading order`);
  const lists = text.split(/\n(?=1\. )/).slice(1);
  return lists.map((list) => {
    const [items = ''] = list.split('\n\n', 1);
    const paths = Array.from(items.matchAll(/\]\(([^)#]+\.ts)\)/g), ([, link = '']) =>
      posix.join(PAGES, link),
    ).flatMap((path) => [path, ...modulesListedIn(path, moduleAt(path).text)]);
    const specification = paths.find((path) => path.endsWith('/service.ts')) ?? '';
    return { title: titleOf(specification), paths: [...new Set(paths)] };
  });
}

/** Returns the modules listed in a module's header, in order. */
export function modulesListedIn(path: string, text: string): readonly string[] {
  const [header = ''] = text.split('*/', 1);
  return [...header.matchAll(/^ \* (?:\d+\.|-) `([\w/]+\.ts)`: /gm)].map(([, name = '']) =>
    posix.join(posix.dirname(path), name),
  );
}

/** Returns the modules that define a service's invariants, in the order of its `invariants` table. */
export function invariantModules(
  folder: string,
  moduleAt: (path: string) => ParsedModule,
): readonly string[] {
  const path = posix.join(folder, 'invariants.ts');
  const { declarations, references, imported } = moduleAt(path);
  const table = declarations.find(({ names }) => names.includes('invariants'));
  const parts = references
    .filter(({ start }) => table !== undefined && table.start < start && start < table.end)
    .map(({ name }) => imported.get(name)?.[0] ?? path)
    .filter(
      (part) => part.startsWith(posix.join(folder, 'invariants/')) && !part.endsWith('/terms.ts'),
    );
  return [path, ...parts];
}
