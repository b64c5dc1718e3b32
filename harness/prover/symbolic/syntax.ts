/** # Queries on syntax trees */
import type { AnyNode } from 'acorn';

export function childrenOf(node: AnyNode): readonly AnyNode[] {
  const children: AnyNode[] = [];
  for (const field of Object.values(node))
    for (const child of Array.isArray(field) ? field : [field])
      if (typeof child?.type === 'string') children.push(child);
  return children;
}

/** The variables of a pattern or a declaration. */
export function namesIn(node: AnyNode | null | undefined): readonly string[] {
  switch (node?.type) {
    case 'Identifier':
      return [node.name];
    case 'ObjectPattern':
    case 'ArrayPattern':
    case 'RestElement':
      return childrenOf(node).flatMap(namesIn);
    case 'Property':
      return namesIn(node.value);
    case 'AssignmentPattern':
      return namesIn(node.left);
    case 'VariableDeclaration':
      return node.declarations.flatMap(({ id }) => namesIn(id));
    case 'FunctionDeclaration':
    case 'ClassDeclaration':
      return namesIn(node.id);
    default:
      return [];
  }
}

const isLexical = (node: AnyNode): boolean =>
  node.type.endsWith('Declaration') && !('kind' in node && node.kind === 'var');

const declarations = new WeakMap<AnyNode, readonly string[]>();

/** The parameters of a function, or the lexical variables of a block, a loop or a `switch`. */
export function declaredBy(node: AnyNode): readonly string[] {
  let names = declarations.get(node);
  if (names === undefined) {
    const children =
      node.type === 'SwitchStatement'
        ? node.cases.flatMap(childrenOf)
        : /^(?:Block|For)/.test(node.type)
          ? childrenOf(node)
          : [];
    names = ('params' in node ? node.params : children.filter(isLexical)).flatMap(namesIn);
    declarations.set(node, names);
  }
  return names;
}

export function assignedBy(node: AnyNode): readonly string[] {
  if (node.type === 'UpdateExpression') return namesIn(node.argument);
  const assigns =
    node.type === 'AssignmentExpression'
    || node.type === 'ForOfStatement'
    || node.type === 'ForInStatement';
  return assigns && node.left.type !== 'VariableDeclaration' ? namesIn(node.left) : [];
}

export function findNode(root: AnyNode, matches: (node: AnyNode) => boolean): AnyNode | undefined {
  const nodes = [root];
  for (const node of nodes) {
    if (matches(node)) return node;
    nodes.push(...childrenOf(node));
  }
  return undefined;
}
