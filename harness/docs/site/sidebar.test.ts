import { expect, test } from 'vitest';
import type { SidebarItem } from './config.ts';
import { sidebar } from './sidebar.ts';
import { Sources } from './sources.ts';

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
