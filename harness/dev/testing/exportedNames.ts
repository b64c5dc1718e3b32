/** # The exports of a module, read from its text without running it */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parseSync } from 'vite';

/** A `type` does not exist at run time. A `value` does, and may be a type as well. */
export type ExportKind = 'value' | 'type';

interface ParsedModule {
  /** The names that the file itself lists. */
  readonly own: ReadonlyMap<string, ExportKind>;
  /** The files after `export * from`. */
  readonly stars: readonly string[];
}

const cache = new Map<string, ParsedModule>();

/** The file is a source, a built module or a declaration file. */
function parseModule(file: string): ParsedModule {
  const cached = cache.get(file);
  if (cached !== undefined) return cached;
  const { module, errors } = parseSync(file, readFileSync(file, 'utf8'), { sourceType: 'module' });
  if (errors[0] !== undefined) throw new Error(`${file}: ${errors[0].message}`);
  const own = new Map<string, ExportKind>();
  const stars: string[] = [];
  const entries = module.staticExports.flatMap((statement) => statement.entries);
  for (const { exportName, moduleRequest, isType } of entries) {
    if (exportName.kind === 'None' && moduleRequest !== null) {
      const target = join(dirname(file), moduleRequest.value);
      stars.push(file.endsWith('.d.ts') ? target.replace(/\.[jt]s$/, '.d.ts') : target);
    } else {
      const name = exportName.name ?? 'default';
      if (own.get(name) !== 'value') own.set(name, isType ? 'type' : 'value');
    }
  }
  const parsed = { own, stars };
  cache.set(file, parsed);
  return parsed;
}

/** Follows `export *`, which leaves out the default export. */
export function exportedNames(file: string): ReadonlyMap<string, ExportKind> {
  const { own, stars } = parseModule(file);
  const inherited = stars.flatMap((star) => [...exportedNames(star)]);
  return new Map([...inherited.filter(([name]) => name !== 'default'), ...own]);
}
