/** # Release script: records the formats of this version */
import { writeFileSync } from 'node:fs';
import { VERSION } from '../../../impl/support/version.ts';
import { currentSchemas } from './formatSchemas.ts';
import {
  currentFormats,
  isPrerelease,
  RELEASES_FILE,
  readReleases,
  SCHEMAS_FILE,
} from './releases.ts';

function recordFormats(): void {
  const releases = [...readReleases()];
  if (!releases.some(({ version }) => version === VERSION)) {
    releases.push({ version: VERSION, formats: currentFormats() });
    writeFileSync(SCHEMAS_FILE, `${JSON.stringify(currentSchemas(), undefined, 2)}\n`);
  }
  writeFileSync(RELEASES_FILE, `${JSON.stringify(releases, undefined, 2)}\n`);
}

if (isPrerelease(VERSION)) throw new Error(`${VERSION} is a prerelease; remove its suffix first`);
recordFormats();
