/**
 * # The modules at released import paths
 *
 * `paths.json` maps each released import path to a current module. The path exports exactly the names that
 * `exports.txt` lists for it, each marked as deprecated. So a new export of the module does not become public.
 *
 * `names.json` maps a current module to the names that it had in a release, and each name to its current name:
 *
 *     "impl/server/commonOptions": {
 *       "oldName": "newName",
 *       "announceStart": "impl/server/start#announceStart",
 *       "commonSettings": "harness/released/serverStart#commonSettings"
 *     }
 *
 * The first was renamed, the second has moved, the third has an adapter because its signature changed. Values and types
 * are written alike. A row holds for every path that leads to the module, also through `export *`, and takes precedence
 * over an export of the same name there. Its right side is an export of the sources, never another row.
 *
 * For `members.json`, see `memberModules.ts`.
 */
import { existsSync } from 'node:fs';
import { join, relative } from 'node:path';
import { withSlashes } from '../../impl/commandLine/slashes.ts';
import { type ExportKind, exportedNames, parseModule } from './exportedNames.ts';
import type { ExportList } from './exportList.ts';
import { type MemberTable, memberModulesFor, specifier } from './memberModules.ts';

type Table<Value> = Readonly<Record<string, Value>>;

/** The contents of the files of these names in `harness/released`. */
interface ReleasedTables {
  readonly exports: ExportList;
  readonly paths: Table<string>;
  readonly names: Table<Table<string>>;
  readonly members: MemberTable;
}

interface Reexport {
  readonly releasedName: string;
  readonly module: string;
  readonly name: string;
  readonly kind: ExportKind;
}

/**
 * Returns the text of each file below `dist/exports`, by its name. `root` is the folder of the sources. Throws an error
 * that lists every wrong row.
 */
export function pathModules(
  root: string,
  { exports, paths, names, members }: ReleasedTables,
): ReadonlyMap<string, string> {
  const problems: string[] = [];
  const sourceOf = (module: string): string => join(root, `${module}.ts`);
  const rows = new Map(
    Object.entries(names).map(([module, row]) => [
      sourceOf(module),
      resolveRow(module, row, sourceOf, problems),
    ]),
  );
  const unused = new Set(rows.keys());

  function reexportsOf(file: string): readonly Reexport[] {
    unused.delete(file);
    const { own, stars } = parseModule(file);
    const inherited = stars
      .flatMap(reexportsOf)
      .filter(({ releasedName }) => releasedName !== 'default' && !own.has(releasedName));
    return [...inherited, ...(rows.get(file) ?? [])];
  }

  const files = new Map<string, string>();
  for (const [path, module] of Object.entries(paths)) {
    const source = sourceOf(module);
    if (!existsSync(source)) {
      problems.push(`paths.json, ${path}: there is no ${module}.ts`);
      continue;
    }
    const released = exports.get(`ironfleet/${path}`);
    if (released === undefined) {
      problems.push(`paths.json, ${path}: no release had this path; export from an entry point`);
      continue;
    }
    const unchanged = [...exportedNames(source)].map(
      ([name, kind]): Reexport => ({ releasedName: name, module, name, kind }),
    );
    const all = selectReleased(module, released, [...unchanged, ...reexportsOf(source)], problems);
    const importsOf = (reexports: readonly Reexport[], includeTypes: boolean) => {
      const modules = [module, ...new Set(reexports.map((each) => each.module))];
      // The module is loaded even if no name comes from it, because it may be a program.
      return [module, ...memberModulesFor(root, members, modules, includeTypes)];
    };
    const values = all.filter((each) => each.kind === 'value');
    files.set(`${path}.js`, formatModule(path, values, importsOf(values, false), ''));
    files.set(`${path}.d.ts`, formatModule(path, all, importsOf(all, true), DEPRECATION));
  }
  for (const file of unused) {
    problems.push(
      `names.json: no path in paths.json leads to ${withSlashes(relative(root, file))}`,
    );
  }
  if (problems.length === 0) return files;
  throw new Error(
    `The tables in harness/released do not fit the sources:\n${[...new Set(problems)].join('\n')}`,
  );
}

/** Finds each released name among the candidates, of which the last takes precedence. */
function selectReleased(
  module: string,
  released: ReadonlyMap<string, ExportKind>,
  candidates: readonly Reexport[],
  problems: string[],
): readonly Reexport[] {
  return [...released].flatMap(([name, kind]) => {
    const found = candidates.findLast(({ releasedName }) => releasedName === name);
    if (found?.kind === 'value' || found?.kind === kind) return { ...found, kind };
    problems.push(
      `${module}.ts no longer exports the released ${kind} ${name}; export it again, or add `
        + `"${module}": { "${name}": "new/module#newName" } to names.json`,
    );
    return [];
  });
}

function resolveRow(
  owner: string,
  row: Table<string>,
  sourceOf: (module: string) => string,
  problems: string[],
): readonly Reexport[] {
  return Object.entries(row).flatMap(([releasedName, target]) => {
    const [module = '', name = ''] = target.includes('#') ? target.split('#') : [owner, target];
    const source = sourceOf(module);
    const kind = existsSync(source) ? exportedNames(source).get(name) : undefined;
    if (kind !== undefined) return { releasedName, module, name, kind };
    problems.push(`names.json, ${owner}, ${releasedName}: ${module}.ts does not export ${name}`);
    return [];
  });
}

/** TypeScript reports this tag only if it precedes a name inside the braces, and ignores it before `export`. */
const DEPRECATION = '/** @deprecated Internal path; use an entry point of the API reference. */ ';

function formatModule(
  path: string,
  reexports: readonly Reexport[],
  imports: readonly string[],
  comment: string,
): string {
  const specifierOf = (module: string): string => specifier(`exports/${path}`, module);
  const formatName = ({ releasedName, name, kind }: Reexport): string => {
    const alias = name === releasedName ? '' : ` as ${releasedName}`;
    return `  ${comment}${kind === 'type' ? 'type ' : ''}${name}${alias},\n`;
  };
  const statements = [...new Set(reexports.map(({ module }) => module))].map((module) => {
    const names = reexports.filter((each) => each.module === module).map(formatName);
    return `export {\n${names.join('')}} from ${specifierOf(module)};\n`;
  });
  return [...imports.map((module) => `import ${specifierOf(module)};\n`), ...statements].join('');
}
