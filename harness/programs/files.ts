/** # The files that programs begin with: those of their project, and what was prepared for them */
import { existsSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { UsageError } from '../../impl/commandLine/usageError.ts';
import { pnpFolders } from './hosting/pnpApi.ts';
import type { MachineOrder, SavedFiles, WorldOrder } from './world/messages.ts';
import { ask, begin, type Stop, type Waiting } from './worldThread.ts';

export type Project = Pick<WorldOrder, 'folder' | 'readable'>;

const foldersFrom = (folder: string): readonly string[] =>
  folder === dirname(folder) ? [folder] : [folder, ...foldersFrom(dirname(folder))];

/** The nearest folder with a package.json. */
const packageOf = (file: string): string =>
  foldersFrom(dirname(file)).find((folder) => existsSync(join(folder, 'package.json')))
  ?? dirname(file);

/** Returns the folders that the symbolic links in a node_modules lead to, as workspaces and `npm link` make them. */
function linksIn(folder: string): readonly string[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return entry.name.startsWith('@') ? linksIn(path) : [];
    return entry.isSymbolicLink() && isFolder(path) ? [realpathSync(path)] : [];
  });
}

export const isFolder = (path: string): boolean => existsSync(path) && statSync(path).isDirectory();

/** That of the first module. The packages of all these modules can be read, with their dependencies, also linked ones. */
export function projectOf(modules: readonly string[], reads: readonly string[] = []): Project {
  const projects = new Set(modules.map(packageOf));
  const installed = new Set<string>();
  // The loop also visits the projects that it adds.
  for (const project of projects) {
    const folders = foldersFrom(project)
      .map((folder) => join(folder, 'node_modules'))
      .filter((folder) => !installed.has(folder) && isFolder(folder));
    for (const folder of folders) installed.add(folder).add(realpathSync(folder));
    for (const linked of folders.flatMap(linksIn)) {
      if (!foldersFrom(linked).some((folder) => installed.has(folder))) projects.add(linked);
    }
  }
  const [folder = ''] = projects;
  return { folder, readable: [...new Set([...projects, ...installed, ...pnpFolders(), ...reads])] };
}

/** For how long a program may prepare files, in milliseconds of virtual time. */
const PREPARE_MS = 600_000;

/** Runs a program once, alone and to its end, and gives what it wrote. Threads that start afterwards share that. */
export function* prepared(
  project: Project,
  machine: MachineOrder,
  shownAs: string,
  signal: Stop,
): Waiting<SavedFiles> {
  const order: WorldOrder = {
    ...{ ...project, seed: 0, latency: 1, healsAt: 0, faults: [], prepares: machine.group },
    machines: [{ ...machine, after: undefined, exit: 'done' }],
  };
  const key = `ironfleet has prepared ${JSON.stringify(order)}`;
  const known = getEnvironmentData(key);
  if (known !== undefined) return known as SavedFiles;
  const failure = (lines: readonly string[]): UsageError =>
    new UsageError(
      [`${shownAs} could not prepare ${machine.group}:`, ...lines]
        .join('\n')
        .replaceAll('\n', '\n  '),
    );
  yield* begin(order, signal);
  const said: string[] = [];
  for (let time = 0; time < PREPARE_MS; ) {
    const answer = yield* ask({ until: PREPARE_MS }, order, signal);
    for (const output of answer.steps.flatMap((step) => step.output)) {
      if (output.type === 'line') said.push(output.text);
      if (output.type === 'refused') throw failure([...said.slice(-10), ...output.detail]);
      if (output.type !== 'exit') continue;
      const saved = (yield* ask({ save: 0 }, order, signal)).saved as SavedFiles;
      setEnvironmentData(key, saved);
      return saved;
    }
    time = answer.time;
  }
  throw failure(['It does not end. Let it close what it has opened, or call process.exit.']);
}
