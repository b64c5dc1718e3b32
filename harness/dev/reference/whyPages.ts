/** # The counterexamples and invariants that the "why" pages link to */
import { posix } from 'node:path';
import { counterexamplePage, findCounterexample } from '../site/counterexamples.ts';
import { invariantsOf, SERVICES } from '../site/invariants.ts';
import { parseCounterexample } from '../site/notation.ts';
import { commentText, firstSentence } from '../site/prose.ts';
import { Sources, titleOf } from '../site/sources.ts';
import { PAGES, WRITTEN_PAGES } from '../testing/pages.ts';
import { blocks, list, section } from './markdown.ts';

/**
 * Exploring is slow, so only missing pages are computed. The site's build explores anyway, and fails if a page is
 * stale.
 */
export async function counterexamplePages(): Promise<ReadonlyMap<string, string>> {
  const links = [...WRITTEN_PAGES].flatMap(([page, text]) =>
    text.split('\n').flatMap((line) => parseCounterexample(page, line) ?? []),
  );
  const pages = new Map<string, string>();
  for (const link of links) {
    const stored = PAGES.get(link.path)?.replace(/^<!--.*/, '');
    pages.set(
      link.path,
      stored ?? counterexamplePage(link, await findCounterexample(link.exploreArgs)),
    );
  }
  return pages;
}

const INTRODUCTION = `# All invariants

An invariant is true in every state that a system can reach, or of every packet in it. Together they explain why a
protocol meets its specification. Campaigns and the explorer check all of them.`;

export async function invariantsPage(): Promise<ReadonlyMap<string, string>> {
  const sources = new Sources([]);
  const link = (label: string, path: string) =>
    `[${label}](${posix.relative('harness/docs', path)})`;
  const sections = SERVICES.map((service) => {
    const table = `refinement/${service}/invariants.ts`;
    const items = invariantsOf(service, sources).map(
      ({ number, path, doc }) =>
        `${link(number, path)} ${firstSentence(commentText(sources.module(path), doc))}`,
    );
    return section(`## ${titleOf(table)}`, `From ${link(table, table)}:`, list(items));
  });
  return new Map([['harness/docs/invariants.md', blocks(INTRODUCTION, ...sections)]]);
}
