/** # The public members of a class, an interface or an object type, including inherited ones */
import type { ESTree } from 'vite';
import type { Declared, Doc, SourceModule } from '../source/modules.ts';
import { callSignature } from './signatures.ts';

export interface Member {
  readonly name: string;
  readonly module: SourceModule;
  readonly signature: string;
  /** The names of the parameters, for a method of an interface. */
  readonly parameters: readonly string[] | undefined;
  readonly isOptional: boolean;
  readonly doc: Doc;
  /** The members of a property whose object type is written inline. */
  readonly members: readonly Member[];
}

export const membersOf = ({ module, node }: Declared): readonly Member[] => membersIn(module, node);

function membersIn(module: SourceModule, node: ESTree.Node): readonly Member[] {
  const inAll = (nodes: readonly ESTree.Node[]) => nodes.flatMap((each) => membersIn(module, each));
  const own = (nodes: readonly ESTree.Node[]) => nodes.flatMap((each) => memberOf(module, each));
  switch (node.type) {
    case 'ClassDeclaration':
      return own(node.body.body);
    case 'TSInterfaceDeclaration':
      return [...own(node.body.body), ...inAll(node.extends)];
    case 'TSTypeLiteral':
      return own(node.members);
    case 'ObjectExpression':
      return own(node.properties);
    case 'TSTypeAliasDeclaration':
      return inAll([node.typeAnnotation]);
    case 'TSIntersectionType':
      return inAll(node.types);
    case 'ParenthesizedExpression':
      return inAll([node.expression]);
    case 'TSInterfaceHeritage':
      return membersOfNamed(module, module.textOf(node.expression), node.typeArguments?.params);
    case 'TSTypeReference':
      return membersOfNamed(module, module.textOf(node.typeName), node.typeArguments?.params);
    default:
      return [];
  }
}

function membersOfNamed(
  module: SourceModule,
  name: string,
  [type, keys]: readonly ESTree.TSType[] = [],
): readonly Member[] {
  if (type && (name === 'Pick' || name === 'Omit')) {
    const isListed = (member: Member) => module.textOf(keys).includes(`'${member.name}'`);
    return membersIn(module, type).filter((member) => isListed(member) === (name === 'Pick'));
  }
  if (name === 'ReturnType' && type?.type === 'TSTypeQuery') {
    const { module: home, node } = module.get(module.textOf(type.exprName));
    if ('init' in node && node.init?.type === 'ArrowFunctionExpression') {
      return membersIn(home, node.init.body);
    }
  }
  const declared = module.find(name);
  return declared ? membersOf(declared) : [];
}

function memberOf(module: SourceModule, node: ESTree.Node): readonly Member[] {
  if (!('key' in node) || node.key.type === 'PrivateIdentifier') return [];
  const doc = module.docOf(node);
  if (doc.isInternal || ('accessibility' in node && node.accessibility === 'private')) return [];
  const name = module.textOf(node.key);
  const isOptional = 'optional' in node && node.optional === true;
  const type =
    node.type === 'TSPropertySignature' ? node.typeAnnotation?.typeAnnotation : undefined;
  const members = type?.type === 'TSTypeLiteral' ? membersIn(module, type) : [];
  const signature = memberSignature(module, node, isOptional ? `${name}?` : name);
  const parameters =
    'params' in node
      ? node.params.map((each) => module.textOf(each).replace(/\W.*/s, ''))
      : undefined;
  return [{ name, module, signature, parameters, isOptional, doc, members }];
}

function memberSignature(module: SourceModule, node: ESTree.Node, name: string): string {
  switch (node.type) {
    case 'MethodDefinition':
      return node.kind === 'get'
        ? `readonly ${name}${module.textOf(node.value.returnType)}`
        : callSignature(module, node.static ? `static ${name}` : name, node.value);
    case 'TSMethodSignature':
      return callSignature(module, name, node);
    case 'TSPropertySignature': {
      const type = module.textOf(node.typeAnnotation);
      return name + (node.optional ? type.replace(/ \| undefined$/, '') : type);
    }
    case 'Property':
      return node.value.type === 'Literal' ? `${name}: ${typeof node.value.value}` : name;
    default:
      return module.textOf(node).replace(/;$/, '');
  }
}
