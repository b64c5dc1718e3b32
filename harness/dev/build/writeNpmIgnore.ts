/**
 * # Build script: keeps internal declarations, and modules that nothing loads, out of the package
 *
 * `tsc -b` needs the declarations of every module. Users can import only the entry points, so they need only the
 * declarations that the compiler reads for those. package.json exports them as `./internal/*`, without code,
 * because a project with `declaration: true` must be able to name every type that it infers from the package.
 *
 * A compiled module is needed if an entry point or a script leads to it, by an import or by another relative path. The
 * archive does not replace it: programs that import the library, servers and simulated programs load files.
 */
import { execSync } from 'node:child_process';
import { existsSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import { posix, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { withSlashes } from '../../../impl/support/slashes.ts';

const EXAMPLES = 'harness/examples';
const RELATIVE_MODULE = /['"](\.[\w./]+\.js)['"]/g;

const compiledFile = (path: string): string => path.replace(/(?:\.d)?\.ts$/, '.js');

process.chdir(fileURLToPath(new URL('../../../..', import.meta.url)));

const { bin, exports } = JSON.parse(readFileSync('package.json', 'utf8'));
const entries = Object.values<{ default?: string }>(exports).flatMap(
  (entry) => entry.default?.replace(/\.js$/, '.d.ts') ?? [],
);
const command = `tsc --ignoreConfig --listFilesOnly --module nodenext ${entries.join(' ')}`;
const declarations = execSync(command, { encoding: 'utf8' })
  .trim()
  .split(/\r?\n/)
  .map((path) => withSlashes(relative('dist', path)))
  .filter((path) => !path.startsWith('../'))
  .sort();

// knip has the list of the modules that are started by a computed name.
const { workspaces } = JSON.parse(readFileSync('knip.json', 'utf8'));
const scripts = globSync(workspaces['.'].entry, { exclude: ['harness/dev', EXAMPLES] });
const roots = [bin.ironfleet, ...entries].map((path) => posix.relative('dist', path));
const loaded = new Set([...roots, ...scripts.map(withSlashes)].map(compiledFile));
for (const path of loaded) {
  for (const [, name = ''] of readFileSync(`dist/${path}`, 'utf8').matchAll(RELATIVE_MODULE)) {
    const named = posix.join(path, '..', name);
    if (existsSync(`dist/${named}`)) loaded.add(named);
  }
}

const unloaded = globSync('**/*.js', { cwd: 'dist', exclude: ['docs', 'harness/dev'] })
  .map(withSlashes)
  .filter((path) => !loaded.has(path))
  .map((path) => `/${path}`)
  .sort();

// The asterisk includes a declaration's map, which leads an editor to the source.
const rules = ['*.d.ts*', ...declarations.map((path) => `!/${path}*`), ...unloaded];
writeFileSync('dist/.npmignore', `${rules.join('\n')}\n`);
