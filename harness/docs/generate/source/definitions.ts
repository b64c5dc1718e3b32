/** # Declarations, their fields and their doc comments */
import { posix } from 'node:path';
import { parseSync } from 'vite';
import { modulesIn, read } from '../../site/sources.ts';
import { type AstNode, nodesIn, parseModule } from '../../site/syntax.ts';
import { escapeText, fence } from '../markdown.ts';

/** A named piece of a module: a declaration, or a field of an object, class or interface. */
export interface Definition {
  readonly name: string;
  readonly node: AstNode;
  readonly doc: string;
}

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

const uncomment = (comment: string): string =>
  comment
    .replace(/^\/\*\*|\*\/\s*$/g, '')
    .replace(/^ *\* ?/gm, '')
    .trim();

export class SourceFile {
  readonly path: string;
  readonly nodes: readonly AstNode[];
  readonly text: string;

  constructor(path: string) {
    this.path = path;
    this.text = read(path);
    this.nodes = nodesIn(parseSync(path, this.text).program).flatMap((node) => descendants(node));
  }

  textOf(node: AstNode | undefined): string {
    return node === undefined ? '' : this.text.slice(node.start, node.end);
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

  /** The module of the project from which a name is imported. */
  exporterOf(name: string): SourceFile | undefined {
    const [path] = parseModule(this.path, this.text).imported.get(name) ?? [];
    return path === undefined ? undefined : new SourceFile(path);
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
    if (doc === '')
      throw new Error(`${this.path}: ${name} is in the manual, and needs a doc comment`);
    return commentMarkdown(this.path, doc);
  }

  #nameOf(node: AstNode): string {
    return this.textOf(childOf(node, 'id') ?? childOf(node, 'key')).replace(/:.*/s, '');
  }

  #define(node: AstNode): Definition {
    const before = this.text.slice(0, node.start).replace(/\n[\w ]*$/, '');
    const doc = before.endsWith('*/') ? uncomment(before.slice(before.lastIndexOf('/**'))) : '';
    return { name: this.#nameOf(node), node, doc };
  }
}

/** Parses the modules of a folder whose text matches, except those that only tests and the manual use. */
export const sourcesMatching = (folder: string, pattern: RegExp): readonly SourceFile[] =>
  modulesIn(folder)
    .filter(
      (path) => !/\/(?:testing|mutants|docs|examples)\//.test(path) && pattern.test(read(path)),
    )
    .map((path) => new SourceFile(path));

/** A link to a module, from a page of the reference. */
export const sourceLink = (path: string): string =>
  `[\`${path}\`](${posix.relative('/harness/docs/reference', `/${path}`)})`;

/** Converts a comment of the module at `path`. Indented blocks become fences, and names of modules become links. */
export const commentMarkdown = (path: string, comment: string): string =>
  comment
    .split('\n\n')
    .map((block) => {
      if (block.startsWith('```')) return block;
      if (block.startsWith('    ')) return fence('text', block.replace(/^ {4}/gm, ''));
      return escapeText(block.replace(/\{@link ([\w.]+)\}/g, '`$1`'))
        .replaceAll('\\*', '*')
        .replace(/`(\w+\.ts)`/g, (_, name: string) => sourceLink(posix.join(path, '..', name)));
    })
    .join('\n\n');

/** A module's header comment as markdown, without its title. */
export function headerOf(path: string): string {
  const [header = ''] = read(path).split('*/', 1);
  return commentMarkdown(path, uncomment(header).replace(/^# .*\n*/, ''));
}
