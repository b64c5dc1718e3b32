/** # The package of the current build */
import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { VERSION } from '../../../impl/support/version.ts';
import { ROOT } from './pages.ts';

/** A copy is packed, because some versions of npm would rebuild the checkout while other tests use it. */
const PACK = `set -e
mkdir source
tar -cf - -C "$0" --exclude=dist/docs --exclude=node_modules "$@" | tar -xf - -C source
(cd source && npm pkg delete scripts workspaces && npm pack --loglevel=error --pack-destination=..)
rm -r source`;

/** Puts the package into a new folder, and returns its path. `.ci/run` packs once, and names that file in `PACKAGE`. */
export function packBuild(folder: string): string {
  const tarball = join(folder, `ironfleet-${VERSION}.tgz`);
  mkdirSync(folder);
  const packed = process.env['PACKAGE'];
  if (packed === undefined) {
    const { files }: { files: string[] } = JSON.parse(
      readFileSync(join(ROOT, 'package.json'), 'utf8'),
    );
    const sources = [
      'package.json',
      'README.md',
      'LICENSE',
      ...files.filter((name) => /^\w+$/.test(name)),
    ];
    execFileSync('bash', ['--norc', '-c', PACK, ROOT, ...sources], { cwd: folder });
  } else copyFileSync(packed, tarball);
  return tarball;
}
