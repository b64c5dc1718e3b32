/** # Comments as markdown */
import { posix } from 'node:path';
import { withoutDelimiters } from '../../page/prose.ts';
import type { SiteContext } from './siteContext.ts';
import type { ParsedModule, Span } from './syntax.ts';

export const commentText = ({ text }: ParsedModule, { start, end }: Span): string =>
  withoutDelimiters(text.slice(start, end));

export const firstSentence = (text: string): string => text.replace(/(?<=\.)\s[\s\S]*/, '');

/** The text of a doc comment, with links from the names in it to their definitions. */
export function proseOf(module: ParsedModule, comment: Span, site: SiteContext): string {
  return commentText(module, comment)
    .split(/(?<=\n\n|^)((?: {4,}.*\n?)+)/)
    .map((part) => (/^ {4}/.test(part) ? toFencedBlock(part) : linkNames(part, module, site)))
    .join('');
}

/** Converts an indented block, such as a formula or a table, to a fenced one. */
const toFencedBlock = (block: string): string =>
  `\`\`\`text\n${block.replace(/^ {4}/gm, '').trimEnd()}\n\`\`\`\n`;

/** Links names to their definitions, and escapes characters that would be parsed as markup. */
const linkNames = (text: string, module: ParsedModule, site: SiteContext): string =>
  text
    .split(/(`[^`]+`)/)
    .map((part, index) => {
      if (index % 2 === 0) return linkInvariants(escapeMarkup(part), site);
      const link = targetOf(module, part.slice(1, -1), site);
      return link === undefined ? part : `[${part}](${link})`;
    })
    .join('');

const linkInvariants = (text: string, { explanations }: SiteContext): string =>
  text.replace(/\b[A-Z]\d+\b/g, (number) => {
    const link = explanations.linkTo(number);
    return link === undefined ? number : `[${number}](${link})`;
  });

const ENTITIES: Readonly<Record<string, string>> = { '<': '&lt;', '{': '&#123;', '}': '&#125;' };
const escapeMarkup = (text: string): string =>
  text.replace(/[<{}]/g, (character) => ENTITIES[character] ?? character);

/** Resolves a code span to a URL. It may name a definition, or a file relative to the root or to the module. */
function targetOf(module: ParsedModule, code: string, site: SiteContext): string | undefined {
  if (code.endsWith('.ts')) {
    const sibling = posix.join(posix.dirname(module.path), code);
    return site.sources.linkTo(code) ?? site.sources.linkTo(sibling);
  }
  if (!/^[\w$]+$/.test(code)) return undefined;
  return site.sources.definitionOf(module, messageDeclarationOf(module, code) ?? code);
}

/**
 * Returns the name of the declaration that defines this message type. An action may have the same name as the message
 * type.
 */
function messageDeclarationOf(
  { text, declarations }: ParsedModule,
  type: string,
): string | undefined {
  const offset = text.indexOf(`readonly type: '${type}'`);
  return declarations.find(({ start, end }) => start <= offset && offset < end)?.names[0];
}
