/** # Building an earlier commit of this repository, as a baseline */
import { execSync } from 'node:child_process';
import { existsSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { newFolder } from './machine.ts';

const ROOT = fileURLToPath(new URL('../../../..', import.meta.url));

export const CURRENT_BUILD = join(ROOT, 'dist');

/** Returns the folder of the compiled code. */
export function buildCommit(commit: string): string {
  const folder = newFolder();
  execSync(`git archive ${commit} | tar -x -C '${folder}'`, { cwd: ROOT });
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  execSync('npm run build', { cwd: folder });
  return join(folder, 'dist');
}

/** Returns the compiled code of a built clone, or else builds the commit of this name. */
export function findBuild(folderOrCommit: string): string {
  const build = resolve(folderOrCommit, 'dist');
  return existsSync(build) ? build : buildCommit(folderOrCommit);
}
