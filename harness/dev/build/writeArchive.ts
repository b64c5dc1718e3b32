/** # Build script: writes the modules of the checking commands to one file */
import { hash } from 'node:crypto';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { posix } from 'node:path';
import { Script } from 'node:vm';
import { build } from 'esbuild';
import { ARCHIVE_PATH, encodeArchive } from '../../commands/start/archiveFile.ts';
import { DEFINE_REQUIRE, licenceOf, OPTIONS } from './bundling.ts';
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

/** Each has many files, and none of their objects reaches a user's module, which could have another copy. */
const PACKAGES = ['commander', 'cli-table3'];
const PACKAGE_FOLDER = /(?<=node_modules\/)(?:.*\/node_modules\/)?(?:@[^/]+\/)?[^/]+/;
for (const name of PACKAGES) {
  const bundle = await build({ ...OPTIONS, entryPoints: [name], write: false, metafile: true });
  const folders = Object.keys(bundle.metafile.inputs).flatMap(
    (path) => PACKAGE_FOLDER.exec(path) ?? [],
  );
  const licences = [...new Set(folders)].map(licenceOf);
  const text = [...licences, DEFINE_REQUIRE, bundle.outputFiles[0]?.text].join('\n');
  sources.set(name, moduleFunction(name, text, false).source);
}

const DIGEST_LENGTH = 16;
const digest = hash('sha256', JSON.stringify([...sources])).slice(0, DIGEST_LENGTH);
// Running commands keep the file that they have opened.
writeFileSync(`${ARCHIVE_PATH}.partial`, encodeArchive(sources, digest));
renameSync(`${ARCHIVE_PATH}.partial`, ARCHIVE_PATH);
