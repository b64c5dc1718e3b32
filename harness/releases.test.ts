import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { VERSION } from '../impl/support/version.ts';
import { currentSchemas } from './dev/testing/formatSchemas.ts';
import { ROOT } from './dev/testing/pages.ts';
import { LACKS } from './dev/testing/platform.ts';
import {
  currentFormats,
  FORMATS,
  isPrerelease,
  readReleases,
  SCHEMAS_FILE,
  VERSION_DECLARATION,
} from './dev/testing/releases.ts';

const RELEASES = readReleases();
const GUIDE = 'see "Make a release" in harness/dev/docs/architecture.md';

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

const SCHEMAS = currentSchemas();

test.each(Object.keys(FORMATS).filter((name) => name !== 'world'))(
  '%s: a schema that differs from the last release has a higher version',
  (name) => {
    expect(SCHEMAS[name], 'add it to harness/dev/testing/formatSchemas.ts').not.toHaveLength(0);
    if (currentFormats()[name] > (RELEASES.at(-1).formats[name] ?? 0)) return;
    const { source, isExtensible } = FORMATS[name];
    const released = JSON.parse(readFileSync(SCHEMAS_FILE, 'utf8'))[name];
    const compared = SCHEMAS[name].filter((line) => !isExtensible || released.includes(line));
    expect(compared, `raise the version in ${source}; ${GUIDE}`).toEqual(released);
  },
);

test("the schema of traces has each service's parameters, actions and messages", () => {
  for (const part of [
    'rsl parameters.maxCatchUpBytes',
    'rsl action supplyDecisions',
    'rsl message 23',
    'sht action hearAck',
    'lock state',
  ])
    expect(SCHEMAS.traces).toContainEqual(expect.stringContaining(part));
});

test.skipIf(LACKS.git)('every version number in the sources belongs to a listed format', () => {
  const declaring = grep('-l', VERSION_DECLARATION.source, '--', '*.ts', ':!*.test.ts');
  const listed = Object.values(FORMATS).flatMap(({ source, computed }) => (computed ? [] : source));
  expect(new Set(declaring), 'update FORMATS in harness/dev/testing/releases.ts').toEqual(
    new Set(listed),
  );
});

test.skipIf(LACKS.git)('installation commands and sample output have the current version', () => {
  const mentions = grep('-n', String.raw`ironfleet-[0-9].*\.tgz|[0-9]\.[0-9][^ ]*\+…`);
  const isCurrent = (line: string) =>
    line.includes(`${VERSION}.tgz`) || line.includes(`${VERSION}+`);
  expect(mentions.filter((line) => !isCurrent(line) && !line.includes('earlier@'))).toEqual([]);
});
