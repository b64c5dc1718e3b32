/** # Files that hold users' values, such as traces and histories */
import { existsSync, fchmodSync, fstatSync, openSync, statSync } from 'node:fs';
import { dirname } from 'node:path';

export const PRIVATE_MODE = 0o600;

const GROUP_READ = 0o040;
const OTHERS = 0o007;
const SETGID = 0o2000;

/** A group may read the file if the folder was set up for it, with the setgid bit. A home's group may be all users. */
function modeOfNewFileIn(folder: string): number {
  const mode = existsSync(folder) ? statSync(folder).mode : 0;
  return mode & SETGID ? PRIVATE_MODE | (mode & GROUP_READ) : PRIVATE_MODE;
}

/** Opens a file for writing. A new one grants others no rights, and an existing one of this user loses theirs. */
export function openPrivateFile(path: string, flags: number | string): number {
  const file = openSync(path, flags, modeOfNewFileIn(dirname(path)));
  const stats = fstatSync(file);
  const isOwn = stats.isFile() && stats.uid === process.geteuid?.();
  try {
    if (isOwn && (stats.mode & OTHERS) !== 0) fchmodSync(file, stats.mode & ~OTHERS);
  } catch {
    // Some file systems have fixed modes.
  }
  return file;
}
