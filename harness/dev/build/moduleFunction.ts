/**
 * # An ES module as a function expression, for `harness/commands/start/archivedModules.ts`
 *
 * The function takes what stands for `import` statements, `import()` and `import.meta`, and returns the exports. All
 * that follows the first line keeps its line and column, except after an `import()`.
 *
 * Imports become constants. That is the same, because modules form no cycles and export no variables.
 */
import { posix } from 'node:path';
import {
  type AnyNode,
  type ExportNamedDeclaration,
  type Identifier,
  type ImportDeclaration,
  type Literal,
  parse,
} from 'acorn';
import { childrenOf, namesIn } from '../../prover/symbolic/syntax.ts';

export interface ModuleFunction {
  readonly source: string;
  /** The paths of the modules that it imports, statically or by a literal `import()`. */
  readonly imports: readonly string[];
}

/** Each is as long as what it replaces. */
const DYNAMIC_IMPORT = '$mport';
const IMPORT_META = '$importMeta';
const LINK = '$link';
const DEFAULT_EXPORT = 'const $default =';

const nameOf = (node: Identifier | Literal): string =>
  node.type === 'Identifier' ? node.name : String(node.value);

/** `path` is relative to `dist`. Only a module that no other imports may be `isAsync`, and have a top-level `await`. */
export const moduleFunction = (path: string, text: string, isAsync: boolean): ModuleFunction =>
  new Translation(path, text).toFunction(isAsync);

class Translation {
  readonly #path: string;
  readonly #text: string;
  readonly #imports: string[] = [];
  /** The statements that replace imports. They come first, as imports are hoisted. */
  readonly #links: string[] = [];
  /** The properties of the object of exports. */
  readonly #exports: string[] = [];
  readonly #edits: { readonly start: number; readonly end: number; readonly text: string }[] = [];
  #variables: readonly string[] = [];

  constructor(path: string, text: string) {
    this.#path = path;
    this.#text = text;
  }

  toFunction(isAsync: boolean): ModuleFunction {
    const { body } = parse(this.#text, { ecmaVersion: 'latest', sourceType: 'module' });
    // esbuild declares the constants of a bundle with `var`.
    this.#variables = body.flatMap((node) =>
      'kind' in node && node.kind === 'let' ? namesIn(node) : [],
    );
    for (const [index, statement] of body.entries()) {
      this.#removeComments(body[index - 1]?.end ?? 0, statement.start);
      this.#translateStatement(statement);
      // Visiting all nodes would take as long as parsing.
      if (/\bimport\s*[(.]/.test(this.#text.slice(statement.start, statement.end)))
        this.#translateExpressions(statement);
    }
    let code = '';
    let copied = 0;
    for (const { start, end, text } of this.#edits.toSorted((a, b) => a.start - b.start)) {
      code += this.#text.slice(copied, start) + text;
      copied = end;
    }
    const head = `${isAsync ? 'async ' : ''}function (${[LINK, DYNAMIC_IMPORT, IMPORT_META]})`;
    const start = `(${head} { 'use strict'; ${this.#links.join('')}`;
    const source = `${start}${code}${this.#text.slice(copied)}\nreturn { ${this.#exports} }; })`;
    return { source, imports: this.#imports };
  }

  #translateStatement(node: AnyNode): void {
    if (node.type === 'ImportDeclaration') this.#translateImport(node);
    else if (node.type === 'ExportNamedDeclaration') this.#translateExport(node);
    else if (node.type === 'ExportDefaultDeclaration') {
      if (node.declaration.type.endsWith('Declaration')) this.#reject('a default declaration');
      this.#edit(node.start, node.start + 'export default'.length, DEFAULT_EXPORT);
      this.#exports.push('default: $default');
    } else if (node.type === 'ExportAllDeclaration') {
      if (node.exported) this.#reject('`export * as`');
      const module = `${LINK}(${this.#resolve(node.source)})`;
      this.#links.push(`${module};`);
      // The module's own exports take precedence.
      this.#exports.unshift(`...${module}`);
      this.#blank(node.start, node.end);
    }
  }

  #translateImport(node: ImportDeclaration): void {
    const module = this.#resolve(node.source);
    const named: string[] = [];
    for (const specifier of node.specifiers) {
      const { name } = specifier.local;
      if (specifier.type === 'ImportSpecifier') named.push(`${nameOf(specifier.imported)}:${name}`);
      else {
        const isDefault = specifier.type === 'ImportDefaultSpecifier';
        this.#links.push(`const ${name}=${LINK}(${module},${isDefault});`);
      }
    }
    this.#links.push(`const{${named}}=${LINK}(${module});`);
    this.#blank(node.start, node.end);
  }

  #translateExport(node: ExportNamedDeclaration): void {
    const { declaration, source, specifiers } = node;
    if (declaration) {
      if ('kind' in declaration && declaration.kind !== 'const')
        this.#reject('an exported variable');
      this.#exports.push(...namesIn(declaration));
      this.#edit(node.start, node.start + 'export'.length, ' '.repeat('export'.length));
      return;
    }
    const module = source && `${LINK}(${this.#resolve(source)})`;
    if (module) this.#links.push(`${module};`);
    else if (specifiers.some(({ local }) => this.#variables.includes(nameOf(local))))
      this.#reject('an exported variable');
    for (const { local, exported } of specifiers)
      this.#exports.push(`${nameOf(exported)}: ${module ? `${module}.` : ''}${nameOf(local)}`);
    this.#blank(node.start, node.end);
  }

  #translateExpressions(node: AnyNode): void {
    if (node.type === 'MetaProperty' && node.meta.name === 'import')
      this.#edit(node.start, node.end, IMPORT_META);
    if (node.type === 'ImportExpression') {
      const { start, source } = node;
      this.#edit(start, start + 'import'.length, DYNAMIC_IMPORT);
      if (source.type === 'Literal') this.#edit(source.start, source.end, this.#resolve(source));
    }
    for (const child of childrenOf(node)) this.#translateExpressions(child);
  }

  /** Returns a string literal: the path in `dist` of a relative import, or else the name of the package. */
  #resolve({ value }: Literal): string {
    const specifier = String(value);
    if (!specifier.startsWith('.')) return JSON.stringify(specifier);
    const path = posix.join(this.#path, '..', specifier);
    this.#imports.push(path);
    return JSON.stringify(path);
  }

  /** Removes what stands between two statements, unless it has a licence. */
  #removeComments(start: number, end: number): void {
    const text = this.#text.slice(start, end);
    if (!text.includes('\n') || text.includes('/*!')) return;
    const lines = text.split('\n');
    this.#edit(start, end, '\n'.repeat(lines.length - 1) + ' '.repeat(lines.at(-1)?.length ?? 0));
  }

  /** Removes a statement, and keeps the position of what follows. */
  #blank(start: number, end: number): void {
    const lines = this.#text.slice(start + 1, end).split('\n');
    const rest = this.#text[end] === '\n' ? '' : ' '.repeat(lines.at(-1)?.length ?? 0);
    this.#edit(start, end, `;${'\n'.repeat(lines.length - 1)}${rest}`);
  }

  #edit(start: number, end: number, text: string): void {
    this.#edits.push({ start, end, text });
  }

  #reject(what: string): never {
    throw new Error(`${this.#path} has ${what}, which the archive of modules does not support`);
  }
}
