/** # Files that hold users' values, such as traces and histories */
import { fchmodSync, fstatSync, openSync } from 'node:fs';

export const PRIVATE_MODE = 0o600;

const OTHERS = 0o007;

/** Opens a file for writing. A new one is for its owner only, and an existing one of this user loses the rights of others. */
export function openPrivateFile(path: string, flags: number | string): number {
  const file = openSync(path, flags, PRIVATE_MODE);
  const stats = fstatSync(file);
  const isOwn = stats.isFile() && stats.uid === process.geteuid?.();
  try {
    if (isOwn && (stats.mode & OTHERS) !== 0) fchmodSync(file, stats.mode & ~OTHERS);
  } catch {
    // Some file systems have fixed modes.
  }
  return file;
}
