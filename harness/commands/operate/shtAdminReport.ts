/** # Formats the key ranges of a sharded hash table, as text or JSON */

import type { ServiceIdentity } from '../../../impl/identity/identity.ts';
import type { Arrangement } from '../../../impl/sht/client/arrange.ts';
import type { SilentHostError } from '../../../impl/sht/client/errors.ts';
import { type HostReport, mergeReports, type Segment } from '../../../impl/sht/client/keyLayout.ts';
import { KEY_INF, type KeyRange } from '../../../impl/sht/messages.ts';
import { plural, showCount } from '../../../impl/support/counts.ts';
import { terminalLine } from '../../../impl/support/terminalText.ts';

/** Each host's report, or the error that explains why it is missing. */
export interface ShtReports {
  readonly service: ServiceIdentity;
  readonly reports: readonly (HostReport | SilentHostError)[];
}

const MAX_PRINTED_RANGES = 100;

/** Formats the hosts, the owners of ranges, and the moves in progress. */
export function describeTable(table: ShtReports): string {
  const { service, reports } = table;
  const names = service.servers.map(({ friendlyName }) => friendlyName);
  const width = Math.max(...names.map(({ length }) => length));
  const lines = [
    `${service.friendlyName}: ${describeTotal(reports)}`,
    ...reports.map((report, host) =>
      report instanceof Error
        ? `  ${(names[host] ?? '').padEnd(width)}  unknown: it ${report.matter}`
        : `  ${(names[host] ?? '').padEnd(width)}  ${showCount(report.keys).padStart(13)} keys in `
          + plural(report.own.length, 'range'),
    ),
    'Owners of key ranges',
    ...describeSegments(table, names),
    ...describeMoves(table, names),
  ];
  return lines.map(terminalLine).join('\n');
}

/** Formats the total number of keys on the hosts that reported. */
function describeTotal(reports: ShtReports['reports']): string {
  const known = reports.flatMap((report) => (report instanceof Error ? [] : [report]));
  const unknown = reports.length - known.length;
  if (known.length === 0) return 'unknown number of keys, because no host reported';
  const keys = known.reduce((sum, report) => sum + report.keys, 0);
  const rest = unknown === 0 ? '' : `; unknown on ${plural(unknown, 'other')}`;
  return `${plural(keys, 'key')} on ${plural(known.length, 'host')}${rest}`;
}

function describeSegments(table: ShtReports, names: readonly string[]): readonly string[] {
  const segments = segmentsOf(table);
  if (segments === undefined) return ['  Keys are moving right now; try again'];
  const allReported = table.reports.every((report) => !(report instanceof Error));
  const unownedLabel = allReported ? 'in transit' : 'unknown';
  const rows = segments
    .slice(0, MAX_PRINTED_RANGES)
    .map((segment) => `  ${showRange(segment)}  ${names[segment.owner ?? -1] ?? unownedLabel}`);
  const omitted = segments.length - rows.length;
  return omitted > 0
    ? [...rows, `  and ${plural(omitted, 'range')} more, which --json shows`]
    : rows;
}

function describeMoves({ reports }: ShtReports, names: readonly string[]): readonly string[] {
  const lines = reports.flatMap((report, host) =>
    report instanceof Error
      ? []
      : report.orders.map(
          ({ range, recipient }) =>
            `  ${showRange(range)}  from ${names[host]} to ${names[recipient ?? -1] ?? 'an unknown host'}`,
        ),
  );
  return lines.length === 0 ? [] : ['Moves in progress', ...lines];
}

const segmentsOf = ({ reports }: ShtReports): readonly Segment[] | undefined =>
  mergeReports(
    reports.map((report) =>
      report instanceof Error ? { keys: 0, own: [], orders: [], samples: [] } : report,
    ),
  )?.segments;

/** Pads the bounds to 20 digits, the length of the largest key. */
const showRange = ({ low, high }: KeyRange): string =>
  `[${showBound(low).padStart(20)}, ${showBound(high).padStart(20)})`;

const showBound = (bound: bigint): string => (bound >= KEY_INF ? 'inf' : `${bound}`);

/** Formats the reports as one line of JSON. */
export function tableJson(table: ShtReports): string {
  const { service, reports } = table;
  const nameOf = (host: number | undefined): string | null =>
    service.servers[host ?? -1]?.friendlyName ?? null;
  const range = ({ low, high }: KeyRange) => ({ low: showBound(low), high: showBound(high) });
  return JSON.stringify({
    service: service.friendlyName,
    hosts: reports.map((report, host) =>
      report instanceof Error
        ? { name: nameOf(host), error: report.message }
        : {
            name: nameOf(host),
            keys: report.keys,
            ranges: report.own.length,
            orders: report.orders.map((move) => ({
              ...range(move.range),
              recipient: nameOf(move.recipient),
            })),
          },
    ),
    ranges: segmentsOf(table)?.map((segment) => ({
      ...range(segment),
      owner: nameOf(segment.owner),
    })),
  });
}

/** Summarises a move or a rebalance in one line. */
export function describeArrangement(arrangement: Arrangement | undefined): string {
  if (arrangement === undefined) return 'The keys are already balanced; nothing to do';
  const { moved, tookMs, survey: layout, wasNothing } = arrangement;
  if (wasNothing) return 'The keys are already there; nothing to do';
  const keys = layout.hosts.map((host) => showCount(host.keys)).join(', ');
  return (
    `Done: about ${plural(Math.round(moved), 'key')} moved in ${(tookMs / 1000).toFixed(1)} s; `
    + `hosts have ${keys} keys`
  );
}
