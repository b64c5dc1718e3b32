/**
 * # Comments as HTML
 *
 * Supports a small subset of Markdown: paragraphs, headings, lists, code, emphasis, and links to the web. Everything
 * else is text.
 */
import { html, type Markup } from '../reports/report/markup.ts';
import type { Token } from './tokens.ts';

export const withoutDelimiters = (comment: string): string =>
  comment.startsWith('//')
    ? comment.replace(/^\/\/+ ?/, '')
    : comment
        .replace(/^\/\*+[ \n]?|\s*\*\/$/g, '')
        .replace(/^ *\* ?/gm, '')
        .replace(/\{@link ([\w.]+)\}/g, '`$1`');

const TOOL_DIRECTIVE = /^\/[/*]+\s*(?:biome-ignore|eslint-|prettier-ignore|@ts-|<reference)/;

/** A fenced block, an indented block, a list, a heading or a paragraph. */
const BLOCK =
  /^```.*\n(?<fenced>[\s\S]*?)^```|(?<list>^ {0,3}(?:[-*]|\d+\.) .*(?:\n.+)*)|(?<indented>^ {4}.*(?:\n+ {4}.*)*)|^#+ (?<heading>.+)|.+(?:\n(?! {4}| {0,3}[-*] |```).+)*/gm;

/** `source` is the module that the comments are in. */
export function proseOf(source: string, comments: readonly Token[]): readonly Markup[] {
  const text = comments
    .filter((comment) => !TOOL_DIRECTIVE.test(comment.text))
    .map((comment, index, all) => {
      const gap = source.slice(all[index - 1]?.end ?? comment.start, comment.start);
      const continues = comment.text.startsWith('//') && !/\n\s*\n/.test(gap);
      return `${continues ? '\n' : '\n\n'}${withoutDelimiters(comment.text).trimEnd()}`;
    })
    .join('');
  return Array.from(text.matchAll(BLOCK), ({ 0: block, groups = {} }) => {
    const { fenced, indented, list, heading } = groups;
    const code = fenced ?? indented?.replace(/^ {4}/gm, '');
    if (code !== undefined) return html`<pre class="figure" tabindex="0">${code}</pre>`;
    if (heading !== undefined) return html`<p><strong>${inline(heading)}</strong></p>`;
    if (list === undefined) return html`<p>${inline(block)}</p>`;
    const [, ...texts] = list.split(/^ *(?:[-*]|\d+\.) /m);
    const items = texts.map((item) => html`<li>${inline(item)}</li>`);
    return /^ *\d/.test(list) ? html`<ol>${items}</ol>` : html`<ul>${items}</ul>`;
  });
}

/** Asterisks next to an operand or between spaces are arithmetic, as in `(a)*b*c` and `2 ** 3 ** 4`. */
const SPAN =
  /`(?<code>[^`]+)`|(?<![\p{L}\p{N}_)\]*])(?<stars>\*\*?)(?<marked>[^\s*][^*]*)(?<!\s)\k<stars>(?![\p{L}\p{N}_([*])|\[(?<label>[^[\]]+)\]\((?<url>https?:\/\/[^\s)]+)\)|[\s\S][^`*[]*/gu;

export const inline = (text: string): readonly Markup[] =>
  Array.from(text.matchAll(SPAN), ({ 0: plain, groups = {} }) => {
    const { code, stars, marked, label, url } = groups;
    if (code !== undefined) return html`<code>${code}</code>`;
    if (stars !== undefined)
      return stars === '*' ? html`<em>${marked}</em>` : html`<strong>${marked}</strong>`;
    return url === undefined
      ? html`${plain}`
      : html`<a href="${url}" rel="noreferrer">${label}</a>`;
  });
