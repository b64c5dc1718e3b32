/**
 * # Removing files and folders
 *
 * These replace `rmSync`. On Windows, that of Node 24 before 24.13.1 silently removes nothing, or crashes, if the path
 * has a character outside ASCII (nodejs/node#61067).
 */
import { lstatSync, readdirSync, rmdirSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';

/** Removes a file or a link, if it exists. */
export function unlinkIfExists(path: string): void {
  try {
    // On a read-only file system, unlinking a missing file fails with EROFS.
    lstatSync(path);
    unlinkSync(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  }
}

/** Removes a file, a link or a folder with its contents, if it exists. Retries if files are added meanwhile. */
export function removeTree(path: string, retries = 3): void {
  try {
    if (lstatSync(path).isDirectory()) {
      for (const name of readdirSync(path)) removeTree(join(path, name), 0);
      rmdirSync(path);
    } else unlinkSync(path);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOTEMPTY' && retries > 0) removeTree(path, retries - 1);
    else if (code !== 'ENOENT') throw error;
  }
}
