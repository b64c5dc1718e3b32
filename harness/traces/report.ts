/** # The result of a trace check, as text and as JSON */

import { showCount } from '../../impl/support/counts.ts';
import { terminalLine } from '../../impl/support/terminalText.ts';
import { storedActionNames } from '../../impl/trace/storedActionNames.ts';
import {
  ApplicationViolation,
  BoundaryViolation,
  formatBoundary,
  formatUndecided,
  PacketViolation,
} from '../../refinement/framework/violation.ts';
import { isOfClass } from '../simulator/isOfClass.ts';
import type {
  CheckedBoundaries,
  CheckedTrace,
  LocatedViolation,
  TraceReport,
} from './checkTraces.ts';
import { formatGaps, type Gap, gapsJson, isNotGreen } from './gaps.ts';

/** Returns the verdict of a strict check. Traces without steps prove nothing, so they are vacuous. */
export function verdictOf(report: TraceReport): 'legal' | 'refused' | 'vacuous' | 'incomplete' {
  if (report.violation !== undefined) return 'refused';
  if (report.steps === 0) return 'vacuous';
  return gapsOf(report).length > 0 ? 'incomplete' : 'legal';
}

/** Lists what the check has left out. The trace of a killed server is no gap: all its recorded steps are checked. */
export function gapsOf({
  violation,
  steps,
  traces,
  unchecked,
  undecided,
}: TraceReport): readonly Gap[] {
  if (violation !== undefined) return [];
  return [
    ...(steps === 0 ? [NO_STEPS] : []),
    ...(unchecked === undefined
      ? []
      : [{ text: `not checked: ${unchecked}`, remedy: HISTORY_REMEDY }]),
    ...(undecided === undefined
      ? []
      : [
          {
            text: `not checked from step ${undecided.step} on: ${formatUndecided(undecided.action)}`,
            remedy: 'Then record again',
          },
        ]),
    ...traces
      .filter(({ early }) => early !== undefined)
      .map(({ host, early }) => ({
        text: `the later steps of ${host} were not checked, because it stopped recording: ${early}`,
        remedy: 'Remove that cause and record again, or accept the recorded part with --no-strict',
      })),
  ];
}

export const NO_STEPS: Gap = {
  text: 'no step was checked',
  remedy: 'Let the servers run for longer',
};

const HISTORY_REMEDY =
  'Check the replies with `ironfleet check-history`, and pass --no-strict here';

interface ReportOptions {
  /** True if the servers may still be writing their traces. */
  readonly isLive?: boolean;
  readonly strict?: boolean;
}

/** Formats the report as text. */
export function describeReport(
  report: TraceReport,
  { isLive = false, strict = true }: ReportOptions = {},
): string {
  const { violation } = report;
  if (violation !== undefined) return describeViolation(violation, report, isLive);
  const gaps = gapsOf(report);
  const service = `service ${report.service} (${report.serviceType})`;
  const verdict =
    verdictOf(report) === 'vacuous'
      ? [`NOTHING CHECKED: in these traces no host of service ${report.service} took a step`]
      : [
          isNotGreen(gaps, strict)
            ? `No violation was found in what ${service} did, at`
            : `LEGAL: what ${service} did is allowed at`,
          ...formatBoundaries(report.checked),
          'Traces:',
        ];
  const traces = report.traces.map((trace) => describeTrace(trace, isLive ? '' : KILLED_NOTE));
  const lines = [...verdict, ...traces, ...(isLive ? [] : formatUnchecked(report))];
  const omitted = report.notChecked?.map((part) => `A trace cannot decide ${part}.`) ?? [];
  return [...lines, ...omitted, formatStatistics(report), ...formatGaps(gaps, strict)]
    .map(terminalLine)
    .join('\n');
}

/** The report for a terminal. It omits the counts of actions, and a violation ends with its clause. */
export function briefReport(report: TraceReport, options?: ReportOptions): string {
  const text = describeReport({ ...report, actions: {} }, options);
  const cause = report.violation?.cause;
  if (!isOfClass(cause, BoundaryViolation)) return text;
  const verdict = `REFUSED at ${formatBoundary(cause.boundary, { name: cause.between })}: step ${cause.place.step} violates "${cause.clause}"`;
  return `${text}\n\n${terminalLine(verdict)}`;
}

