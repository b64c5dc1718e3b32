/**
 * # Detecting a build that is out of date
 *
 * Commands run the code in `dist`. After an edit in a clone, a check of the old build would seem to be about the new
 * sources. So the build records a checksum of each source. The published package has no checksums, and is not checked.
 */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { crc32 } from 'node:zlib';
import { UsageError } from '../../impl/support/usageError.ts';

/** Maps paths to a {@link FileRecord}. All paths are relative to the project's root. */
export const SOURCES_FILE = 'dist/sources.json';

/** The compiler creates this file, and the published package omits it. So it exists only in a clone. */
const BUILD_INFO = 'dist/harness.tsbuildinfo';

/** A file whose `stamp` is the same has not been written, and need not be read. */
type FileRecord = readonly [stamp: string | undefined, checksum: number | undefined];

/** Unlike the time of modification, that of the last change of status cannot be set. */
function stampOf(path: string): string | undefined {
  const stats = statSync(path, { throwIfNoEntry: false });
  return stats && `${stats.ino} ${stats.size} ${stats.ctimeMs}`;
}

/** Returns `undefined` if the file cannot be read. */
function checksumOf(path: string): number | undefined {
  try {
    return crc32(readFileSync(path));
  } catch {
    return undefined;
  }
}

export const recordOf = (path: string): FileRecord => [stampOf(path), checksumOf(path)];

const hasChanged = (path: string, [stamp, checksum]: FileRecord): boolean =>
  stampOf(path) !== stamp && checksumOf(path) !== checksum;

const UNFINISHED = 'the last build did not finish';

function findChange(root: string): string | undefined {
  if (!existsSync(join(root, BUILD_INFO))) return undefined;
  let recorded: Readonly<Record<string, FileRecord>>;
  try {
    recorded = JSON.parse(readFileSync(join(root, SOURCES_FILE), 'utf8'));
  } catch {
    return UNFINISHED;
  }
  const changed = Object.entries(recorded)
    .filter(([path, record]) => hasChanged(`${root}/${path}`, record))
    .map(([path]) => path)
    // `dist` may have been copied without its sources.
    .filter((path) => existsSync(join(root, path.replace(/[\\/].*/, ''))));
  if (changed.length === 0) return undefined;
  const [first, ...others] = changed.filter((path) => path.endsWith('.ts'));
  if (first === undefined) return UNFINISHED;
  return others.length === 0
    ? `${first} has changed`
    : `${first} and ${others.length} more have changed`;
}

/** Throws a UsageError if `dist` was not built from the sources beside it. */
export function requireCurrentBuild(
  root = fileURLToPath(new URL('../../..', import.meta.url)),
): void {
  const change = findChange(root);
  if (change !== undefined)
    throw new UsageError(`The build is out of date: ${change}. Run \`npm run build\` in ${root}`);
}
