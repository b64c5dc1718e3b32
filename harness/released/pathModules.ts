/**
 * # The modules at released import paths
 *
 * `paths.json` maps each released import path to a current module. The path exports all of that module, with its
 * default export.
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
import { type ExportKind, exportedNames, parseModule } from './exportedNames.ts';
import { type MemberTable, memberModulesFor, specifier } from './memberModules.ts';

type Table<Value> = Readonly<Record<string, Value>>;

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
  paths: Table<string>,
  names: Table<Table<string>>,
  members: MemberTable = {},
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
    const kind = parseModule(source).own.get('default');
    const defaults = kind ? [{ releasedName: 'default', module, name: 'default', kind }] : [];
    const byName = new Map(
      [...defaults, ...reexportsOf(source)].map((each) => [each.releasedName, each]),
    );
    const all = [...byName.values()];
    const values = all.filter((each) => each.kind === 'value');
    const format = (reexports: readonly Reexport[], includeTypes: boolean): string => {
      const modules = [module, ...reexports.map((each) => each.module)];
      const imports = memberModulesFor(root, members, modules, includeTypes);
      return formatModule(`exports/${path}`, module, reexports, imports);
    };
    files.set(`${path}.js`, format(values, false));
    files.set(`${path}.d.ts`, format(all, true));
  }
  for (const file of unused) {
    problems.push(`names.json: no path in paths.json leads to ${relative(root, file)}`);
  }
  if (problems.length === 0) return files;
  throw new Error(`The tables in harness/released do not fit the sources:\n${problems.join('\n')}`);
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

function formatModule(
  path: string,
  module: string,
  reexports: readonly Reexport[],
  imports: readonly string[],
): string {
  const from = (target: string): string => `from ${specifier(path, target)};\n`;
  const named = reexports.map(({ releasedName, module: target, name, kind }) => {
    const alias = name === releasedName ? '' : ` as ${releasedName}`;
    return `export ${kind === 'type' ? 'type ' : ''}{ ${name}${alias} } ${from(target)}`;
  });
  const sideEffects = imports.map((target) => `import ${specifier(path, target)};\n`);
  return [`export * ${from(module)}`, ...named, ...sideEffects].join('');
}
