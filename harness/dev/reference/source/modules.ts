/** # Finds declarations and their doc comments, through imports and re-exports */
import { posix } from 'node:path';
import type { ESTree } from 'vite';
import { modulesIn, read } from '../../site/sources.ts';
import { type AstNode, nodesIn, parse, type Span } from '../../site/syntax.ts';
import { commentMarkdown } from './comments.ts';

export interface Doc {
  readonly prose: string;
  /** The code after the tag `example`. */
  readonly example: string;
  readonly isInternal: boolean;
}

export interface Declared {
  readonly module: SourceModule;
  readonly node: ESTree.Declaration | ESTree.VariableDeclarator;
  readonly doc: Doc;
}

/** A named part of a module: a declaration, or a field of an object, class or interface. */
export interface Definition {
  readonly name: string;
  readonly node: AstNode;
  readonly doc: Doc;
}

type ModuleLoader = (path: string) => SourceModule;

/** Returns a function that parses each module once. Paths are relative to the project root. */
export function moduleLoader(read: (path: string) => string): ModuleLoader {
  const modules = new Map<string, SourceModule>();
  return function load(path) {
    const module = modules.get(path) ?? new SourceModule(path, read(path), load);
    modules.set(path, module);
    return module;
  };
}

export const loadModule = moduleLoader(read);

