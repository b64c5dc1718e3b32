/**
 * # The pages of the site, in markdown
 *
 * Each build regenerates them from the sources, the manuals and the pages in `pages/`.
 */
import { cpSync, existsSync, mkdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { codeLinks } from './codeLinks.ts';
import type { SiteData } from './config.ts';
import { expandElements, renderInvariantsFooter } from './elements.ts';
import { Explanations } from './explanations.ts';
import { literatePage } from './literate.ts';
import { entryFileOf, linksIn, rewriteLinks } from './markdown.ts';
import { MANUALS, README, sidebar } from './sidebar.ts';
import type { SiteContext } from './siteContext.ts';
import { addressOf, filesIn, modulesIn, PAGES, ROOT, read, Sources } from './sources.ts';

/** Every module in these folders gets a page, so that identifiers can link to it. */
const LEVELS = ['spec', 'protocol', 'refinement/lock', 'refinement/rsl', 'refinement/sht'];

/** Adds, transitively, the files that the pages link to or that comments mention. */
function withLinkedFiles(pages: readonly string[]): ReadonlySet<string> {
  const reachable = new Set(pages);
  for (const path of reachable) {
    const text = read(path);
    const linked = path.endsWith('.md')
      ? linksIn(path, text).map(entryFileOf)
      : Array.from(text.matchAll(/`((?:\w+\/)+\w+\.ts)`/g), ([, file = '']) => file);
    for (const file of linked) {
      if (isText(file)) reachable.add(file);
    }
  }
  return reachable;
}

const isText = (path: string): boolean =>
  existsSync(join(ROOT, path)) && statSync(join(ROOT, path)).isFile() && !IMAGE.test(path);
const IMAGE = /\.(?:png|svg)$/;

/** Renders a file as markdown. */
const renderPage = async (path: string, site: SiteContext): Promise<string> => {
  if (path.endsWith('.md')) {
    const text = await expandElements(rewriteLinks(path, read(path), site.sources), site);
    return text + renderInvariantsFooter(path, site);
  }
  if (path.endsWith('.ts')) return literatePage(site.sources.module(path), site);
  return `# ${basename(path)}\n\n\`\`\`text\n${read(path).trimEnd()}\n\`\`\``;
};

/** Writes the pages into a folder. Returns the data for the site's configuration. */
export async function writePages(folder: string, base: string): Promise<SiteData> {
  const pages = filesIn(PAGES, '.md');
  const shown = withLinkedFiles([
    ...pages,
    README,
    ...MANUALS,
    'spec/README.md',
    ...LEVELS.flatMap(modulesIn),
  ]);
  const sources = new Sources(shown);
  const publicFolder = join(folder, 'public');
  const site: SiteContext = {
    sources,
    explanations: new Explanations(sources),
    base,
    publicFolder,
  };
  rmSync(folder, { recursive: true, force: true });
  const write = (name: string, text: string): void => {
    const file = join(folder, name);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
  };
  for (const path of shown) write(`${addressOf(path)}.md`, await renderPage(path, site));
  for (const path of [...shown].filter((each) => each.endsWith('.md'))) {
    for (const image of linksIn(path, read(path)).filter((each) => IMAGE.test(each))) {
      cpSync(join(ROOT, image), join(publicFolder, image));
    }
  }
  return { base, sidebar: sidebar(sources), code: codeLinks(sources, base) };
}
