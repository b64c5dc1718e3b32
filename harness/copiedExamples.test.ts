/** Copies each example that the README or the manual offers into a user's project, and loads it there. */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { buildSync } from 'esbuild';
import { expect, test } from 'vitest';
import { PAGES, ROOT } from './dev/testing/pages.ts';
import { testFolder } from './dev/testing/testFolder.ts';

const EXAMPLES = join(ROOT, 'harness/examples');
const project = testFolder();

/** The files that a pattern such as `bank/*` or `{a,b}.ts` names. */
function expand(pattern: string): readonly string[] {
  const folder = dirname(pattern);
  if (folder !== '.') return readdirSync(join(EXAMPLES, folder)).map((name) => join(folder, name));
  const [before, choices = '', after = ''] = pattern.split(/[{}]/);
  return choices.split(',').map((choice) => before + choice + after);
}

const README_LINK = /\]\(([\w/]+\.ts)\)(?:†? with `(.+?)`)?/g;
const COPY_COMMAND = /\bcp \S*harness\/examples\/(\S+)/g;

/** Each element lists the files that are copied together. */
const COPIES = [
  ...PAGES.get('harness/examples/README.md').matchAll(README_LINK),
  ...[...PAGES.values()].flatMap((text) => [...text.matchAll(COPY_COMMAND)]),
].map(([, ...patterns]) => patterns.filter(Boolean).flatMap(expand));

/** In a folder, the description has the folder's name. The other modules are programs, which must not be started. */
const isDescription = (file: string): boolean => /^(?:\w+|(\w+)\/\1)\.ts$/.test(file);

test('every example is offered, except the one that imports internals', () => {
  const all = readdirSync(EXAMPLES, { recursive: true, encoding: 'utf8' }).filter(isDescription);
  expect(all.filter((file) => !COPIES.flat().includes(file))).toEqual(['membership.ts']);
});

test('every copy loads', () => {
  mkdirSync(join(project, 'node_modules'));
  symlinkSync(ROOT, join(project, 'node_modules/ironfleet'), 'junction');
  writeFileSync(join(project, 'package.json'), '{ "type": "module" }');
  const copies = COPIES.flatMap((files, index) =>
    files.map((file) => ({ file, path: join(project, `${index}`, basename(file)) })),
  );
  for (const { file, path } of copies) cpSync(join(EXAMPLES, file), path);

  // Bundling resolves the relative imports of programs too, without running them.
  const entryPoints = copies.map(({ path }) => path).filter((path) => /\.(?:ts|mjs)$/.test(path));
  buildSync({
    entryPoints,
    bundle: true,
    packages: 'external',
    format: 'esm',
    outdir: project,
  });

  const descriptions = copies
    .filter(({ file }) => isDescription(file))
    .map(({ path }) => pathToFileURL(path.replace(/ts$/, 'js')).href);
  writeFileSync(
    join(project, 'load.js'),
    'for (const path of process.argv.slice(2)) console.log((await import(path)).default.name);',
  );
  const names = execFileSync(process.execPath, ['load.js', ...descriptions], {
    cwd: project,
    encoding: 'utf8',
  });
  expect(names.trim().split('\n')).toHaveLength(descriptions.length);
});