/** Parses the modules of a folder whose text matches, except those that only tests and the manual use. */
export const sourcesMatching = (folder: string, pattern: RegExp): readonly SourceModule[] =>
  modulesIn(folder)
    .filter((path) => !/\/(?:dev|examples)\//.test(path) && pattern.test(read(path)))
    .map(loadModule);

/** A module's header comment as markdown, without its title. */
export const headerOf = (path: string): string =>
  commentMarkdown(path, loadModule(path).header.prose.replace(/^# .*\n*/, ''));

export const childOf = (node: AstNode | undefined, field: string): AstNode | undefined =>
  nodesIn(node?.[field])[0];

/** A node and all nodes within it, outermost first. */
export function descendants(node: AstNode, found: AstNode[] = []): readonly AstNode[] {
  found.push(node);
  for (const value of Object.values(node)) {
    if (typeof value === 'object') for (const child of nodesIn(value)) descendants(child, found);
  }
  return found;
}

const isDeclaration = (node: ESTree.Node): node is ESTree.Declaration =>
  /^(?!Import|Export)\w+Declaration$/.test(node.type);

export class SourceModule {
  readonly path: string;
  readonly text: string;
  readonly #load: ModuleLoader;
  readonly #parsed: ReturnType<typeof parse>;
  #nodes: readonly AstNode[] | undefined;

  constructor(path: string, text: string, load: ModuleLoader) {
    this.path = path;
    this.text = text;
    this.#load = load;
    this.#parsed = parse(path, text);
  }

  get nodes(): readonly AstNode[] {
    this.#nodes ??= nodesIn(this.#parsed.program).flatMap((node) => descendants(node));
    return this.#nodes;
  }

  get header(): Doc {
    return this.#docIn(this.#parsed.blocks[0]);
  }

  /** The source of a node, without comments and without the indentation of its first line. */
  textOf(node: Span | null | undefined): string {
    if (!node) return '';
    const line = this.text.slice(this.text.lastIndexOf('\n', node.start) + 1, node.start);
    return this.text
      .slice(node.start, node.end)
      .replace(/^ *(?:\/\*\*[\s\S]*?\*\/|\/\/.*)\n/gm, '')
      .replaceAll(`\n${/^ */.exec(line)?.[0]}`, '\n');
  }

  /** The doc comment before a node. Line comments and keywords such as `export const` may come between them. */
  docOf({ start }: Span): Doc {
    const comment = this.#parsed.blocks.findLast(({ end }) => end <= start);
    const isAdjacent = /^\s*(?:\/\/.*\n\s*)*(?:\w+ )*$/.test(this.text.slice(comment?.end, start));
    const doc = this.#docIn(isAdjacent ? comment : undefined);
    // A comment with a title is the module's header.
    return doc.prose.startsWith('# ') ? this.#docIn(undefined) : doc;
  }

  #docIn(comment: Span | undefined): Doc {
    const text = comment ? this.text.slice(comment.start + 3, comment.end - 2) : '';
    const [prose = '', example = ''] = text.replace(/^ *\* ?/gm, '').split('@example');
    return { prose: prose.trim(), example: example.trim(), isInternal: text.includes('@internal') };
  }

  exportedNames(): readonly string[] {
    return this.#parsed.program.body.flatMap((node) => {
      if (node.type === 'ExportAllDeclaration') return this.#at(node.source)?.exportedNames() ?? [];
      if (node.type !== 'ExportNamedDeclaration') return [];
      const listed = node.specifiers.map(({ exported }) => this.textOf(exported));
      return [...listed, ...this.#declaredBy(node).keys()];
    });
  }

  /** Finds what this module declares, imports or re-exports under a name. */
  find(name: string): Declared | undefined {
    for (const statement of this.#parsed.program.body) {
      const node = this.#declaredBy(statement).get(name);
      if (node) return { module: this, node, doc: this.docOf(statement) };
      const elsewhere = this.#follow(statement, name);
      if (elsewhere) return elsewhere;
    }
    return undefined;
  }

  /** Like {@link find}, but throws if there is none. */
  get(name: string): Declared {
    const declared = this.find(name);
    if (declared === undefined) throw new Error(`${this.path} has no declaration of ${name}`);
    return declared;
  }

  /** The value of the constant, function or method that a name means at an offset, or else at the top level. */
  resolve(name: string, offset = -1): AstNode | undefined {
    const scopes = this.nodes.filter(
      ({ type, start, end }) => type === 'Program' || (start <= offset && offset < end),
    );
    for (const scope of scopes.reverse()) {
      const parameters = nodesIn(scope['params']).flatMap((node) => descendants(node));
      if (parameters.some((node) => node['name'] === name)) return undefined;
      const found = nodesIn(scope['body'])
        .map((node) => childOf(node, 'declaration') ?? node)
        .flatMap((node) => (node['kind'] === 'const' ? nodesIn(node['declarations']) : [node]))
        .find((node) => this.#nameOf(node) === name);
      if (found !== undefined) return childOf(found, 'init') ?? childOf(found, 'value') ?? found;
    }
    return undefined;
  }

  /** The first declaration or class member of this name. */
  definition(name: string): Definition {
    const node = this.nodes.find(
      (each) => /Declarat|Definition/.test(each.type) && this.#nameOf(each) === name,
    );
    if (node === undefined) throw new Error(`${this.path} does not define ${name}`);
    return this.#define(node);
  }

  /** The fields of the outermost object, class or interface in a definition. */
  fieldsOf({ node }: Definition): readonly Definition[] {
    const body = descendants(node).find(({ type }) =>
      /^(?:ObjectExpression|ClassBody|TSInterfaceBody)$/.test(type),
    );
    return nodesIn(body?.['properties'] ?? body?.['body'])
      .filter(({ type }) => type.includes('Property'))
      .map((field) => this.#define(field));
  }

  /** The doc comment as markdown. Throws if there is none. */
  describe({ name, doc }: Definition): string {
    if (doc.prose === '')
      throw new Error(`${this.path}: ${name} is in the manual, and needs a doc comment`);
    return commentMarkdown(this.path, doc.prose);
  }

  #nameOf(node: AstNode): string {
    return this.textOf(childOf(node, 'id') ?? childOf(node, 'key')).replace(/:.*/s, '');
  }

  #define(node: AstNode): Definition {
    return { name: this.#nameOf(node), node, doc: this.docOf(node) };
  }

  #follow(statement: ESTree.Node, name: string): Declared | undefined {
    if (statement.type === 'ExportAllDeclaration') return this.#at(statement.source)?.find(name);
    if (!('specifiers' in statement) || !statement.source) return undefined;
    for (const specifier of statement.specifiers) {
      const here = 'exported' in specifier ? specifier.exported : specifier.local;
      const there = 'imported' in specifier ? specifier.imported : specifier.local;
      if (this.textOf(here) === name) return this.#at(statement.source)?.find(this.textOf(there));
    }
    return undefined;
  }

  #at({ value }: ESTree.StringLiteral): SourceModule | undefined {
    return value.startsWith('.') ? this.#load(posix.join(this.path, '..', value)) : undefined;
  }

  #declaredBy(statement: ESTree.Node): ReadonlyMap<string, Declared['node']> {
    const node = statement.type === 'ExportNamedDeclaration' ? statement.declaration : statement;
    if (!node || !isDeclaration(node)) return new Map();
    const nodes = node.type === 'VariableDeclaration' ? node.declarations : [node];
    return new Map(nodes.map((each) => [this.textOf(each.id).replace(/:.*/s, ''), each]));
  }
}
