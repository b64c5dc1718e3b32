/**
 * # Caches a prepared data folder, if all its inputs are known
 *
 * They are known if each step is a file that reads no other. A module or a command may read anything, and may write
 * files that the programs need, so it runs every time.
 */
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { dirname, extname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { deserialize, serialize } from 'node:v8';
import { cachedFile, storeInCache, trimCache } from '../../hosting/cache.ts';
import { argumentsOf } from '../commandLine.ts';
import { setOwner } from './account.ts';
import type { Account } from './child.ts';
import type { PrivateServer } from './engine.ts';
import type { ResolvedStep } from './steps.ts';

const PREFIX = 'data-';
const MAX_ENTRIES = 8;
const MAX_BYTES = 256 * 1024 * 1024;

/** These extensions come with PostgreSQL, so they change only with its binary. */
const BUNDLED_EXTENSIONS =
  'btree_gin|btree_gist|citext|hstore|ltree|pg_trgm|pgcrypto|plpgsql|unaccent|uuid-ossp';

/** Commands of the clients, statements and settings that read a file, a variable or a library. */
const READS_OUTSIDE = new RegExp(
  [
    String.raw`\\(?:!|\.[ \t]*\S|(?:e|edit|g\w*|i|include\w*|ir|copy|lo_import|o|out|set)\b)`,
    String.raw`\bload\s*(?:e?'|u&|[$/-])`,
    String.raw`\bfrom\s+(?:program\b|e?'|\$\w*\$)`,
    String.raw`\b(?:pg_(?:read|stat)_\w*file|pg_ls_\w+|lo_import|load_file|soname|language\W+c)\b`,
    String.raw`\bextension\s+(?!(?:if\s+not\s+exists\s+)?"?(?:${BUNDLED_EXTENSIONS})\b)`,
    String.raw`\b(?:text\s+search\s+dictionary|create\s+collation|tablespace\s+\S+\s+(?:owner|location))\b`,
    'preload_libraries|loadmodule|plugin_load',
  ].join('|'),
  'im',
);

/** Commands of MariaDB and Redis that do so. In PostgreSQL these are only names, as of a column `source`. */
const READING_COMMAND = /(?:^|;)\s*(?:source|system|load|install|module|debug)\b/im;

/** The code that prepares, which another version of this package may do differently. */
function ownCode(): readonly Buffer[] {
  const file = fileURLToPath(import.meta.url);
  const names = fs.readdirSync(dirname(file)).filter((name) => extname(name) === extname(file));
  return names.sort().map((name) => fs.readFileSync(join(dirname(file), name)));
}

/** Returns the name of the cache entry, or `undefined` if the inputs are not known. `library` is preloaded meanwhile. */
export function entryNameOf(
  { job, installation, login }: PrivateServer,
  steps: readonly ResolvedStep[],
  library: string,
): string | undefined {
  const args = argumentsOf(job.kind, job.settings, {});
  const sources = steps.map(({ source }) =>
    source === undefined ? undefined : fs.readFileSync(source),
  );
  const isKnown = (text: string | undefined): boolean =>
    text !== undefined
    && !READS_OUTSIDE.test(text)
    && (job.kind === 'postgres' || !READING_COMMAND.test(text));
  if (![args.join(' '), ...sources.map((source) => source?.toString())].every(isKnown))
    return undefined;
  const { size, mtimeMs, ctimeMs } = fs.statSync(installation.file);
  const server = JSON.stringify([
    installation,
    size,
    mtimeMs,
    ctimeMs,
    args,
    login,
    job.name,
    job.port,
  ]);
  const hash = createHash('sha256');
  for (const part of [server, fs.readFileSync(library), ...ownCode(), ...sources])
    hash.update(
      createHash('sha256')
        .update(part ?? '')
        .digest(),
    );
  return PREFIX + hash.digest('hex').slice(0, 32);
}

/** A path within the data folder, and its bytes unless it is a folder. */
type StoredFile = readonly [path: string, bytes: Buffer | undefined];

/** Fills the empty folder from the cache. Returns false if the entry is missing or damaged. */
export function restoreData(name: string, folder: string, owner: Account | undefined): boolean {
  let files: readonly StoredFile[];
  try {
    const entry = cachedFile(name) ?? '';
    files = deserialize(fs.readFileSync(entry));
    // The latest entries are kept.
    fs.utimesSync(entry, new Date(), new Date());
  } catch {
    return false;
  }
  for (const [path, bytes] of files) {
    if (bytes === undefined) fs.mkdirSync(join(folder, path), { mode: 0o700 });
    else fs.writeFileSync(join(folder, path), bytes, { mode: 0o600 });
    setOwner(join(folder, path), owner);
  }
  return true;
}

export function storeData(name: string, folder: string): void {
  const paths = fs.readdirSync(folder, { recursive: true, encoding: 'utf8' }).sort();
  const stats = paths.map((path) => fs.lstatSync(join(folder, path)));
  const bytes = stats.reduce((sum, { size }) => sum + size, 0);
  if (bytes > MAX_BYTES || stats.some((each) => !each.isFile() && !each.isDirectory())) return;
  const files = paths.map(
    (path, index): StoredFile => [
      path,
      stats[index]?.isFile() ? fs.readFileSync(join(folder, path)) : undefined,
    ],
  );
  storeInCache(name, serialize(files));
  trimCache(PREFIX, MAX_ENTRIES);
}
