/** # Parses and links a project's modules for static evaluation. The project's folder has the path `/`. */
import { posix } from 'node:path';
import { type AnyNode, type Identifier, type Literal, parse } from 'acorn';
import { transformSync } from 'esbuild';
import type { NodeProject } from '../project.ts';
import { builtInModel } from './builtIns.ts';
import { Evaluator } from './evaluator.ts';
import {
  defaultOf,
  External,
  fieldOf,
  functionOf,
  type Model,
  StaticObject,
  UNKNOWN,
  type Value,
} from './values.ts';

const MAX_MODULES = 3_000;

/** Returns `undefined` for a file that is not valid. */
function statementsOf(path: string, text: string): readonly AnyNode[] | undefined {
  try {
    const source = path.endsWith('.json') ? `module.exports = ${text}` : text;
    const { code } = transformSync(source, {
      loader: /\.[cm]?ts$/.test(path) ? 'ts' : path.endsWith('.tsx') ? 'tsx' : 'jsx',
      target: 'esnext',
      logLevel: 'silent',
      tsconfigRaw: {
        compilerOptions: { experimentalDecorators: true, useDefineForClassFields: false },
      },
    });
    return parse(code, {
      ecmaVersion: 'latest',
      sourceType: /^(?:import|export)\b/m.test(code) ? 'module' : 'script',
      allowReturnOutsideFunction: true,
      allowAwaitOutsideFunction: true,
      allowImportExportEverywhere: true,
    }).body;
  } catch {
    return undefined;
  }
}

const textOf = (node: Identifier | Literal): string =>
  node.type === 'Identifier' ? node.name : String(node.value);

/** The names that a declaration or a pattern binds. */
function namesIn(node: AnyNode): readonly string[] {
  if (node.type === 'Identifier') return [node.name];
  if (node.type === 'VariableDeclaration') return node.declarations.flatMap(namesIn);
  if (node.type === 'ObjectPattern') return node.properties.flatMap(namesIn);
  if (node.type === 'Property') return namesIn(node.value);
  return 'id' in node && node.id ? namesIn(node.id) : [];
}

const importOf = (exports: Value, name: string): Value =>
  name === 'default' ? defaultOf(exports) : fieldOf(exports, name);

export class StaticModules {
  readonly evaluator: Evaluator;
  readonly project: NodeProject;
  /** The value of `process.env`. */
  readonly env: StaticObject;
  /** Models of packages. The first that knows a function applies. */
  readonly models: Model[] = [builtInModel];
  readonly #modules = new Map<string, StaticObject>();
  readonly #globals: StaticObject;

  constructor(project: NodeProject, env: Readonly<Record<string, Value>>) {
    this.project = project;
    this.env = new StaticObject(env);
    this.evaluator = new Evaluator(this.#model);
    const process = new StaticObject({ env: this.env }, new External('process', this.#model));
    this.#globals = new StaticObject({ process });
  }

  #model: Model = (name, args) => {
    for (const model of this.models) {
      const result = model(name, args);
      if (result !== undefined) return result;
    }
    // A validator of the environment keeps the variables that are set, and may add defaults.
    if (!args.includes(this.env)) return undefined;
    return Object.assign(new StaticObject().assign(this.env), { isOpen: true });
  };

  /** Evaluates a module once, and returns its exports. */
  load(path: string): Value {
    const loaded = this.#modules.get(path);
    if (loaded) return loaded.get('exports');
    if (this.#modules.size >= MAX_MODULES) throw new RangeError('There are too many modules');
    const text = this.project.read(path);
    const statements = text === '' ? undefined : statementsOf(path, text);
    const exports = new StaticObject();
    const module = new StaticObject({ exports: statements ? exports : UNKNOWN });
    this.#modules.set(path, module);
    const scope = this.#scopeOf(path, module);
    const link = (node: AnyNode) => this.#link(node, path, scope, exports);
    this.evaluator.under(() => this.evaluator.run(statements?.flatMap(link) ?? [], scope), 0);
    return module.get('exports');
  }

  #import(specifier: Value, parent: string): Value {
    if (typeof specifier !== 'string') return UNKNOWN;
    const path = this.project.resolve(specifier, parent);
    if (path !== undefined) return this.load(path);
    if (/^[./#~]|^@\//.test(specifier)) return UNKNOWN;
    return new External(specifier.replace(/^node:/, ''), this.#model);
  }

  #scopeOf(path: string, module: StaticObject): StaticObject {
    const filename = `/${path}`;
    const dirname = posix.dirname(filename);
    const require = functionOf(([specifier]) => this.#import(specifier, path));
    require.isOpen = true;
    require.fields.set('main', this.#modules.values().next().value);
    const meta = new StaticObject({ url: filename, filename, dirname });
    meta.isOpen = true;
    const wrapper: Record<string, Value> = {
      module,
      exports: module.get('exports'),
      require,
      import: require,
    };
    const location = { __filename: filename, __dirname: dirname, 'import.meta': meta };
    return new StaticObject({ ...wrapper, ...location }, this.#globals);
  }

  /** Binds the imports and exports of a statement, and returns what is left to evaluate. */
  #link(node: AnyNode, path: string, scope: StaticObject, exports: StaticObject): AnyNode[] {
    const source =
      'source' in node && node.source && this.#import(textOf(node.source as Literal), path);
    switch (node.type) {
      case 'ImportDeclaration':
        for (const each of node.specifiers) {
          const name = each.type === 'ImportSpecifier' ? textOf(each.imported) : 'default';
          const isNamespace = each.type === 'ImportNamespaceSpecifier';
          scope.fields.set(each.local.name, () => (isNamespace ? source : importOf(source, name)));
        }
        return [];
      case 'ExportAllDeclaration':
        if (node.exported) exports.fields.set(textOf(node.exported), source);
        else if (source instanceof StaticObject)
          for (const [name, field] of source.fields)
            if (name !== 'default' && !exports.fields.has(name)) exports.fields.set(name, field);
        return [];
      case 'ExportNamedDeclaration':
        for (const { local, exported } of node.specifiers)
          exports.fields.set(textOf(exported), () => importOf(source || scope, textOf(local)));
        for (const name of node.declaration ? namesIn(node.declaration) : [])
          exports.fields.set(name, () => scope.get(name));
        return node.declaration ? [node.declaration] : [];
      case 'ExportDefaultDeclaration': {
        const { declaration, start, end } = node;
        const [name] = declaration.type.endsWith('Declaration') ? namesIn(declaration) : [];
        exports.fields.set('default', () => scope.get(name ?? 'default'));
        if (name !== undefined) return [declaration];
        const id = { type: 'Identifier', name: 'default', start, end };
        const declarations = [{ type: 'VariableDeclarator', id, init: declaration, start, end }];
        return [
          { type: 'VariableDeclaration', kind: 'const', declarations, start, end } as AnyNode,
        ];
      }
      default:
        return [node];
    }
  }
}
