/** # The site's navigation sidebar */

import type { SidebarItem } from './config.ts';
import { contents, type Entry } from './contents.ts';
import { linksIn } from './markdown.ts';
import { type Chapter, chapters } from './readingOrder.ts';
import { addressOf, read, type Sources, titleOf } from './sources.ts';

/** VitePress recognises a folder's index page only as `folder/`. */
const linkTo = (path: string): string => `/${addressOf(path)}`.replace(/\/index$/, '/');

const pageItem = (path: string): SidebarItem => ({
  text: titleOf(path).replaceAll('`', ''),
  link: linkTo(path),
});

/** The sections of the manual, then the sources. VitePress opens the section of the current page. */
export const sidebar = (sources: Sources): readonly SidebarItem[] => [
  ...contents().map(({ title, entries }, index) => ({
    text: title,
    collapsed: index > 0,
    items: entries.map(entryItem),
  })),
  {
    text: 'Read the source',
    collapsed: true,
    items: chapters((path) => sources.module(path)).map(chapterItem),
  },
];

/** The children of an index page are the pages of its folder that it links to. */
function entryItem({ title, path }: Entry): SidebarItem {
  const folder = path.replace(/(?:\/README)?\.md$/, '/');
  const children = new Set(linksIn(path, read(path)).filter((each) => each.startsWith(folder)));
  return {
    text: title,
    link: linkTo(path),
    ...(children.size > 0 && { collapsed: true, items: [...children].map(pageItem) }),
  };
}

const GROUPS = {
  Specification: /^spec\//,
  Protocol: /^protocol\//,
  Invariants: /^refinement\/(?!.*\bproof\b)/,
  Proof: /^refinement\/.*\bproof\b/,
};

/** A longer chapter is grouped. */
const MAX_UNGROUPED_MODULES = 10;

function chapterItem({ title, paths }: Chapter): SidebarItem {
  const groups = Object.entries(GROUPS).map(([text, pattern]) => ({
    text,
    items: paths.filter((path) => pattern.test(path)).map(pageItem),
  }));
  return {
    text: title,
    collapsed: true,
    items: paths.length > MAX_UNGROUPED_MODULES ? groups : paths.map(pageItem),
  };
}
