// Prints the test files that the changes since a commit can reach: those that import a changed file, directly or not,
// and those that may read the project's own files. It misses fixtures and configuration, so the gate does not use it.
// `vitest --changed` would compile every module first, and omit the tests that read files.
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';

const TYPE_IMPORT = /^(?:import|export) type (?:\{[^}]*\}|\*[^;]*?) from [^;]*;/gm;
/** A relative path in a string: an import, or the module of a thread. */
const MODULE_PATH = /'(\.\.?\/[\w./-]+)\.[jt]s'/g;
const READS_PROJECT = /\bimport\.meta\b|\bROOT\b|\/pages\.ts'|\bapplyPatch\b/;

const [commit] = process.argv.slice(2);

const pathsFrom = (command, ...args) =>
  execFileSync('git', [command, '-z', ...args], { encoding: 'utf8' })
    .split('\0')
    .filter(Boolean);
const isTest = (file) => file.endsWith('.test.ts') && existsSync(file);

const untracked = pathsFrom('ls-files', '--others', '--exclude-standard');
const changed = [...pathsFrom('diff', '--name-only', '--no-renames', commit, '--'), ...untracked];

const affected = new Set(changed);
const importers = new Map();
for (const file of [...pathsFrom('ls-files'), ...untracked]) {
  if (!file.endsWith('.ts') || !existsSync(file)) continue;
  const source = readFileSync(file, 'utf8').replace(TYPE_IMPORT, '');
  if (changed.length > 0 && isTest(file) && READS_PROJECT.test(source)) affected.add(file);
  for (const [, path] of source.matchAll(MODULE_PATH)) {
    const imported = posix.join(file, '..', `${path}.ts`);
    importers.set(imported, [...(importers.get(imported) ?? []), file]);
  }
}
// A set's iterator also visits what is added meanwhile.
for (const file of affected)
  for (const importer of importers.get(file) ?? []) affected.add(importer);

for (const file of [...affected].filter(isTest).sort()) console.log(file);
