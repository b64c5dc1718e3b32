import { execSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ROOT } from './testing/pages.ts';
import { BUDGETS } from './testing/tiers.ts';

const linesOf = (command: string): readonly string[] =>
  execSync(command, { cwd: ROOT, encoding: 'utf8' }).trim().split('\n');

const FILES = linesOf("git grep --no-index --exclude-standard -l '' -- '*.test.*' ':!*.snap'");
const GATE = linesOf('bash .ci/run --list');
const DEEP = linesOf('bash .ci/run deep --list');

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
