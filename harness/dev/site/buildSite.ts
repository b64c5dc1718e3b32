/** # Builds the site as static files */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { withSlashes } from '../../../impl/support/slashes.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { ROOT } from './sources.ts';
import { writePages } from './writePages.ts';

const FOLDER = join(ROOT, 'dist', 'docs');
export const SITE = join(FOLDER, 'site');

/** Stubs generated into `.vitepress`. The logic is in ordinary modules, which are checked like all other code. */
const VITEPRESS_FILES: Readonly<Record<string, string>> = {
  'config.js': `import { readFileSync } from 'node:fs';
import { siteConfig } from '../../harness/dev/site/config.js';
export default siteConfig(JSON.parse(readFileSync(${JSON.stringify(join(FOLDER, 'data.json'))}, 'utf8')));
`,
  // Without scripts the sidebar cannot be opened, so it is shown below the text.
  'theme/index.js': `import { h } from 'vue';
import { useData } from 'vitepress';
import theme from 'vitepress/theme-without-fonts';
import '../../../../harness/dev/site/browser/style.css';
const menu = () =>
  useData().page.value.isNotFound
    ? undefined
    : h('a', { class: 'to-menu', href: '#VPSidebarNav' }, 'Menu');
export default {
  extends: theme,
  Layout: () => h(theme.Layout, null, { 'nav-bar-content-after': menu }),
  enhanceApp() {
    if (!import.meta.env.SSR) import('../../../../harness/dev/site/browser/main.ts');
  },
};
`,
};

/** `base` is the URL path under which the site will be served. */
export async function buildSite(base: string): Promise<void> {
  if (!/^\/(?:.*\/)?$/.test(base)) {
    throw new UsageError(`The path ${base} must begin and end with a slash`);
  }
  const { build } = await loadVitePress();
  const data = await writePages(join(FOLDER, 'pages'), base);
  writeFileSync(join(FOLDER, 'data.json'), JSON.stringify(data));
  for (const [name, text] of Object.entries(VITEPRESS_FILES)) {
    const file = join(FOLDER, '.vitepress', name);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
  }
  await build(FOLDER);
  checkLinks(SITE, base);
}

/** Declared here, because the workspace that installs VitePress may be left out. */
interface VitePress {
  build(root: string): Promise<void>;
}

async function loadVitePress(): Promise<VitePress> {
  const name: string = 'vitepress';
  try {
    return await import(name);
  } catch (error) {
    if ((error as { readonly code?: unknown }).code !== 'ERR_MODULE_NOT_FOUND') throw error;
    throw new UsageError('VitePress is not installed; `npm ci` installs it with the workspaces');
  }
}

/** Throws an error that lists every link to a missing file or anchor. */
export function checkLinks(folder: string, base: string): void {
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).map(withSlashes);
  const pages = new Map(
    files
      .filter((file) => file.endsWith('.html'))
      .map((file) => [file, readFileSync(join(folder, file), 'utf8')]),
  );
  const dead = deadLinks(pages, new Set(files), base);
  if (dead.length > 0) throw new Error(`${dead.length} dead links:\n${dead.join('\n')}`);
}

export function deadLinks(
  pages: ReadonlyMap<string, string>,
  files: ReadonlySet<string>,
  base: string,
): readonly string[] {
  const anchorsByPage = new Map(
    [...pages].map(([file, text]) => [
      file,
      new Set(Array.from(text.matchAll(/ id="([^"]*)"/g), ([, id = '']) => decodeEntities(id))),
    ]),
  );
  return [...pages].flatMap(([file, text]) =>
    Array.from(
      new Set(Array.from(text.matchAll(/ (?:href|src)="([^"]*)"/g), ([, link = '']) => link)),
    )
      .filter((link) => !/^\w+:/.test(link))
      .filter((link) => {
        const [path = '', anchor = ''] = decodeEntities(link).split('#').map(decodeURIComponent);
        const target = resolveLink(path, file, base);
        if (!files.has(target)) return true;
        return anchor !== '' && anchorsByPage.get(target)?.has(anchor) !== true;
      })
      .map((link) => `${file}: ${link}`),
  );
}

/** Returns the file that a browser loads for a link to `path` in the page `from`. */
function resolveLink(path: string, from: string, base: string): string {
  if (path === '') return from;
  const resolved = path.startsWith(base)
    ? path.slice(base.length)
    : posix.join(posix.dirname(from), path);
  return resolved === '' || resolved.endsWith('/') ? `${resolved}index.html` : resolved;
}

const decodeEntities = (text: string): string =>
  text
    .replace(/&quot;/g, '"')
    .replace(/&lt;/g, '<')
    .replace(/&amp;/g, '&');
