/**
 * # Releases and their formats
 *
 * `releases.json` has the latest version of each format in each release. `npm run released` adds to it, and derives the
 * table on the page about upgrades.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { LATEST_VERSION } from '../../../spec/apps/storeMessages.ts';
import { table } from '../reference/markdown.ts';
import { ROOT } from './pages.ts';

type FormatVersions = Readonly<Record<string, number>>;

export interface Release {
  readonly version: string;
  /** Identifies a release whose package has an ambiguous version, and lets `.ci/run` upgrade from it and compare with it. */
  readonly commit?: string;
  readonly formats: FormatVersions;
}

interface Format {
  readonly title: string;
  /** The file that declares versions of this format. The highest is the current one. */
  readonly source: string;
  /** The current version, if the source computes it. */
  readonly computed?: number;
  /** True if a release supports none of the earlier versions. */
  readonly isLatestOnly?: true;
  /** True if readers ignore unknown fields, so that an addition needs no new version. */
  readonly isExtensible?: true;
}

export const FORMATS: Readonly<Record<string, Format>> = {
  data: { title: 'data folders', source: 'impl/storage/manifest.ts' },
  requests: {
    title: "the store's requests and snapshots",
    source: 'spec/apps/storeMessages.ts',
    computed: LATEST_VERSION,
  },
  backups: { title: 'backups', source: 'impl/storage/backup.ts' },
  exports: { title: 'exports', source: 'harness/tools/transfer/jsonLines.ts' },
  hellos: {
    title: 'hellos on connections',
    source: 'impl/network/wire/hello.ts',
    isExtensible: true,
  },
  traces: { title: 'traces', source: 'impl/trace/traceFormat.ts' },
  histories: { title: 'histories', source: 'harness/histories/format.ts' },
  failures: { title: 'failure files', source: 'harness/campaign/behaviour/failure.ts' },
  classFailures: {
    title: 'failure files of service classes',
    source: 'harness/services/apps/userClass/failureFile.ts',
  },
  corpus: { title: 'corpus files', source: 'harness/campaign/corpus.ts' },
  world: {
    title: 'the simulated world',
    source: 'harness/programs/programs.ts',
    isLatestOnly: true,
  },
};

/** Matches a constant or a schema's field with a version number. `git grep -E` also accepts this syntax. */
export const VERSION_DECLARATION =
  /(const [A-Z_]*(VERSION|FORMAT) = |(version|format): z\.literal\()([0-9]+)/g;

export const RELEASES_FILE = join(ROOT, 'harness/dev/testing/releases.json');
/** The schemas of the last release. */
export const SCHEMAS_FILE = join(ROOT, 'harness/dev/testing/releasedSchemas.json');

export const readReleases = (): readonly Release[] =>
  JSON.parse(readFileSync(RELEASES_FILE, 'utf8'));

export const isPrerelease = (version: string): boolean => version.includes('-');

function versionsDeclaredIn(source: string): readonly number[] {
  const declarations = readFileSync(join(ROOT, source), 'utf8').matchAll(VERSION_DECLARATION);
  return [...declarations].map((match) => Number(match.at(-1)));
}

export const currentFormats = (): FormatVersions =>
  Object.fromEntries(
    Object.entries(FORMATS).map(([name, { source, computed = 0 }]) => [
      name,
      Math.max(computed, ...versionsDeclaredIn(source)),
    ]),
  );

function formatRange({ isLatestOnly }: Format, latest: number | undefined): string {
  if (latest === undefined) return 'none';
  return latest === 1 || isLatestOnly ? `${latest}` : `1–${latest}`;
}

/** A markdown table with a row for each format, and a column for each release. */
export function formatTable(releases: readonly Release[]): string {
  const headings = releases.map((release) => {
    const { version } = release;
    const namesakes = releases.filter((other) => other.version === version);
    return namesakes.length > 1 ? `${version}, no. ${namesakes.indexOf(release) + 1}` : version;
  });
  const released = Object.entries(FORMATS).filter(([name]) =>
    releases.some(({ formats }) => name in formats),
  );
  const rows = released.map(([name, format]) => [
    format.title,
    ...releases.map(({ formats }) => formatRange(format, formats[name])),
  ]);
  return table(['format', ...headings], rows);
}
