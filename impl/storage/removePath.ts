/** # Removing files and folders */
import { lstatSync, rmSync, unlinkSync } from 'node:fs';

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
export const removeTree = (path: string): void =>
  rmSync(path, { recursive: true, force: true, maxRetries: 3 });
