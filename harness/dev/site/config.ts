/** # The configuration of VitePress */

import { anchorOf } from './anchors.ts';
import { browserShims } from './browserShims.ts';
import { codeBlocks } from './codeBlocks.ts';
import { type CodeLinks, colours, linkTransformer } from './highlighting.ts';
import type { Markdown } from './markdownIt.ts';
import { search } from './search.ts';
import { stackedTables } from './tables.ts';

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
  description: 'Refinement-checked distributed systems',
  head: [['link', { rel: 'icon', href: 'data:,' }]],
  srcDir: 'pages',
  outDir: 'site',
  // Otherwise every page would embed the sidebar's data.
  metaChunk: true,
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
    config: (markdown: Markdown) => {
      codeBlocks(markdown);
      stackedTables(markdown);
    },
    anchor: { slugify: anchorOf },
  },
  // The search index is one large chunk, but it is loaded on demand.
  vite: { build: { chunkSizeWarningLimit: 2_000 }, plugins: [browserShims()] },
  themeConfig: {
    nav: NAVIGATION,
    sidebar,
    outline: 'deep',
    notFound: { title: 'There is no such page', quote: '', linkText: 'Start', linkLabel: 'Start' },
    search,
  },
});

const NAVIGATION = [
  { text: 'Start', link: '/start/install', activeMatch: '^/start/' },
  { text: 'Manual', link: '/manual', activeMatch: '^/(manual|check/|operate/|develop/)' },
  { text: 'Reference', link: '/reference/commands', activeMatch: '^/reference/' },
  { text: 'Why', link: '/why/', activeMatch: '^/(why|step)/' },
  {
    text: 'Source',
    link: '/reading',
    activeMatch: '^/(reading|life/|spec/|protocol/|refinement/)',
  },
];
