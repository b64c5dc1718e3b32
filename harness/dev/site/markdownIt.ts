/** The part of markdown-it that the site uses. Declared here, because VitePress may not be installed. */
export interface Markdown {
  render(text: string, page: object): string;
  readonly utils: { escapeHtml(text: string): string };
  readonly renderer: { readonly rules: Record<string, RenderRule> };
}

type RenderRule = (tokens: readonly Token[], index: number, ...rest: unknown[]) => string;

interface Token {
  readonly type: string;
  readonly content: string;
  info: string;
  attrSet(name: string, value: string): void;
}
