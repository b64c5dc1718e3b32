/** # The command `ironfleet init` */

import { existsSync, writeFileSync } from 'node:fs';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import { prepareFile } from '../../../impl/storage/outputFile.ts';
import { shellQuote } from '../../../impl/support/shellQuote.ts';
import { withSlashes } from '../../../impl/support/slashes.ts';
import { terminalLine } from '../../../impl/support/terminalText.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { draftOf } from '../../tools/init/draft.ts';
import { NodeProject } from '../../tools/init/project.ts';
import { usesDatabase } from '../../tools/init/servers.ts';

function isBackend(folder: string): boolean {
  try {
    return usesDatabase(new NodeProject(folder));
  } catch {
    // A workspace may be a template, whose package.json is not JSON yet.
    return false;
  }
}

/** The root of a monorepo is seldom the backend itself. */
function rejectMonorepoRoot(project: NodeProject): void {
  if (usesDatabase(project)) return;
  const backends = project.workspaces
    .map((folder) => withSlashes(join(project.folder, folder)))
    .filter(isBackend);
  if (backends.length === 0) return;
  const commands = backends.map((folder) => `  npx ironfleet init ${shellQuote(folder)}`);
  throw new UsageError(
    ['This package uses no database, but its workspaces do. Choose the backend:', ...commands].join(
      '\n',
    ),
  );
}

const isInstalled = (folder: string): boolean =>
  ['node_modules/ironfleet', '.pnp.cjs'].some((path) => existsSync(join(folder, path)))
  || (folder !== dirname(folder) && isInstalled(dirname(folder)));

/** Throws a UsageError if there is no project in the folder, or the description cannot be written. */
export function init(folder: string, { force = false }: { readonly force?: boolean }): void {
  const project = new NodeProject(folder);
  rejectMonorepoRoot(project);
  const existing = ['ironfleet.ts', 'ironfleet.mts'].find((name) => existsSync(join(folder, name)));
  const name = existing ?? `ironfleet.${project.manifest.type === 'module' ? 'ts' : 'mts'}`;
  const file = withSlashes(join(folder, name));
  if (existing !== undefined && !force)
    throw new UsageError(`${file} already exists; edit it, or add --force to replace it`);
  const { text, obstacles, guesses, todos } = draftOf(project);
  prepareFile(file, 'the description');
  writeFileSync(file, text, { flag: force ? 'w' : 'wx' });
  if (!isInstalled(resolve(folder)))
    todos.push('Install ironfleet in this project: the description imports it.');
  const command = `npx ironfleet campaign ${shellQuote(isAbsolute(file) || file.startsWith('../') ? file : `./${file}`)}`;
  const lines = [
    ...obstacles.flatMap((obstacle) => [obstacle, '']),
    `Wrote ${file}. It guesses that`,
    ...guesses.map((guess) => `  - ${guess}`),
    '',
    'Left for you:',
    ...todos.map((task, index) => `  ${index + 1}. ${task}`),
    '',
    'Then try the requests once, and start the campaign:',
    `  ${command} --once`,
    `  ${command}`,
  ];
  process.stdout.write(`${lines.map(terminalLine).join('\n')}\n`);
}
