/** # Creating output folders */
import { accessSync, constants, existsSync, mkdirSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { NodeDisk } from './nodeDisk.ts';

const { R_OK, W_OK, X_OK } = constants;

/**
 * Creates a folder and any missing parents. The folder gets `mode`, subject to the umask; its parents get default
 * permissions. Throws an Error with the reason if creation fails or the user lacks `access`.
 */
export function makeFolder(path: string, access: number = R_OK | W_OK | X_OK, mode?: number): void {
  try {
    makeMissing(resolve(path), mode);
    accessSync(path, access);
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    throw new Error(code === 'ENOTDIR' ? 'it is not a folder' : message, { cause: error });
  }
}

/** Creates one level at a time, because a recursive `mkdirSync` hangs below /proc. */
function makeMissing(path: string, mode?: number): void {
  if (existsSync(path)) {
    if (statSync(path).isDirectory()) return;
    throw Object.assign(new Error(`${path} is a file`), { code: 'ENOTDIR' });
  }
  // On Windows the root may be missing, too: it is a drive.
  if (dirname(path) !== path) makeMissing(dirname(path));
  try {
    mkdirSync(path, { mode });
  } catch (error) {
    // Another process may have created it concurrently.
    if (!existsSync(path)) throw error;
  }
  try {
    // Files flushed in the folder are durable only if its own directory entry is.
    new NodeDisk(dirname(path)).names.flushNow();
  } catch {
    // The parent is not readable by this user. The folder is still usable.
  }
}
