import { expect, test } from 'vitest';
import { PAGES } from '../testing/pages.ts';
import { ON_PAGE, RESULT_PAGE } from './catalogue.ts';
import { renderPage } from './render.ts';
import { readResults } from './results.ts';

const results = readResults();

test('the page is current; if not, run `npm run bench -- --render`', () => {
  expect(PAGES.get(RESULT_PAGE.file)).toBe(renderPage(RESULT_PAGE, results));
});

test('every saved result is on the page, and has the rows of its headlines', () => {
  for (const { name, tables } of results) {
    const benchmark = ON_PAGE.find((each) => each.name === name);
    expect(benchmark, name).toBeDefined();
    const labels = tables.flatMap(({ rows }) => rows.map(([label]) => label));
    for (const { row } of benchmark?.headlines ?? []) expect(labels).toContain(row);
  }
});

test("the README's figures are those of the page's first table", () => {
  const read = (file) => PAGES.get(file).split('\n\n');
  const paragraph = read('README.md').find((each) => each.includes(RESULT_PAGE.file));
  const summary = read(RESULT_PAGE.file).find((each) => each.startsWith('|'));
  const ratios = paragraph.match(/[\d.]+(?= times)/g);
  expect(ratios).toHaveLength(3);
  for (const ratio of ratios) expect(summary).toContain(` ${ratio} |`);
});
