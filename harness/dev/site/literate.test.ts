import { expect, test } from 'vitest';
import { sectionsOf } from './literate.ts';
import { chapters } from './readingOrder.ts';
import { modulesIn, Sources } from './sources.ts';

const sources = new Sources([]);
const moduleAt = (path: string) => sources.module(path);
const readingOrder = chapters(moduleAt).flatMap(({ paths }) => paths);

test('the reading order includes all protocol and invariant modules', () => {
  const all = ['lock', 'rsl', 'sht'].flatMap((service) => [
    ...modulesIn(`protocol/${service}`),
    ...modulesIn(`refinement/${service}`).filter((path) => path.includes('/invariants')),
  ]);
  expect(all.length).toBeGreaterThan(40);
  expect(all.filter((path) => !readingOrder.includes(path))).toEqual([]);
  expect(new Set(readingOrder).size).toBe(readingOrder.length);
});

test('the comment on a rule of a proof becomes prose before that rule', () => {
  const module = moduleAt('refinement/rsl/proof/paxos.ts');
  const { text } = module;
  const section = sectionsOf(module).find(
    ({ doc }) => doc && text.slice(doc.start, doc.end).includes('Phase 2a'),
  );
  expect(text.slice(section?.code.start)).toMatch(/^'a replica proposes/);
});

test.each(readingOrder)('the page of %s contains every source line exactly once', (path) => {
  const { text, header, imports } = moduleAt(path);
  const sections = sectionsOf(moduleAt(path));
  const spans = [
    ...(header ? [header] : []),
    // The imports are one block, with the comments between them.
    ...imports.slice(0, 1).map(({ start }) => ({ start, end: imports.at(-1)?.end ?? start })),
    ...sections.flatMap(({ doc, code }) => (doc ? [doc, code] : [code])),
  ].sort((a, b) => a.start - b.start);
  let end = 0;
  for (const span of spans) {
    expect(text.slice(end, span.start).trim()).toBe('');
    end = span.end;
  }
  expect(text.slice(end).trim()).toBe('');
});
