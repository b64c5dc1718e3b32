/**
 * # Syntax highlighting
 *
 * The project's identifiers link to their definitions. Colours are CSS variables, so code is highlighted only once for
 * the light and dark themes.
 */

/** The links and anchors in each module, by module path. */
export type CodeLinks = Readonly<Record<string, readonly CodeLink[]>>;

export interface CodeLink {
  readonly start: number;
  readonly end: number;
  readonly properties: { readonly href: string } | { readonly id: string };
}

const COLOURS: Readonly<Record<string, readonly string[]>> = {
  comment: ['comment', 'punctuation.definition.comment'],
  keyword: ['keyword.control', 'keyword.operator.expression', 'keyword.operator.new', 'storage'],
  string: ['string.quoted', 'string.template', 'string.regexp', 'markup.inserted'],
  deleted: ['markup.deleted'],
  number: ['constant.numeric', 'constant.language'],
};

/** A TextMate theme. */
export const colours = {
  name: 'ironfleet',
  type: 'light',
  fg: 'var(--vp-c-text-1)',
  bg: 'var(--vp-c-bg-alt)',
  settings: Object.entries(COLOURS).map(([name, scope]) => ({
    scope,
    settings: { foreground: `var(--code-${name})` },
  })),
};

/** The context that the highlighter passes to a transformer as `this`. */
export interface TransformerContext {
  readonly options: { readonly meta?: { readonly __raw?: string }; decorations?: unknown[] };
}

/** A code block's info string holds its module's path and its offset in that module. */
export const formatLocation = (path: string, offset: number): string => `at=${path}:${offset}`;
const LOCATION = /\bat=([\w./]+):(\d+)/;

export const linkTransformer = (code: CodeLinks) => ({
  name: 'links',
  preprocess(this: TransformerContext, text: string): void {
    const [, path = '', offset] = LOCATION.exec(this.options.meta?.__raw ?? '') ?? [];
    const from = Number(offset);
    this.options.decorations = (code[path] ?? [])
      .filter(({ start, end }) => from <= start && end <= from + text.length)
      .map(({ start, end, properties }) => ({
        start: start - from,
        end: end - from,
        properties,
        tagName: 'href' in properties ? 'a' : 'span',
      }));
  },
});
