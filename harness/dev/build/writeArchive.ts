/** # Build script: writes the modules of the checking commands to one file */
import { hash } from 'node:crypto';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { posix } from 'node:path';
import { Script } from 'node:vm';
import { ARCHIVE_PATH, encodeArchive } from '../../commands/start/archiveFile.ts';
import { moduleFunction } from './moduleFunction.ts';

// The root is the current folder, because the manual's examples run this script on an unpacked package.
const { exports } = JSON.parse(readFileSync('package.json', 'utf8'));
process.chdir('dist');

const MAIN = 'harness/main.js';
const THREADS = ['batch', 'firstStates', 'instance', 'trial'].map(
  (name) => `harness/registry/${name}Thread.js`,
);
const LIBRARY = Object.values<{ default?: string }>(exports).flatMap((entry) =>
  entry.default === undefined ? [] : posix.relative('dist', entry.default),
);

const paths = new Set([MAIN, ...THREADS, ...LIBRARY]);
const sources = new Map<string, string>();
for (const path of paths) {
  const { source, imports } = moduleFunction(path, readFileSync(path, 'utf8'), path === MAIN);
  // Throws for a top-level `await`.
  new Script(source, { filename: path });
  sources.set(path, source);
  for (const imported of imports) paths.add(imported);
}

const DIGEST_LENGTH = 16;
const digest = hash('sha256', JSON.stringify([...sources])).slice(0, DIGEST_LENGTH);
// Running commands keep the file that they have opened.
writeFileSync(`${ARCHIVE_PATH}.partial`, encodeArchive(sources, digest));
renameSync(`${ARCHIVE_PATH}.partial`, ARCHIVE_PATH);
