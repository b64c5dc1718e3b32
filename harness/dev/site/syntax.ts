/**
 * # A module's declarations and references
 *
 * Pages link each identifier to its definition, so references must be distinguished from property names and from local
 * variables that shadow them.
 */
import { dirname, posix } from 'node:path';
import { type ESTree, parseSync } from 'vite';

/** A range of offsets in a text. */
export interface Span {
  readonly start: number;
  readonly end: number;
}

export interface Declaration extends Span {
  readonly names: readonly string[];
  readonly isExported: boolean;
  /** The doc comment right above it. */
  readonly doc?: Span;
  /** Its properties, if it is initialised with an object literal. */
  readonly entries: readonly ObjectMember[];
  /** The methods nested in it that have a doc comment, such as message handlers. */
  readonly methods: readonly ObjectMember[];
  /** The doc comments of its properties that are named by a sentence, such as the rules of a proof. */
  readonly conditionDocs: readonly Span[];
}

/** A property or method of an object literal, such as an invariant keyed by its number. */
export interface ObjectMember extends Span {
  readonly name: string;
  readonly doc?: Span;
}

/** A use of a top-level or imported name. */
export interface Reference extends Span {
  readonly name: string;
}

export interface ParsedModule {
  readonly path: string;
  readonly text: string;
  /** The doc comment at the start of the file. */
  readonly header?: Span;
  readonly imports: readonly Span[];
  /** Maps each imported local name to its module and its exported name. */
  readonly imported: ReadonlyMap<string, readonly [path: string, name: string]>;
  readonly declarations: readonly Declaration[];
  readonly references: readonly Reference[];
}

export interface AstNode extends Span {
  readonly type: string;
  readonly [field: string]: unknown;
}

const isNode = (value: unknown): value is AstNode =>
  typeof value === 'object' && value !== null && 'type' in value;

export const nodesIn = (value: unknown): readonly AstNode[] =>
  (Array.isArray(value) ? value : [value]).filter(isNode);

/** Returns a module's syntax tree and its doc comments. Throws on a syntax error. */
export function parse(path: string, text: string): { program: ESTree.Program; blocks: Span[] } {
  const { program, comments, errors } = parseSync(path, text);
  const [error] = errors;
  if (error !== undefined) throw new Error(`${path}: ${error.message}`);
  const blocks = comments.filter(({ type, value }) => type === 'Block' && value.startsWith('*'));
  return { program, blocks };
}

export function parseModule(path: string, text: string): ParsedModule {
  const { program, blocks } = parse(path, text);
  // The header is never the doc comment of the first declaration, even if that follows immediately.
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
        start: node.start,
        end: node.end,
        names: declaredBy(declared),
        isExported: declared !== node,
        ...docBefore(node),
        entries: entriesOf(declared).map((entry) => ({ ...entry, ...docBefore(entry) })),
        methods: methodsIn(declared)
          .map((entry) => ({ ...entry, ...docBefore(entry) }))
          .filter(({ doc }) => doc !== undefined),
        conditionDocs: nodesIn(declared['declarations'])
          .flatMap((each) => conditionsIn(each['init']))
          .flatMap((condition) => docBefore(condition).doc ?? []),
      };
    });
  return {
    path,
    text,
    // A comment before the first import belongs to it.
    imports: imports.map(({ start, end }, index) => ({
      start:
        index === 0 && header ? start - text.slice(header.end, start).trimStart().length : start,
      end,
    })),
    declarations,
    ...(header && { header }),
    imported: new Map(imports.flatMap((node) => importedBy(path, node))),
    references: referencesIn(body),
  };
}

function importedBy(
  path: string,
  { source, specifiers }: AstNode,
): (readonly [string, readonly [string, string]])[] {
  const from = isNode(source) ? String(source['value']) : '';
  if (!from.startsWith('.')) return [];
  const module = posix.join(dirname(path), from);
  return nodesIn(specifiers).flatMap(({ imported, local }) =>
    nameOf(imported).flatMap((name) =>
      nameOf(local).map((localName) => [localName, [module, name]] as const),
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
const declaredBy = ({ type, id, declarations }: AstNode): readonly string[] =>
  type === 'VariableDeclaration'
    ? nodesIn(declarations).flatMap((each) => boundBy(each['id']))
    : nameOf(id);

function entriesOf({ declarations }: AstNode): readonly ObjectMember[] {
  const [init] = nodesIn(declarations).map((each) => each['init']);
  if (!isNode(init) || init.type !== 'ObjectExpression') return [];
  return nodesIn(init['properties']).flatMap(({ start, end, key }) =>
    nameOf(key).map((name) => ({ name, start, end })),
  );
}

/** The properties with a sentence as their key, in an object literal and in those that it has as values. */
const conditionsIn = (literal: unknown): readonly AstNode[] =>
  nodesIn(literal)
    .filter(({ type }) => type === 'ObjectExpression')
    .flatMap(({ properties }) => nodesIn(properties))
    .flatMap((property) =>
      nodesIn(property['key']).some(({ value }) => typeof value === 'string' && value.includes(' '))
        ? [property]
        : conditionsIn(property['value']),
    );

const methodsIn = (node: AstNode): readonly ObjectMember[] => [
  ...(node['method'] === true
    ? nameOf(node['key']).map((name) => ({ name, start: node.start, end: node.end }))
    : []),
  ...Object.values(node).flatMap((value) => nodesIn(value).flatMap(methodsIn)),
];

/** The names that a node brings into scope for its children. */
function definedIn(node: AstNode): readonly string[] {
  const { params, typeParameters, body, init, left, param, key, type } = node;
  const statements = type === 'BlockStatement' ? nodesIn(body) : nodesIn([init, left]);
  return [
    ...boundBy(params),
    ...boundBy(param),
    ...nodesIn(typeParameters).flatMap((list) =>
      nodesIn(list['params']).flatMap((each) => nameOf(each['name'])),
    ),
    ...(type === 'TSMappedType' ? nameOf(key) : []),
    ...statements.flatMap((each) =>
      /^(?:Variable|Function|Class)Declaration$/.test(each.type) ? declaredBy(each) : [],
    ),
  ];
}

/** AST fields whose identifiers are not references: properties, keys, and names being declared. */
const NOT_REFERENCES = new Set(['property', 'key', 'id', 'imported', 'label']);

function referencesIn(body: readonly AstNode[]): readonly Reference[] {
  const references = new Map<number, Reference>();
  const visit = (node: AstNode, shadowed: ReadonlySet<string>): void => {
    const [name] = node.type === 'Identifier' ? nameOf(node) : [];
    if (name !== undefined && !shadowed.has(name)) {
      references.set(node.start, { name, start: node.start, end: node.start + name.length });
    }
    const defined = definedIn(node);
    const shadowedInside = defined.length === 0 ? shadowed : new Set([...shadowed, ...defined]);
    for (const [field, value] of Object.entries(node)) {
      const isNameField = node['computed'] !== true && NOT_REFERENCES.has(field);
      for (const child of nodesIn(value)) {
        if (!isNameField || child.type !== 'Identifier') visit(child, shadowedInside);
        else for (const type of nodesIn(child['typeAnnotation'])) visit(type, shadowedInside);
      }
    }
  };
  for (const node of body) visit(node, new Set());
  return [...references.values()].sort((a, b) => a.start - b.start);
}
