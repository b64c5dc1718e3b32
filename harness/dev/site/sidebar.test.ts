import { expect, test } from 'vitest';
import type { SidebarItem } from './config.ts';
import { sidebar } from './sidebar.ts';
import { modulesIn, Sources } from './sources.ts';

const linksIn = ({ link, items = [] }: SidebarItem): readonly string[] => [
  ...(link === undefined ? [] : [link]),
  ...items.flatMap(linksIn),
];

test('the sidebar lists each page once, with the URL that VitePress needs for next-page links', () => {
  const links = sidebar(new Sources([])).flatMap(linksIn);
  expect(links[0]).toBe('/start/install');
  expect(links).toEqual(
    expect.arrayContaining([
      '/why/',
      '/why/promise',
      '/reference/commands/campaign',
      '/spec/lock/service',
    ]),
  );
  expect(links.filter((link) => link.endsWith('/index'))).toEqual([]);
  expect(new Set(links).size).toBe(links.length);
});

test.each(['rsl', 'sht'])('the sidebar has every module of the proof of %s', (service) => {
  const folder = `refinement/${service}/proof`;
  const group = sidebar(new Sources([]))
    .at(-1)
    ?.items?.flatMap(({ items = [] }) => items)
    .find(({ text, items }) => text === 'Proof' && items?.[0]?.link === `/${folder}/proof`);
  const expected = modulesIn(folder).map((path) => `/${path.replace(/\.ts$/, '')}`);
  expect(group && linksIn(group).toSorted()).toEqual(expected.toSorted());
});
