/** The structure of the manual. `harness/pages.test.ts` checks its links. */

import { expect, test } from 'vitest';
import { parseExamples } from '../dev/manual/examples.ts';
import { applyHunk, isExcerpt } from '../dev/manual/excerpt.ts';
import { linksIn } from '../dev/site/markdown.ts';
import { read } from '../dev/site/sources.ts';
import { PAGES, WRITTEN_PAGES } from '../dev/testing/pages.ts';

const isInManual = (path: string): boolean => path.startsWith('harness/docs/');
const isForUsers = (path: string): boolean => path === 'README.md' || isInManual(path);
const wordsIn = (text: string): number => text.split(/\s+/).length;
const linksOf = (path: string): readonly string[] => linksIn(path, PAGES.get(path) ?? '');

test('the README, the pages and the maps of folders stay short', () => {
  const maxWords = (path: string): number => {
    if (/^(?:harness\/|impl\/)?README\.md$/.test(path)) return 900;
    if (isInManual(path)) return 1_500;
    return path.startsWith('harness/dev/docs/') ? 2_500 : 160;
  };
  const long = [...WRITTEN_PAGES].filter(([path, text]) => wordsIn(text) > maxWords(path));
  expect(long.map(([path]) => path)).toEqual([]);
});

test('the written pages for users have at most 40,000 words together', () => {
  const texts = [...WRITTEN_PAGES].filter(([path]) => isForUsers(path)).map(([, text]) => text);
  expect(wordsIn(texts.join('\n'))).toBeLessThanOrEqual(40_000);
});

test('only the README and the contents link to harness/dev, which the package omits', () => {
  const linking = [...WRITTEN_PAGES.keys()].filter(
    (path) => isForUsers(path) && linksOf(path).some((link) => link.startsWith('harness/dev/')),
  );
  expect(linking.sort()).toEqual(['README.md', 'harness/docs/README.md']);
});

test('every written page is within two links of the README', () => {
  const first = linksOf('README.md');
  const near = new Set([...first, ...first.flatMap(linksOf)]);
  expect([...WRITTEN_PAGES.keys()].filter((path) => isInManual(path) && !near.has(path))).toEqual(
    [],
  );
});

test('every code block is checked, or says why not', () => {
  expect([...WRITTEN_PAGES.values()].flatMap(parseExamples).length).toBeGreaterThan(100);
});

test('excerpts and diffs of the sources are current', () => {
  const steps = [...WRITTEN_PAGES.values()].flatMap(parseExamples);
  const excerpts = steps.filter(({ kind }) => kind === 'excerpt');
  expect(excerpts.filter(({ lines, path }) => !isExcerpt(lines, read(path)))).toEqual([]);
  for (const { lines, path } of steps.filter(({ kind, inClone }) => kind === 'patch' && inClone)) {
    expect(applyHunk(lines, read(path))).not.toBe(read(path));
  }
});

test('the first pages use only syntax that sh, cmd and PowerShell 5 all have', () => {
  const pages = [...WRITTEN_PAGES].filter(([path]) => /^README|\/start\//.test(path));
  const commands = pages
    .flatMap(([, text]) => parseExamples(text))
    .flatMap(({ text }) => text ?? []);
  expect(commands.length).toBeGreaterThan(40);
  expect(commands.filter((text) => /^export |^\w+=|[&;$'`<~]/.test(text))).toEqual([]);
  expect(pages.filter(([, text]) => text.includes('\\\n')).map(([path]) => path)).toEqual([]);
});
