import { expect, test } from 'vitest';
import { generatePages, STORED_PAGES } from './generators.ts';

test('no generated page is stale, missing or left over', async () => {
  const pages = await generatePages();
  const paths = new Set([...pages.keys(), ...STORED_PAGES.keys()]);
  const outdated = [...paths].filter((path) => pages.get(path) !== STORED_PAGES.get(path));
  expect(outdated, 'Run `npm run reference`, and commit what it changes').toEqual([]);
});