const UNITS = [
  ['B0', 'messages, without their frames'],
  ['B1', 'steps'],
  ['B2', 'steps'],
  ['B3', 'steps'],
  ['B4', 'different packets'],
  ['B5', 'restarts'],
] as const;

/** Lists the boundaries at which something was checked, with counts. */
const formatBoundaries = (checked: CheckedBoundaries): readonly string[] =>
  UNITS.filter(([boundary]) => checked[boundary] > 0).map(
    ([boundary, unit]) => `  ${formatBoundary(boundary)}: ${showCount(checked[boundary])} ${unit}`,
  );

function describeViolation(
  { path, line, cause }: LocatedViolation,
  report: TraceReport,
  isLive: boolean,
): string {
  const text = isOfClass(cause, BoundaryViolation) ? cause.message : `  ✗ ${cause.message}`;
  return [
    terminalLine(`REFUSED: ${path}, line ${line}`),
    text,
    ...(!isLive && isOfClass(cause, PacketViolation) && cause.clause.startsWith(UNSENT_CLAUSE)
      ? stillRunningHints(report)
      : []),
    ...(report.members && !isOfClass(cause, ApplicationViolation)
      ? ['  If other servers have joined the service, give their traces, too.']
      : []),
    terminalLine(formatStatistics(report)),
  ].join('\n');
}

/** The clause that fails spuriously if a trace is read while its server is still writing. */
const UNSENT_CLAUSE = 'a packet is received only after it was sent';

const stillRunningHints = ({ traces }: TraceReport): readonly string[] =>
  traces
    .filter(({ ended, early }) => !ended && early === undefined)
    .map(({ path }) => `  ${path} has no last line: if its server still runs, stop it first.`);

function describeTrace(
  { host, path, steps, ended, early }: CheckedTrace,
  missingEndNote: string,
): string {
  const end = early === undefined ? missingEndNote : `, which ends early: ${early}`;
  return `  ${host}: ${showCount(steps)} steps in ${path}${ended ? '' : end}`;
}

const KILLED_NOTE = ', which has no last line: was the server killed?';

/** Reports the steps that were skipped because they depend on unrecorded ones. */
function formatUnchecked({ traces, steps, undecided }: TraceReport): readonly string[] {
  const recorded = traces.reduce((sum, trace) => sum + trace.steps, 0);
  return recorded === steps || undecided !== undefined
    ? []
    : [
        `  ${showCount(recorded - steps)} later steps were not checked: they depend on unrecorded ones`,
      ];
}

function formatStatistics({ steps, specSteps, sent, received, actions }: TraceReport): string {
  const taken = Object.entries(actions).filter(([, times]) => times > 0);
  const list = taken.map(([action, times]) => `${action} ${showCount(times)}`).join(', ');
  return (
    `Checked ${showCount(steps)} steps${list && ` (${list})`}, ${showCount(specSteps)} of them steps of the `
    + `specification; ${showCount(sent)} messages sent, ${showCount(received)} received`
  );
}

/** Formats the report as one line of JSON. */
export function reportJson(report: TraceReport, strict = true): string {
  const { violation, record: _, ...rest } = report;
  const verdict = verdictOf(report);
  const json = JSON.stringify({
    verdict: verdict === 'incomplete' && !strict ? 'legal' : verdict,
    ...gapsJson(gapsOf(report), strict),
    ...rest,
    ...(violation && { refusal: violationJson(violation) }),
  });
  return storedActionNames(report.serviceType).encodeAll(json);
}

function violationJson({ path, line, cause }: LocatedViolation): unknown {
  if (!isOfClass(cause, BoundaryViolation)) return { path, line, clause: cause.message };
  const { boundary, clause, place, difference, message } = cause;
  return { path, line, boundary, clause, place, difference, message };
}
