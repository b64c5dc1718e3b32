/**
 * # The modules that add released names to classes
 *
 * `members.json` maps a class to the names that its instance members had in a release, and each to its current name:
 *
 *     "impl/network/peer#Peer": { "oldName": "newName" }
 *
 * Each class gets a module below `dist/members` that adds these names. A released import path loads those of all classes
 * that it depends on. The entry points load none, so a member that they expose cannot be renamed.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { type ESTree, parseSync } from 'vite';
import { dependenciesOf } from './exportedNames.ts';

type Aliases = Readonly<Record<string, string>>;

export type MemberTable = Readonly<Record<string, Aliases>>;

const memberPath = (key: string): string => `members/${key.replace('#', '.')}`;

/** The specifier by which one module imports another. Both are paths from `dist`, without extension. */
export const specifier = (from: string, to: string): string =>
  `'${posix.relative(posix.dirname(`/${from}`), `/${to}.js`)}'`;

/** Returns the text of each file by its path from `dist`. Throws if a row names no public member. */
export function memberModules(root: string, members: MemberTable): ReadonlyMap<string, string> {
  const files = new Map<string, string>();
  for (const [key, aliases] of Object.entries(members)) {
    const [module = '', name = ''] = key.split('#');
    const path = memberPath(key);
    const declaration = formatInterface(join(root, `${module}.ts`), name, aliases);
    const from = specifier(path, module);
    files.set(`${path}.d.ts`, `import ${from};\ndeclare module ${from} {\n${declaration}}\n`);
    files.set(
      `${path}.js`,
      `import { aliasMembers } from ${specifier(path, 'harness/released/aliasMembers')};\n`
        + `import { ${name} } from ${from};\n`
        + `aliasMembers(${name}, ${JSON.stringify(aliases)});\n`,
    );
  }
  return files;
}

/** The member modules of the classes that these modules depend on, as paths from `dist`. */
export function memberModulesFor(
  root: string,
  members: MemberTable,
  modules: readonly string[],
  includeTypes: boolean,
): readonly string[] {
  const sourceOf = (module: string): string => join(root, `${module}.ts`);
  const dependencies = dependenciesOf(modules.map(sourceOf), includeTypes);
  return Object.keys(members)
    .filter((key) => dependencies.has(sourceOf(key.replace(/#.*/, ''))))
    .map(memberPath);
}

/** An interface that merges with the class, and declares the released names. */
function formatInterface(file: string, className: string, aliases: Aliases): string {
  const { typeParameters, body } = parseClass(file, className);
  const parameters = typeParameters?.params.map(({ name }) => name.name).join(', ');
  const type = parameters === undefined ? className : `${className}<${parameters}>`;
  const memberNamed = (name: string) =>
    body.body.find(
      (member) => 'key' in member && member.key.type === 'Identifier' && member.key.name === name,
    );
  const lines = Object.entries(aliases).map(([releasedName, name]) => {
    const member = memberNamed(name);
    if (member === undefined) throw new Error(`members.json: ${className} has no member ${name}`);
    if (memberNamed(releasedName) !== undefined) {
      throw new Error(`members.json: ${className} must not reuse the name ${releasedName}`);
    }
    const target = `${type}['${name}']`;
    // Only a method can be overridden by a method, but `Parameters` would erase type parameters.
    const isPlainMethod =
      member.type === 'MethodDefinition'
      && member.kind === 'method'
      && !member.value.typeParameters;
    const declaration = isPlainMethod
      ? `    ${releasedName}(...args: globalThis.Parameters<${target}>): ReturnType<${target}>;\n`
      : `    ${releasedName}: ${target};\n`;
    return `    /** @deprecated Use \`${name}\`. */\n${declaration}`;
  });
  return `  interface ${type} {\n${lines.join('')}  }\n`;
}

export function parseClass(file: string, name: string, table = 'members.json'): ESTree.Class {
  const source = existsSync(file) ? readFileSync(file, 'utf8') : '';
  for (const statement of parseSync(file, source).program.body) {
    const declaration = statement.type === 'ExportNamedDeclaration' ? statement.declaration : null;
    if (declaration?.type === 'ClassDeclaration' && declaration.id?.name === name)
      return declaration;
  }
  throw new Error(`${table}: ${file} exports no class ${name}`);
}
