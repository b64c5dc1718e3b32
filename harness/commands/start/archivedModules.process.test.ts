import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { ROOT } from '../../dev/testing/pages.ts';

// Otherwise its check that a proof changes no other module would pass without reading any.
test('the prover sees a module from the archive as a module, with its imports, and skips a bundled package', () => {
  const program = `import { pathToFileURL } from 'node:url';
    import { ArchivedModules, CodeCache } from './dist/harness/commands/start/archivedModules.js';
    const modules = new ArchivedModules((digest) => new CodeCache('test', digest));
    const { Reflection } = modules.load(pathToFileURL('dist/harness/prover/symbolic/reflection.js').href);
    modules.load(pathToFileURL('dist/commander').href);
    const sources = new Reflection().modulesAt(/symbolic.reflection|commander/);
    console.log(sources.map(({ bindings }) => bindings.importedAs('Session')).join());`;
  const args = ['--input-type=module', '--eval', program];
  expect(execFileSync(process.execPath, args, { cwd: ROOT, encoding: 'utf8' })).toBe('Session\n');
});

test('a check runs under a loader that translates packages to CommonJS', () => {
  const args = '--import tsx dist/harness/cli.js campaign lock --runs 5 --jobs 1'.split(' ');
  expect(execFileSync(process.execPath, args, { cwd: ROOT, encoding: 'utf8' })).toContain('GREEN');
});
