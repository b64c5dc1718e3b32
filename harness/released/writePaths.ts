/**
 * # Import paths
 *
 * Besides its entry points, the package has every import path of earlier releases for which there is something to
 * import. After a build, this program writes a module for each; see `pathModules.ts`.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { removeTree } from '../../impl/storage/removePath.ts';
import { readExportList } from './exportList.ts';
import { memberModules } from './memberModules.ts';
import { pathModules } from './pathModules.ts';
// These also run after every build.
import './writeBuild.ts';
import './writeCommonJs.ts';
import './writeDeclarations.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const table = (name: string) =>
  JSON.parse(readFileSync(join(root, 'harness/released', name), 'utf8'));

function write(folder: string, files: ReadonlyMap<string, string>): void {
  for (const [name, text] of files) {
    const file = join(root, folder, name);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
  }
}

for (const folder of ['dist/exports', 'dist/members']) {
  removeTree(join(root, folder));
}
const members = table('members.json');
write('dist', memberModules(root, members));
write(
  'dist/exports',
  pathModules(root, {
    exports: readExportList(root),
    paths: table('paths.json'),
    names: table('names.json'),
    members,
  }),
);
