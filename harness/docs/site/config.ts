/** # The configuration of VitePress */

import { browserShims } from './browserShims.ts';
import { type CodeLinks, colours, linkTransformer } from './highlighting.ts';

/** The part of the configuration that is derived from the pages. */
export interface SiteData {
  /** The URL path under which the site is served. */
  readonly base: string;
  readonly sidebar: readonly SidebarItem[];
  readonly code: CodeLinks;
}

export interface SidebarItem {
  readonly text: string;
  readonly link?: string;
  readonly items?: readonly SidebarItem[];
  readonly collapsed?: boolean;
}

export const siteConfig = ({ base, sidebar, code }: SiteData) => ({
  base,
  lang: 'en',
  title: 'IronFleet in TypeScript',
  description: 'Distributed systems that are checked while they run',
  head: [['link', { rel: 'icon', href: 'data:,' }]],
  srcDir: 'pages',
  outDir: 'site',
  // No theme switch: the stylesheet follows the system's colour scheme.
  appearance: false,
  vue: {
    template: {
      compilerOptions: { isCustomElement: (tag: string) => tag.startsWith('ironfleet-') },
    },
  },
  markdown: {
    theme: colours,
    codeTransformers: [linkTransformer(code)],
    config: colourIndentedCode,
  },
  // The search index is one large chunk, but it is loaded on demand.
  vite: { build: { chunkSizeWarningLimit: 1_000 }, plugins: [browserShims()] },
  themeConfig: {
    sidebar,
    outline: 'deep',
    notFound: { title: 'There is no such page', quote: '', linkText: 'Start', linkLabel: 'Start' },
    search: {
      provider: 'local',
      options: { _render: renderForSearch, miniSearch: BOOST_WHY_PAGES },
    },
  },
});

/** Ranks the pages under `why/` above the sources that they explain. */
const BOOST_WHY_PAGES = {
  searchOptions: { boostDocument: (page: string) => (page.includes('/why/') ? 4 : 1) },
};

interface Markdown {
  render(text: string, page: object): string;
  readonly renderer: { readonly rules: Record<string, RenderRule> };
}

type RenderRule = (
  tokens: readonly { info: string }[],
  index: number,
  ...rest: unknown[]
) => string;

/** Highlights indented code blocks as shell, because the manuals use them for commands. */
function colourIndentedCode({ renderer: { rules } }: Markdown): void {
  rules['code_block'] = (tokens, index, ...rest) => {
    const token = tokens[index];
    if (token !== undefined) token.info = 'sh';
    return rules['fence']?.(tokens, index, ...rest) ?? '';
  };
}

/** Omits code from the search index. Definitions are still found, because their names are headings. */
const renderForSearch = (text: string, page: object, markdown: Markdown): string =>
  markdown.render(
    text.replace(/^```[\s\S]*?^```$|^<ironfleet-[\s\S]*?^<\/ironfleet-.*$/gm, ''),
    page,
  );
