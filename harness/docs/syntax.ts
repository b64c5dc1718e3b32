/**
 * # What a module defines, and where it names it
 *
 * Pages link each name to its definition. So the names must be told from properties, and from variables
 * that hide them.
 */
import { dirname, posix } from 'node:path';
import { parseSync } from 'vite';

/** A part of a text, by its offsets. */
export interface Span {
  readonly start: number;
  readonly end: number;
}

export interface Declaration extends Span {
  readonly names: readonly string[];
  readonly isExported: boolean;
  /** The doc comment right above it. */
  readonly doc?: Span;
  /** The entries of a table, where it is one. */
  readonly entries: readonly Entry[];
  /** Functions in it that have a name and a comment, such as handlers of messages. */
  readonly methods: readonly Entry[];
}

/** An entry of an object, such as an invariant under its number. */
export interface Entry extends Span {
  readonly name: string;
  readonly doc?: Span;
}

/** A name in the code that is defined at the top of this module, or imported. */
export interface Reference extends Span {
  readonly name: string;
}

export interface Module {
  readonly path: string;
  readonly text: string;
  /** The comment with which it opens. */
  readonly header?: Span;
  readonly imports: readonly Span[];
  /** The module and the name that an imported name stands for. */
  readonly imported: ReadonlyMap<string, readonly [path: string, name: string]>;
  readonly declarations: readonly Declaration[];
  readonly references: readonly Reference[];
}

interface Node extends Span {
  readonly type: string;
  readonly [field: string]: unknown;
}

const isNode = (value: unknown): value is Node =>
  typeof value === 'object' && value !== null && 'type' in value;

const nodesIn = (value: unknown): readonly Node[] =>
  (Array.isArray(value) ? value : [value]).filter(isNode);

export function parseModule(path: string, text: string): Module {
  const { program, comments, errors } = parseSync(path, text);
  const [error] = errors;
  if (error !== undefined) throw new Error(`${path}: ${error.message}`);
  const blocks = comments.filter(({ type, value }) => type === 'Block' && value.startsWith('*'));
  // What opens the module is not about its first definition, even if that follows at once.
  const [header, docs] =
    blocks[0]?.start === 0 ? [blocks[0], blocks.slice(1)] : [undefined, blocks];
  const docBefore = ({ start }: Span): { readonly doc?: Span } => {
    const doc = docs.findLast(({ end }) => end <= start);
    return doc !== undefined && text.slice(doc.end, start).trim() === '' ? { doc } : {};
  };
  const body = nodesIn(program.body);
  const imports = body.filter(({ type }) => type === 'ImportDeclaration');
  const declarations = body
    .filter((node) => !imports.includes(node))
    .map((node): Declaration => {
      const declared = isNode(node['declaration']) ? node['declaration'] : node;
      return {
        ...{ start: node.start, end: node.end, names: declaredBy(declared) },
        isExported: declared !== node,
        ...docBefore(node),
        entries: entriesOf(declared).map((entry) => ({ ...entry, ...docBefore(entry) })),
        methods: methodsIn(declared)
          .map((entry) => ({ ...entry, ...docBefore(entry) }))
          .filter(({ doc }) => doc !== undefined),
      };
    });
  return {
    ...{ path, text, imports, declarations },
    ...(header && { header }),
    imported: new Map(imports.flatMap((node) => importedBy(path, node))),
    references: referencesIn(body),
  };
}

function importedBy(
  path: string,
  { source, specifiers }: Node,
): (readonly [string, readonly [string, string]])[] {
  const from = isNode(source) ? String(source['value']) : '';
  if (!from.startsWith('.')) return [];
  const module = posix.join(dirname(path), from);
  return nodesIn(specifiers).flatMap(({ imported, local }) =>
    nameOf(imported).flatMap((name) =>
      nameOf(local).map((known) => [known, [module, name]] as const),
    ),
  );
}

const nameOf = (node: unknown): readonly string[] =>
  isNode(node) && typeof node['name'] === 'string' ? [node['name']] : [];

/** The names that a pattern binds, such as `a` and `c` in `{ a, b: [c] }`. */
const boundBy = (pattern: unknown): readonly string[] =>
  nodesIn(pattern).flatMap((node) => {
    if (node.type === 'Identifier') return nameOf(node);
    const { properties, elements, value, left, argument } = node;
    return [properties, elements, value, left, argument].flatMap(boundBy);
  });

/** The names that a statement declares. */
const declaredBy = ({ type, id, declarations }: Node): readonly string[] =>
  type === 'VariableDeclaration'
    ? nodesIn(declarations).flatMap((one) => boundBy(one['id']))
    : nameOf(id);

function entriesOf({ declarations }: Node): readonly Entry[] {
  const [init] = nodesIn(declarations).map((one) => one['init']);
  if (!isNode(init) || init.type !== 'ObjectExpression') return [];
  return nodesIn(init['properties']).flatMap(({ start, end, key }) =>
    nameOf(key).map((name) => ({ name, start, end })),
  );
}

const methodsIn = (node: Node): readonly Entry[] => [
  ...(node['method'] === true
    ? nameOf(node['key']).map((name) => ({ name, start: node.start, end: node.end }))
    : []),
  ...Object.values(node).flatMap((value) => nodesIn(value).flatMap(methodsIn)),
];

/** The names that a node defines for what is inside of it. */
function definedIn(node: Node): readonly string[] {
  const { params, typeParameters, body, init, left, param, key, type } = node;
  const statements = type === 'BlockStatement' ? nodesIn(body) : nodesIn([init, left]);
  return [
    ...boundBy(params),
    ...boundBy(param),
    ...nodesIn(typeParameters).flatMap((all) =>
      nodesIn(all['params']).flatMap((one) => nameOf(one['name'])),
    ),
    ...(type === 'TSMappedType' ? nameOf(key) : []),
    ...statements.flatMap((one) =>
      /^(?:Variable|Function|Class)Declaration$/.test(one.type) ? declaredBy(one) : [],
    ),
  ];
}

/** Fields whose names stand for themselves: properties, keys, and what is being declared. */
const NOT_REFERENCES = new Set(['property', 'key', 'id', 'imported', 'label']);

function referencesIn(body: readonly Node[]): readonly Reference[] {
  const found = new Map<number, Reference>();
  const visit = (node: Node, hidden: ReadonlySet<string>): void => {
    const [name] = node.type === 'Identifier' ? nameOf(node) : [];
    if (name !== undefined && !hidden.has(name)) {
      found.set(node.start, { name, start: node.start, end: node.start + name.length });
    }
    const defined = definedIn(node);
    const inside = defined.length === 0 ? hidden : new Set([...hidden, ...defined]);
    for (const [field, value] of Object.entries(node)) {
      const isPart = node['computed'] !== true && NOT_REFERENCES.has(field);
      for (const child of nodesIn(value)) {
        if (!isPart || child.type !== 'Identifier') visit(child, inside);
        else for (const type of nodesIn(child['typeAnnotation'])) visit(type, inside);
      }
    }
  };
  for (const node of body) visit(node, new Set());
  return [...found.values()].sort((a, b) => a.start - b.start);
}
