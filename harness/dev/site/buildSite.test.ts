import { expect, test } from 'vitest';
import { deadLinks } from './buildSite.ts';

const PAGES = new Map([
  [
    'index.html',
    '<a href="/docs/a/b.html#R1">R1</a> <img src="/docs/a.png"> <a href="https://x.org">x</a>',
  ],
  [
    'a/b.html',
    '<h2 id="R1"></h2> <a href="#R1"></a> <a href="../index.html"></a> <a href="/docs/"></a>',
  ],
]);
const FILES = new Set([...PAGES.keys(), 'a.png']);

test('accepts links to existing files and anchors', () => {
  expect(deadLinks(PAGES, FILES, '/docs/')).toEqual([]);
});

test('reports links to missing files and anchors', () => {
  const page =
    '<a href="#R2"></a> <a href="b.html#R2"></a> <a href="c.html"></a> <a href="/a/b.html"></a>';
  const pages = new Map([...PAGES, ['a/d.html', page]]);
  expect(deadLinks(pages, new Set([...FILES, 'a/d.html']), '/docs/')).toEqual([
    'a/d.html: #R2',
    'a/d.html: b.html#R2',
    'a/d.html: c.html',
    'a/d.html: /a/b.html',
  ]);
});
