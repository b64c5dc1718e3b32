/**
 * # The pages of the site, in markdown
 *
 * Each build regenerates them from the manual and the sources.
 */
import { cpSync, existsSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { removeTree } from '../../../impl/storage/removePath.ts';
import { codeLinks } from './codeLinks.ts';
import type { SiteData } from './config.ts';
import { contents } from './contents.ts';
import { expandPage } from './elements.ts';
import { Explanations } from './explanations.ts';
import { literatePage } from './literate.ts';
import { entryFileOf, linksIn } from './markdown.ts';
import { sidebar } from './sidebar.ts';
import type { SiteContext } from './siteContext.ts';
import { addressOf, filesIn, HOME, modulesIn, PAGES, ROOT, read, Sources } from './sources.ts';

/** Every module in these folders gets a page, so that identifiers can link to it. */
const LEVELS = [
  'spec',
  'protocol',
  'refinement/framework/proof',
  'refinement/lock',
  'refinement/rsl',
  'refinement/sht',
];

/** The site shows these as diagrams, inside the pages that link to them. */
const isCounterexample = (path: string): boolean =>
  path.startsWith(`${PAGES}/why/counterexamples/`);

/** The reference names too many modules to give each a page. */
const isReference = (path: string): boolean => path.startsWith(`${PAGES}/reference/`);

/** Adds, transitively, the files that the pages link to or that comments mention. */
function withLinkedFiles(pages: readonly string[]): ReadonlySet<string> {
  const reachable = new Set(pages);
  for (const path of reachable) {
    if (isReference(path)) continue;
    const text = read(path);
    const linked = path.endsWith('.md')
      ? linksIn(path, text).map(entryFileOf)
      : Array.from(text.matchAll(/`((?:\w+\/)+\w+\.ts)`/g), ([, file = '']) => file);
    for (const file of linked) {
      if (isText(file) && !isCounterexample(file)) reachable.add(file);
    }
  }
  return reachable;
}

const isText = (path: string): boolean =>
  existsSync(join(ROOT, path)) && statSync(join(ROOT, path)).isFile() && !IMAGE.test(path);
const IMAGE = /\.(?:png|svg)$/;

/** Adds links to the tutorials below the first paragraph. */
function withBeginnings(text: string, { sources }: SiteContext): string {
  const links = contents()
    .flatMap(({ entries }) => entries)
    .filter(({ path }) => path.startsWith(`${PAGES}/start/first-`))
    .map(({ title, path }) => `- [${title}](${sources.linkTo(path)})`);
  return text
    .split('\n\n')
    .toSpliced(2, 0, '<nav class="beginnings" aria-label="Tutorials">', links.join('\n'), '</nav>')
    .join('\n\n');
}

/** Renders a file as markdown. */
const renderPage = async (path: string, site: SiteContext): Promise<string> => {
  if (path === HOME) return withBeginnings(await expandPage(path, site), site);
  if (path.endsWith('.md')) return expandPage(path, site);
  if (path.endsWith('.ts')) return literatePage(site.sources.module(path), site);
  const language = /\.[cm]?(js|json|sql)$/.exec(path)?.[1] ?? 'text';
  return `# ${basename(path)}\n\n\`\`\`${language}\n${read(path).trimEnd()}\n\`\`\``;
};

/** Writes the pages into a folder. Returns the data for the site's configuration. */
export async function writePages(folder: string, base: string): Promise<SiteData> {
  const pages = filesIn(PAGES, '.md').filter((path) => !isCounterexample(path));
  const shown = withLinkedFiles([...pages, HOME, 'spec/README.md', ...LEVELS.flatMap(modulesIn)]);
  const sources = new Sources(shown);
  const publicFolder = join(folder, 'public');
  const site: SiteContext = {
    sources,
    explanations: new Explanations(sources),
    base,
    publicFolder,
  };
  removeTree(folder);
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
