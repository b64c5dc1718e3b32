/** # The result of a history check, as text and as JSON */
import { plural, showCount } from '../../impl/support/counts.ts';
import type { HistoryOutcome } from '../../refinement/framework/linearizability.ts';
import type { HistoryRecord } from '../record/history.ts';
import { formatGaps, type Gap, gapsJson } from '../traces/gaps.ts';

/** The result of checking a history. */
export interface HistoryReport {
  readonly service: string;
  readonly files: readonly string[];
  readonly calls: number;
  /** The number of calls with an unknown outcome. */
  readonly unanswered: number;
  readonly clients: number;
  readonly partitions: number;
  /** The number of reads in a Jepsen history that returned nil. */
  readonly nilReads?: number;
  /** True if those reads were ignored. */
  readonly ignoreNilReads?: boolean;
  /** True if one of them is among the calls that cannot be linearized. */
  readonly involvesNilRead?: boolean;
  /** False if no reply depends on the state. */
  readonly hasObservation?: boolean;
  readonly outcome: HistoryOutcome;
  /** True if the search timed out before reaching a verdict. */
  readonly isLate?: boolean;
  /** Present if the `record` option was set. */
  readonly record?: HistoryRecord;
}

/**
 * Returns the verdict. A history in which no reply depends on the state has nothing to
 * check, so it is vacuous.
 */
export function verdictOf({
  outcome,
  calls,
  unanswered,
  hasObservation = true,
}: HistoryReport): 'linearizable' | 'refused' | 'undecided' | 'vacuous' {
  if (outcome.verdict !== 'linearizable') return outcome.verdict;
  return calls > unanswered && hasObservation ? 'linearizable' : 'vacuous';
}

/** Lists what the check has left out. A search that has given up is a gap even if the user set its time limit. */
export function gapsOf(report: HistoryReport): readonly Gap[] {
  const verdict = verdictOf(report);
  if (verdict === 'vacuous')
    return [{ text: 'no reply was checked', remedy: 'Record reads that return a result' }];
  if (verdict !== 'undecided') return [];
  return [
    report.isLate
      ? { text: 'the search timed out', remedy: `Raise the limit with --time, or record ${EASIER}` }
      : { text: 'the search gave up', remedy: `Record ${EASIER}` },
  ];
}

const EASIER = 'fewer concurrent calls, more keys, or fewer writes of the same value';

const MAX_LISTED_PARTITIONS = 10;

const NIL_READ_HINT = [
  '  A read that returned nil found no value, so data may have been lost. Use --ignore-nil-reads',
  '  only if your recorder writes ok with nil for a read without a result, such as a timeout.',
  '  That option also hides lost writes, so it is better to record such a read as fail.',
];

/** Formats the report as text. */
export function describeReport(report: HistoryReport, strict = true): string {
  const { outcome, service } = report;
  switch (outcome.verdict) {
    case 'refused':
      return [
        `REFUSED: what clients of ${service} saw is not linearizable`,
        outcome.violation.message,
        ...(report.involvesNilRead ? NIL_READ_HINT : []),
        '  If other clients took part, or calls were made before, their histories are needed, too.',
        formatStatistics(report),
      ].join('\n');
    case 'undecided':
      return [
        `UNDECIDED: there are too many orders of the calls to ${listPartitions(outcome.partitions)}`,
        '  They may be linearizable or not; all else is.',
        formatStatistics(report),
        ...formatGaps(gapsOf(report), strict),
      ].join('\n');
    default:
      return [
        verdictOf(report) === 'vacuous'
          ? `NOTHING CHECKED: ${whyVacuous(report)}`
          : `LINEARIZABLE: what clients of ${service} saw is consistent with a single machine`,
        formatStatistics(report),
        ...formatGaps(gapsOf(report), strict),
      ].join('\n');
  }
}

function listPartitions(partitions: readonly string[]): string {
  const names = partitions.slice(0, MAX_LISTED_PARTITIONS).map((name) => JSON.stringify(name));
  const unlisted = partitions.length - names.length;
  return names.join(', ') + (unlisted > 0 ? `, and ${showCount(unlisted)} more` : '');
}

const whyVacuous = ({ calls, unanswered }: HistoryReport): string =>
  calls > unanswered
    ? 'no reply observed the state, so a lost write would not show'
    : 'no call was answered';

function formatStatistics(report: HistoryReport): string {
  const { calls, unanswered, clients, partitions, files, nilReads = 0 } = report;
  const keysNote = partitions > 1 ? `, on ${plural(partitions, 'key')}` : '';
  const filesNote = files.length > 1 ? `, from ${showCount(files.length)} files` : '';
  const unansweredNote =
    unanswered === 0 ? '' : `; ${showCount(unanswered)} of them were not answered`;
  const nilNote =
    nilReads === 0 || !report.ignoreNilReads
      ? ''
      : `; ${plural(nilReads, 'read')} returned nil, which is ignored with --ignore-nil-reads`;
  return `Checked ${plural(calls, 'call')} by ${plural(clients, 'client')}${keysNote}${filesNote}${unansweredNote}${nilNote}`;
}

/** Formats the report as one line of JSON. */
export function reportJson(report: HistoryReport, strict = true): string {
  const { outcome, record: _, ...rest } = report;
  return JSON.stringify({
    verdict: verdictOf(report),
    ...gapsJson(gapsOf(report), strict),
    ...rest,
    ...(outcome.verdict === 'undecided' && { undecided: outcome.partitions }),
    ...(outcome.verdict === 'refused' && { refusal: violationJson(outcome.violation) }),
  });
}

const violationJson = ({
  boundary,
  clause,
  place,
  message,
}: Extract<HistoryReport['outcome'], { verdict: 'refused' }>['violation']): unknown => ({
  boundary,
  clause,
  place,
  message,
});
