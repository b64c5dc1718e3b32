/**
 * # The site's search
 *
 * VitePress sends the functions under `miniSearch` to the browser as text, so they cannot use other definitions.
 */
import type { Markdown } from './markdownIt.ts';

const miniSearch = {
  options: {
    // An option, such as `--require-coverage` or `data=`, is indexed as a whole and by its words.
    tokenize: (html: string): readonly string[] => {
      const text = html.replace(/&#?\w+;/g, ' ');
      return [/--\w[\w-]*|\b\w+=/g, /[\p{L}\p{N}]+/gu].flatMap((term) => text.match(term) ?? []);
    },
    // A heading names a property by its noun, such as "linearizability", and readers search for the adjective.
    processTerm: (term: string): readonly string[] => {
      const word = term.toLowerCase();
      return [...new Set([word, word.replace(/(?<=[ai])bility$/, 'ble')])];
    },
  },
  searchOptions: {
    processTerm: (term: string): string => term.toLowerCase(),
    tokenize: (query: string): readonly string[] =>
      query.match(/--\w[\w-]*|\w+=|[\p{L}\p{N}]+/gu) ?? [],
    prefix: (_: string, index: number, terms: readonly string[]) => index === terms.length - 1,
    fuzzy: (term: string) => (/^\p{L}{6,}$/u.test(term) ? 1 : false),
    boost: { title: 3, text: 2, titles: 0.5 },
    // Source pages rank below the manual, and the glossary above it. A command's options are in one long table, where a
    // match scores low, so a term that looks like an option (`data=`, `--seed`) is boosted there.
    boostDocument: (page: string, term: string) => {
      if (/\/(?:spec|protocol|refinement|impl|harness)\//.test(page)) return 0.1;
      if (page.includes('/glossary.')) return 2.5;
      if (!/\/commands\/.*#.*options/.test(page)) return 1;
      return term.endsWith('=') ? 8 : term.startsWith('--') ? 3 : 1;
    },
  },
};

/**
 * Indexes the manual's code blocks, without the cost of highlighting. Diagrams and the code of modules are omitted;
 * definitions are still found, because their names are headings.
 */
const renderForSearch = (text: string, page: object, markdown: Markdown): string =>
  markdown.render(
    text
      .replace(/^<ironfleet-[\s\S]*?^<\/ironfleet-.*$/gm, '')
      .replace(/^```(.*)\n([\s\S]*?)^```$/gm, (_, info: string, code: string) =>
        info.includes(' at=') ? '' : `<pre>${markdown.utils.escapeHtml(code)}</pre>`,
      ),
    page,
  );

export const search = {
  provider: 'local',
  options: { _render: renderForSearch, miniSearch, detailedView: true },
};
