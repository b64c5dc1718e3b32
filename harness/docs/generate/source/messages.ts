/** # The texts of error messages, with placeholders for the parts that vary */
import { type AstNode, nodesIn } from '../../site/syntax.ts';
import { escapeText, oneLine } from '../markdown.ts';
import { childOf, type SourceFile } from './definitions.ts';

const PLACEHOLDER = '…';

/** Returns the texts that an expression may have: one for each branch of its conditions. */
export function textsOf(file: SourceFile, node: AstNode | undefined): readonly string[] {
  const of = (field: string) => textsOf(file, childOf(node, field));
  switch (node?.type) {
    case 'Literal':
      return [String(node['value'])];
    case 'TemplateElement':
      return [(node['value'] as { readonly cooked: string }).cooked];
    case 'TemplateLiteral':
      return [...nodesIn(node['quasis']), ...nodesIn(node['expressions'])]
        .sort((a, b) => a.start - b.start)
        .map((part) => textsOf(file, part))
        .reduce(concatenate);
    case 'BinaryExpression':
      return node['operator'] === '+' && /['"`]/.test(file.textOf(node))
        ? concatenate(of('left'), of('right'))
        : [PLACEHOLDER];
    case 'ConditionalExpression':
      return [...of('consequent'), ...of('alternate')];
    case 'ParenthesizedExpression':
      return of('expression');
    case 'Identifier': {
      const name = file.textOf(node);
      return textsOf(file, name === name.toUpperCase() ? file.initialiserOf(name) : undefined);
    }
    default:
      return [PLACEHOLDER];
  }
}

const concatenate = (starts: readonly string[], ends: readonly string[]): readonly string[] =>
  starts.flatMap((start) => ends.map((end) => start + end));

/** The messages that a module passes to the constructors whose names match. */
export const messagesIn = (file: SourceFile, classes: RegExp): readonly string[] =>
  file.nodes
    .filter(
      (node) => node.type === 'NewExpression' && classes.test(file.textOf(childOf(node, 'callee'))),
    )
    .flatMap((node) => textsOf(file, childOf(node, 'arguments')));

/** True if enough of a message is fixed for a reader to recognise it. */
function isReadable(message: string): boolean {
  const words = message.match(/[a-z]{2,}/gi)?.length ?? 0;
  return words >= Math.max(3, 2 * (message.split(PLACEHOLDER).length - 1));
}

/** The distinct readable messages, as markdown. */
export const readable = (messages: readonly string[]): readonly string[] =>
  [...new Set(messages.map((message) => oneLine(message).replace(/…(?: ?…)+/g, PLACEHOLDER)))]
    .filter(isReadable)
    .map((message) => escapeText(message.replace(/(?<= )\w+:\/\/[^\s,;]*/g, '`$&`')));
