/** # Signatures as a caller sees them: without bodies and destructuring */
import type { ESTree } from 'vite';
import type { Declared, SourceModule } from '../source/modules.ts';

const MAX_COLUMNS = 90;

type Callable = Pick<ESTree.Function, 'typeParameters' | 'params' | 'returnType'>;

function parameterOf(module: SourceModule, node: ESTree.ParamPattern): string {
  const hasDefault = node.type === 'AssignmentPattern';
  const pattern = hasDefault ? node.left : node;
  if (pattern.type !== 'Identifier' && pattern.type !== 'ObjectPattern') return module.textOf(node);
  const type = module.textOf(pattern.typeAnnotation);
  if (type === '') return module.textOf(node);
  const name = pattern.type === 'Identifier' ? pattern.name : nameForType(type);
  return `${name}${hasDefault || pattern.optional ? '?' : ''}${type}`;
}

/** A destructured parameter has no name, so it is named after its type. */
function nameForType(annotation: string): string {
  const [, first = '', rest = 'argument'] = /^: (\w)(\w+)$/.exec(annotation) ?? [];
  return rest.endsWith('Options') ? 'options' : first.toLowerCase() + rest;
}

export function callSignature(module: SourceModule, name: string, node: Callable): string {
  const parameters = node.params.map((each) => parameterOf(module, each));
  const withList = (list: string) =>
    `${name}${module.textOf(node.typeParameters)}(${list})${module.textOf(node.returnType)}`;
  const compact = withList(parameters.join(', '));
  if (compact.length <= MAX_COLUMNS || parameters.length === 0) return compact;
  return withList(`\n${parameters.join(',\n').replace(/^/gm, '  ')},\n`);
}

/** Of a class or an interface, this is only the head: its members have signatures of their own. */
export function signatureOf(name: string, { module, node }: Declared): string {
  switch (node.type) {
    case 'FunctionDeclaration':
      return callSignature(module, `function ${name}`, node);
    case 'ClassDeclaration':
      return module.textOf({ start: node.start, end: node.body.start }).trim();
    case 'TSInterfaceDeclaration':
      return `interface ${name}${module.textOf(node.typeParameters)}`;
    case 'VariableDeclarator':
      return node.init?.type === 'ArrowFunctionExpression'
        ? callSignature(module, `function ${name}`, node.init)
        : `const ${module.textOf(node.id.typeAnnotation ? node.id : node)}`;
    default:
      return module.textOf(node);
  }
}
