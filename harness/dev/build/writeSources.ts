/**
 * # Build script: records the sources of the build
 *
 * See `harness/commands/staleBuild.ts`. The compiler's own files are recorded too, because a build that fails can
 * replace a part of `dist`.
 *
 * `tsc -b` goes by times, so it misses a file that was replaced by an older one, or edited while it ran. The source maps
 * have the text that it really compiled.
 */
import { execSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { recordOf, SOURCES_FILE } from '../../commands/staleBuild.ts';
import { ARCHIVE_PATH } from '../../commands/start/archiveFile.ts';

process.chdir(fileURLToPath(new URL('../../../..', import.meta.url)));

const outputs = readdirSync('dist', { recursive: true, encoding: 'utf8' }).sort();
const sources = outputs
  .filter((path) => path.endsWith('.js.map'))
  .map((path) => path.replace(/\.js\.map$/, '.ts'))
  .filter(existsSync);

const checksumsOf = (paths: readonly string[]) =>
  Object.fromEntries(paths.map((path) => [path, recordOf(path)]));

function isCompiled(source: string): boolean {
  const map = readFileSync(join('dist', source.replace(/\.ts$/, '.js.map')), 'utf8');
  // `trimStart` removes a byte order mark.
  const compiled = JSON.parse(map).sourcesContent?.[0].trimStart();
  return compiled === readFileSync(source, 'utf8').trimStart();
}

// Taken first, so that any later edit is noticed.
const checksums = checksumsOf(sources);
if (!sources.every(isCompiled)) execSync('tsc -b --force', { stdio: 'inherit' });
const buildInfo = outputs
  .filter((path) => path.endsWith('.tsbuildinfo'))
  .map((path) => join('dist', path));
const record = JSON.stringify({ ...checksums, ...checksumsOf(buildInfo) });
// If a later script fails, the old archive must not pass for one of these sources.
if (!existsSync(SOURCES_FILE) || readFileSync(SOURCES_FILE, 'utf8') !== record)
  rmSync(join('dist', ARCHIVE_PATH), { force: true });
writeFileSync(SOURCES_FILE, record);
