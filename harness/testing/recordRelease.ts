/** # Release script: records the formats of this version and the exports of its entry points, and removes nothing */
import { readFileSync, writeFileSync } from 'node:fs';
import { VERSION } from '../../impl/commandLine/version.ts';
import { readExportList, writeExportList } from '../released/exportList.ts';
import { currentSchemas } from './formatSchemas.ts';
import { builtExports, ENTRY_POINTS } from './packageExports.ts';
import { ROOT } from './pages.ts';
import {
  currentFormats,
  formatTable,
  isPrerelease,
  RELEASES_FILE,
  readReleases,
  SCHEMAS_FILE,
  UPGRADE_PAGE,
} from './releases.ts';

function recordExports(): void {
  const list = new Map(readExportList(ROOT));
  for (const [path, file] of ENTRY_POINTS) {
    const names = new Map(list.get(path));
    for (const [name, kind] of builtExports(file)) {
      if (names.get(name) !== 'value') names.set(name, kind);
    }
    list.set(path, names);
  }
  writeExportList(ROOT, list);
}

function recordFormats(): void {
  const releases = [...readReleases()];
  if (!releases.some(({ version }) => version === VERSION)) {
    releases.push({ version: VERSION, formats: currentFormats() });
    writeFileSync(SCHEMAS_FILE, `${JSON.stringify(currentSchemas(), undefined, 2)}\n`);
  }
  writeFileSync(RELEASES_FILE, `${JSON.stringify(releases, undefined, 2)}\n`);
  const page = readFileSync(UPGRADE_PAGE, 'utf8');
  writeFileSync(UPGRADE_PAGE, page.replace(/^\| format .*(?:\n\|.*)*/m, formatTable(releases)));
}

if (isPrerelease(VERSION)) throw new Error(`${VERSION} is a prerelease; remove its suffix first`);
recordExports();
recordFormats();
