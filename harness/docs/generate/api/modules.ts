/** # Finds declarations and their doc comments, through imports and re-exports */
import { posix } from 'node:path';
import { type ESTree, parseSync } from 'vite';
import type { Span } from '../../site/syntax.ts';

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

const isDeclaration = (node: ESTree.Node): node is ESTree.Declaration =>
  /^(?!Import|Export)\w+Declaration$/.test(node.type);

export class SourceModule {
  readonly path: string;
  readonly #text: string;
  readonly #load: ModuleLoader;
  readonly #body: ESTree.Program['body'];
  readonly #comments: readonly Span[];

  constructor(path: string, text: string, load: ModuleLoader) {
    const { program, comments } = parseSync(path, text);
    this.path = path;
    this.#text = text;
    this.#load = load;
    this.#body = program.body;
    // A comment with a title is the module's header.
    this.#comments = comments.filter(({ value }) => /^\*(?![\s*]*# )/.test(value));
  }

  /** The source of a node, without comments and without the indentation of its first line. */
  textOf(node: Span | null | undefined): string {
    if (!node) return '';
    const line = this.#text.slice(this.#text.lastIndexOf('\n', node.start) + 1, node.start);
    return this.#text
      .slice(node.start, node.end)
      .replace(/^ *(?:\/\*\*[\s\S]*?\*\/|\/\/.*)\n/gm, '')
      .replaceAll(`\n${/^ */.exec(line)?.[0]}`, '\n');
  }

  docOf({ start }: Span): Doc {
    const comment = this.#comments.findLast(({ end }) => end <= start);
    const isAdjacent =
      comment && /^\s*(?:\/\/.*\n\s*)*$/.test(this.#text.slice(comment.end, start));
    const text = isAdjacent ? this.#text.slice(comment.start + 3, comment.end - 2) : '';
    const [prose = '', example = ''] = text.replace(/^ *\* ?/gm, '').split('@example');
    return { prose: prose.trim(), example: example.trim(), isInternal: text.includes('@internal') };
  }

  exportedNames(): readonly string[] {
    return this.#body.flatMap((node) => {
      if (node.type === 'ExportAllDeclaration') return this.#at(node.source)?.exportedNames() ?? [];
      if (node.type !== 'ExportNamedDeclaration') return [];
      const listed = node.specifiers.map(({ exported }) => this.textOf(exported));
      return [...listed, ...this.#declaredBy(node).keys()];
    });
  }

  /** Finds what this module declares, imports or re-exports under a name. */
  find(name: string): Declared | undefined {
    for (const statement of this.#body) {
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
