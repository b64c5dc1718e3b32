/** # Release script: records the formats of this version */
import { readFileSync, writeFileSync } from 'node:fs';
import { VERSION } from '../../../impl/support/version.ts';
import { currentSchemas } from './formatSchemas.ts';
import {
  currentFormats,
  formatTable,
  isPrerelease,
  RELEASES_FILE,
  readReleases,
  SCHEMAS_FILE,
  UPGRADE_PAGE,
} from './releases.ts';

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
recordFormats();
