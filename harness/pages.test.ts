/**
 * Checks the links, file names, module lists and npm scripts in the documentation, including the comments that become
 * pages. Commands are checked in `harness/commands/documentedCommands.smoke.test.ts`.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { withSlashes } from '../impl/support/slashes.ts';
import { modulesListedIn } from './dev/site/readingOrder.ts';
import { PAGES, ROOT } from './dev/testing/pages.ts';

const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');

const withoutCode = (text: string): string => text.replace(/^```[\s\S]*?^```/gm, '');

/** Returns the anchor that GitHub and npm generate for a heading. */
const anchor = (heading: string): string =>
  heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-');

const anchors = (page: string): readonly string[] =>
  [...withoutCode(PAGES.get(page) ?? '').matchAll(/^#+ (.+)$/gm)].map(([, text = '']) =>
    anchor(text),
  );

test('every link points to an existing file and heading', () => {
  const links = [...PAGES].flatMap(([page, text]) =>
    [...withoutCode(text).matchAll(/\]\((?!https?:)([^)#]*)(?:#([^)]+))?\)/g)].map(
      ([, target = '', heading]) => ({
        page,
        target: target === '' ? page : withSlashes(join(dirname(page), target)),
        heading,
      }),
    ),
  );
  expect(links.filter(({ heading }) => heading !== undefined).length).toBeGreaterThan(10);
  const broken = links.filter(
    ({ target, heading }) =>
      !existsSync(join(ROOT, target))
      || (heading !== undefined && !anchors(target).includes(heading)),
  );
  expect(broken).toEqual([]);
});

const modulesIn = (folder: string): readonly string[] =>
  readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' })
    .filter((name) => /^(?!.*node_modules).*(?<!\.test)\.ts$/.test(name))
    .map((name) => withSlashes(join(folder, name)));

/**
 * Returns the files mentioned in a page or in a module's comments. Paths that start with `./` are the reader's files
 * and are skipped.
 */
function filesNamedIn(path: string, text: string): readonly string[] {
  const isPage = path.endsWith('.md');
  const prose = isPage
    ? withoutCode(text).replace(/\[[^\]]*\]\(([^)]*)\)/g, '$1')
    : (text.match(/^ *\/\*\*[\s\S]*?\*\/|(?<=^| )\/\/ .*$/gm) ?? []).join('\n');
  return [...prose.matchAll(/(?<![\w./*@}-])(?:\.\.\/)*[\w-]+(?:[./][\w-]+)*\.(?:ts|md)\b/g)]
    .map(([name]) => name)
    .filter((name) => !isPage || name.includes('/'));
}

/** A path may be relative to the root, or to the folder of the page or module. */
const missingFilesIn = ([path, text]: readonly [path: string, text: string]): readonly string[] =>
  filesNamedIn(path, text)
    .filter(
      (name) => ![ROOT, join(ROOT, dirname(path))].some((base) => existsSync(join(base, name))),
    )
    .map((name) => `${path}: ${name}`);

test('each file that a page or a comment names exists', () => {
  const modules = ['spec', 'protocol', 'refinement', 'impl', 'harness'].flatMap(modulesIn);
  const sources = [...PAGES, ...modules.map((path) => [path, read(path)] as const)];
  expect(sources.flatMap((each) => filesNamedIn(...each)).length).toBeGreaterThan(100);
  expect(sources.flatMap(missingFilesIn)).toEqual([]);
});

test.each([
  ['protocol/rsl/acceptor.ts', '/** See `voter.ts` and `ballot.ts`. */', 'voter.ts'],
  ['protocol/rsl/acceptor.ts', '  // As in spec/rsl/service.ts.', 'spec/rsl/service.ts'],
  ['spec/README.md', 'See `lock/server.ts`, or [it](lock/service.ts).', 'lock/server.ts'],
])('in %s, "%s" names a file that does not exist', (path, text, name) => {
  expect(missingFilesIn([path, text])).toEqual([`${path}: ${name}`]);
});

test.each([
  ['protocol/rsl/rsl.ts', 'protocol/rsl'],
  ['protocol/sht/sht.ts', 'protocol/sht'],
  ['refinement/rsl/invariants.ts', 'refinement/rsl/invariants'],
  ['refinement/sht/invariants.ts', 'refinement/sht/invariants'],
])('%s lists every other module of %s once', (list, folder) => {
  const others = modulesIn(folder).filter((path) => path !== list);
  expect([...modulesListedIn(list, read(list))].sort()).toEqual([...others].sort());
});

/** Expands `(R2, R5 to R7)` to R2, R5, R6 and R7. */
const expandNumbers = (list: string): readonly string[] =>
  [...list.matchAll(/([RS])(\d+)(?: to [RS](\d+))?/g)].flatMap(([, letter, first, last = first]) =>
    Array.from(
      { length: 1 + Number(last) - Number(first) },
      (_, offset) => `${letter}${Number(first) + offset}`,
    ),
  );

test.each(['refinement/rsl/invariants.ts', 'refinement/sht/invariants.ts'])(
  '%s lists the invariants of each module',
  (list) => {
    const lines = [...read(list).matchAll(/`(invariants\/\w+\.ts)`: .*\(([RS]\d.*)\)$/gm)];
    expect(lines.length).toBeGreaterThan(5);
    for (const [, module = '', numbers = ''] of lines) {
      const declared = read(join(dirname(list), module)).matchAll(/^ {2}([RS]\d+):/gm);
      expect(expandNumbers(numbers)).toEqual([...declared].map(([, number]) => number));
    }
  },
);

test('every documented npm script exists', () => {
  const { scripts } = JSON.parse(read('package.json'));
  const named = [...PAGES.values()].flatMap((text) =>
    [...text.matchAll(/npm run ([\w:]+)/g)].map(([, name = '']) => name),
  );
  expect(named).toContain('mutants');
  expect(named.filter((name) => !(name in scripts))).toEqual([]);
});

test('every dependency is justified in the documentation', () => {
  const { dependencies, peerDependencies, devDependencies } = JSON.parse(read('package.json'));
  const page = read('harness/dev/docs/dependencies.md');
  const [table = ''] = page.split('\n## ');
  const [, , ...rows] = [...table.matchAll(/^\| ([^|]+) \|/gm)].map(([, names = '']) => names);
  const named = rows.flatMap((names) => names.split(', ').map((name) => name.replace(/ .*/, '')));
  expect(named.sort()).toEqual(Object.keys({ ...dependencies, ...peerDependencies }).sort());
  const tools = Object.keys(devDependencies).filter((name) => !name.startsWith('@types/'));
  expect(tools.filter((name) => !page.includes(name))).toEqual([]);
});
