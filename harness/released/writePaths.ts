/**
 * # Import paths
 *
 * Besides its entry points, the package has every import path of earlier releases for which there is something to
 * import. After a build, this program writes a module for each; see `pathModules.ts`.
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { pathModules } from './pathModules.ts';
// The other thing to do after a build.
import './writeBuild.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const table = (name: string) =>
  JSON.parse(readFileSync(join(root, 'harness/released', name), 'utf8'));

const files = pathModules(root, table('paths.json'), table('names.json'));
const folder = join(root, 'dist/exports');
rmSync(folder, { recursive: true, force: true });
for (const [name, text] of files) {
  mkdirSync(dirname(join(folder, name)), { recursive: true });
  writeFileSync(join(folder, name), text);
}
