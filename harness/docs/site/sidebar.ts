/** # The site's navigation sidebar */
import { posix } from 'node:path';
import type { SidebarItem } from './config.ts';
import { linksIn } from './markdown.ts';
import { type Chapter, chapters } from './readingOrder.ts';
import { addressOf, PAGES, read, type Sources, titleOf } from './sources.ts';

export const README = 'README.md';
export const MANUALS = [
  'harness/programs/README.md',
  'harness/programs/REFERENCE.md',
  'harness/programs/DATABASES.md',
  'harness/README.md',
  'impl/README.md',
  'impl/store/README.md',
  'impl/resp/README.md',
  'harness/commands/data/README.md',
  'harness/GLOSSARY.md',
];

const pageItem = (path: string): SidebarItem => ({
  text: titleOf(path),
  // VitePress recognises a folder's index page only as `folder/`.
  link: `/${addressOf(path)}`.replace(/\/index$/, '/'),
});

export function sidebar(sources: Sources): readonly SidebarItem[] {
  const homeLinks = linksIn(`${PAGES}/why/README.md`, read(`${PAGES}/why/README.md`));
  const itemsIn = (folder: string) =>
    homeLinks.filter((path) => posix.dirname(path) === posix.join(PAGES, folder)).map(pageItem);
  const services = chapters((path) => sources.module(path)).map(chapterItem);
  return [
    {
      text: 'Use it',
      items: [{ ...pageItem(README), text: 'Overview' }, ...MANUALS.map(pageItem)],
    },
    { text: 'Why is it right?', items: itemsIn('why') },
    {
      text: 'Read the source',
      items: [pageItem('spec/README.md'), ...services, pageItem(`${PAGES}/invariants.md`)],
    },
    { text: 'Step it yourself', items: itemsIn('step') },
    pageItem(`${PAGES}/trust.md`),
  ];
}

const LEVELS = { spec: 'Specification', protocol: 'Protocol', refinement: 'Invariants' };

/** A longer chapter is grouped by level. */
const MAX_UNGROUPED_MODULES = 10;

function chapterItem({ title, paths }: Chapter): SidebarItem {
  const levels = Object.entries(LEVELS).map(([level, text]) => ({
    text,
    items: paths.filter((path) => path.startsWith(`${level}/`)).map(pageItem),
  }));
  return {
    text: title,
    collapsed: true,
    items: paths.length > MAX_UNGROUPED_MODULES ? levels : paths.map(pageItem),
  };
}
