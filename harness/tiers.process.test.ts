import { execFileSync, execSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ROOT } from './dev/testing/pages.ts';
import { testFolder } from './dev/testing/testFolder.ts';
import { BUDGETS } from './dev/testing/tiers.ts';

const linesOf = (command: string): readonly string[] =>
  execSync(command, { cwd: ROOT, encoding: 'utf8' }).trim().split('\n');

const FILES = linesOf("git grep --no-index --exclude-standard -l '' -- '*.test.*' ':!*.snap'");
const GATE = linesOf('bash .ci/run --list');
const DEEP = linesOf('bash .ci/run deep --list');
const repository = testFolder();

test('every test file is in a tier', () => {
  expect(FILES.length).toBeGreaterThan(500);
  expect(new Set([...GATE, ...DEEP])).toEqual(new Set(FILES));
});

test('deep runs every file that has a tag or a size for it', () => {
  const isMarked = (file: string) =>
    /@module[-]tag|tags:[^}]*['"]deep|byTier\([^)]*deep:/.test(
      readFileSync(join(ROOT, file), 'utf8'),
    );
  expect(DEEP).toEqual(expect.arrayContaining(FILES.filter(isMarked)));
});

test('the gate has the proofs and the stored data', () => {
  for (const name of ['proveServices.process', 'stored.long', 'stored.process'])
    expect(GATE).toContainEqual(expect.stringContaining(name));
});

test('each budget is for a file of its tier', () => {
  for (const [file, budgets] of Object.entries(BUDGETS)) {
    for (const tier of Object.keys(budgets)) expect(tier === 'gate' ? GATE : DEEP).toContain(file);
  }
});

test('a change selects the tests that import it, and those that read the project', () => {
  const write = (name, text) => writeFileSync(join(repository, name), text);
  const run = (...args) => execFileSync(args[0], args.slice(1), { cwd: repository }).toString();
  const affected = () => run('node', join(ROOT, '.ci/affectedTests.mjs'), 'HEAD').match(/.+/g);
  mkdirSync(join(repository, 'sub'));
  write('leaf.ts', '');
  write('sub/middle.ts', "export const load = () => import('../leaf.ts');");
  write('middle.test.ts', "import { load } from './sub/middle.ts';");
  write('types.test.ts', "import type {\n  Leaf,\n} from './leaf.ts';");
  write('pages.test.ts', "readFileSync(new URL('README.md', import.meta.url));");
  write('other.test.ts', '');
  run('git', 'init', '-q');
  run('git', 'add', '.');
  run('git', '-c', 'user.name=test', '-c', 'user.email=test@example.com', 'commit', '-qm', 'all');
  expect(affected()).toBeNull();
  write('leaf.ts', 'export {};');
  expect(affected()).toEqual(['middle.test.ts', 'pages.test.ts']);
  write('new.test.ts', '');
  for (const name of ['leaf.ts', 'other.test.ts']) rmSync(join(repository, name));
  expect(affected()).toEqual(['middle.test.ts', 'new.test.ts', 'pages.test.ts']);
});
