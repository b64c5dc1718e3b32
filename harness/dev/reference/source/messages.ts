/** # The texts of error messages, with placeholders for the parts that vary */
import { type AstNode, nodesIn } from '../../site/syntax.ts';
import { escapeText, oneLine } from '../markdown.ts';
import { childOf, descendants, type SourceModule } from './modules.ts';

const PLACEHOLDER = '…';

/** A part of a message that has more variants is shown as a placeholder. */
const MAX_VARIANTS = 2;

/** How many names are followed to their definitions, which may be recursive. */
const MAX_DEPTH = 4;

/** Returns the texts that an expression may have: one for each branch of its conditions. */
export function textsOf(
  file: SourceModule,
  node: AstNode | undefined,
  depth = 0,
): readonly string[] {
  const of = (field: string) => textsOf(file, childOf(node, field), depth);
  switch (node?.type) {
    case 'Literal':
      return [String(node['value'])];
    case 'TemplateElement':
      return [(node['value'] as { readonly cooked: string }).cooked];
    case 'TemplateLiteral':
      return [...nodesIn(node['quasis']), ...nodesIn(node['expressions'])]
        .sort((a, b) => a.start - b.start)
        .map((part) => condense(textsOf(file, part, depth)))
        .reduce(concatenate);
    case 'BinaryExpression':
      return node['operator'] === '+' && /['"`]/.test(file.textOf(node))
        ? concatenate(of('left'), of('right'))
        : [PLACEHOLDER];
    case 'ConditionalExpression':
      return [...of('consequent'), ...of('alternate')];
    case 'ParenthesizedExpression':
      return of('expression');
    case 'CallExpression':
      return of('callee');
    case 'ArrowFunctionExpression':
    case 'FunctionDeclaration':
    case 'FunctionExpression':
      return of('body');
    case 'BlockStatement':
      return descendants(node)
        .filter(({ type }) => type === 'ReturnStatement')
        .flatMap((each) => textsOf(file, childOf(each, 'argument'), depth));
    case 'Identifier':
    case 'MemberExpression':
      return depth < MAX_DEPTH ? textsOfName(file, node, depth + 1) : [PLACEHOLDER];
    default:
      return [PLACEHOLDER];
  }
}

function textsOfName(file: SourceModule, node: AstNode, depth: number): readonly string[] {
  const name = file.textOf(node).replace(/^this\./, '');
  const value = file.resolve(name, node.start);
  // A field's initial value says nothing about its later ones.
  if (node.type === 'MemberExpression' && value?.type !== 'FunctionExpression')
    return [PLACEHOLDER];
  const exporter =
    value === undefined && /^[A-Z_]+$/.test(name) ? file.find(name)?.module : undefined;
  return textsOf(exporter ?? file, value ?? exporter?.resolve(name), depth);
}

/** Keeps the variants of a part only if they are few and readable, so that a message is not listed many times. */
const condense = (texts: readonly string[]): readonly string[] =>
  (texts.length === 1 && !texts[0]?.includes(PLACEHOLDER))
  || (texts.length <= MAX_VARIANTS && texts.every(isReadable))
    ? texts
    : [PLACEHOLDER];

const concatenate = (starts: readonly string[], ends: readonly string[]): readonly string[] =>
  starts.flatMap((start) => ends.map((end) => start + end));

/** The messages that a module passes to the constructors whose names match. */
export const messagesIn = (file: SourceModule, classes: RegExp): readonly string[] =>
  file.nodes
    .filter(
      (node) => node.type === 'NewExpression' && classes.test(file.textOf(childOf(node, 'callee'))),
    )
    .flatMap((node) => textsOf(file, childOf(node, 'arguments')));

/** True if enough of a message is fixed for a reader to recognise it. */
function isReadable(message: string): boolean {
  const words = message.match(/[a-z]{2,}/gi)?.length ?? 0;
  return words >= Math.max(3, message.split(PLACEHOLDER).length);
}

/** The distinct readable messages, as markdown. */
export const readable = (messages: readonly string[]): readonly string[] =>
  [...new Set(messages.map((message) => oneLine(message).replace(/…(?: ?…)+/g, PLACEHOLDER)))]
    .filter(isReadable)
    .map((message) => escapeText(message.replace(/(?<= )\w+:\/\/[^\s,;]*/g, '`$&`')));
