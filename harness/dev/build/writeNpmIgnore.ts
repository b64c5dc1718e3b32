/**
 * # Build script: keeps internal declarations, and modules that nothing loads, out of the package
 *
 * `tsc -b` needs the declarations of every module. Users can import only the entry points, so they need only the
 * declarations that the compiler reads for those. package.json exports them as `./internal/*`, without code,
 * because a project with `declaration: true` must be able to name every type that it infers from the package.
 *
 * A module that declares only types compiles to no code, and the examples run from their sources.
 */
import { execSync } from 'node:child_process';
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { posix, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { withSlashes } from '../../../impl/support/slashes.ts';

const EXAMPLES = 'harness/examples/';
const RELATIVE_MODULE = /['"](\.[\w./]+\.js)['"]/g;
const COMMENTS = /^\/\*[\s\S]*?\*\/|^\/\/.*/gm;

process.chdir(fileURLToPath(new URL('../../../..', import.meta.url)));

const { exports } = JSON.parse(readFileSync('package.json', 'utf8'));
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

const codes = globSync('**/*.js', { cwd: 'dist', exclude: ['docs', 'harness/dev'] })
  .map(withSlashes)
  .filter((path) => !path.startsWith(EXAMPLES))
  .map((path) => ({ path, code: readFileSync(`dist/${path}`, 'utf8') }));
// `import { type T }` still loads its module.
const named = new Set(
  codes.flatMap(({ path, code }) =>
    [...code.matchAll(RELATIVE_MODULE)].map(([, name = '']) => posix.join(path, '..', name)),
  ),
);
const unloaded = codes
  .filter(
    ({ path, code }) => !named.has(path) && code.replace(COMMENTS, '').trim() === 'export {};',
  )
  .map(({ path }) => `/${path}`)
  .sort();

// The asterisk includes a declaration's map, which leads an editor to the source.
const rules = ['*.d.ts*', ...declarations.map((path) => `!/${path}*`), `/${EXAMPLES}`, ...unloaded];
writeFileSync('dist/.npmignore', `${rules.join('\n')}\n`);
