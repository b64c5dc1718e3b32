import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { VERSION } from '../impl/commandLine/version.ts';
import { ROOT } from './testing/pages.ts';
import {
  currentFormats,
  FORMATS,
  formatTable,
  isPrerelease,
  readReleases,
  UPGRADE_PAGE,
  VERSION_DECLARATION,
} from './testing/releases.ts';

const RELEASES = readReleases();
const GUIDE = 'see "Make a release" in harness/docs/contribute/architecture.md';

const grep = (...args: readonly string[]): readonly string[] =>
  execFileSync('git', ['grep', '--no-index', '--exclude-standard', '-IE', ...args], {
    cwd: ROOT,
    encoding: 'utf8',
  })
    .trim()
    .split('\n');

test('the version is the latest release with its formats, or a prerelease of a new one', () => {
  const versions = RELEASES.map(({ version }) => version);
  if (isPrerelease(VERSION)) {
    expect(versions, GUIDE).not.toContain(VERSION.replace(/-.*/, ''));
    return;
  }
  expect(VERSION, GUIDE).toBe(versions.at(-1));
  const advice = `${VERSION} is released, so raise the package's version; ${GUIDE}`;
  expect(currentFormats(), advice).toEqual(RELEASES.at(-1).formats);
});

test('every version number in the sources belongs to a listed format', () => {
  const declaring = grep('-l', VERSION_DECLARATION.source, '--', '*.ts', ':!*.test.ts');
  const listed = Object.values(FORMATS).map(({ source }) => source);
  expect(new Set(declaring), 'update FORMATS in harness/testing/releases.ts').toEqual(
    new Set(listed),
  );
});

test('the page on upgrades has the formats of every release', () => {
  const page = readFileSync(UPGRADE_PAGE, 'utf8');
  expect(page, 'run `npm run released`').toContain(`\n${formatTable(RELEASES)}\n\n`);
});

test('installation commands and sample output have the current version', () => {
  const mentions = grep('-n', String.raw`ironfleet-[0-9].*\.tgz|[0-9]\.[0-9][^ ]*\+…`);
  const isCurrent = (line: string) =>
    line.includes(`${VERSION}.tgz`) || line.includes(`${VERSION}+`);
  expect(mentions.filter((line) => !isCurrent(line) && !line.includes('earlier@'))).toEqual([]);
});
