/** # A folder in place of many files, since the shells of Windows expand no wildcards */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { UsageError } from '../../impl/support/usageError.ts';

export const isFolder = (path: string): boolean => existsSync(path) && statSync(path).isDirectory();

/** The paths in a folder that end with `suffix`, in order. */
export const pathsIn = (folder: string, suffix = ''): readonly string[] =>
  readdirSync(folder)
    .filter((name) => name.endsWith(suffix))
    .sort()
    .map((name) => join(folder, name));

/** Replaces each folder by its files that end with `suffix`. Throws a {@link UsageError} if it has none. */
export const expandFolders = (paths: readonly string[], suffix: string): readonly string[] =>
  paths.flatMap((path) => {
    const files = isFolder(path) ? pathsIn(path, suffix) : [path];
    if (files.length > 0) return files;
    throw new UsageError(`${path} is a folder without any *${suffix}; name the files themselves`);
  });
