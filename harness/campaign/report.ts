/**
 * # Campaign reports
 *
 * Formats the result of a campaign as text or as JSON.
 */

import Table from 'cli-table3';
import { plural, showCount } from '../../impl/support/counts.ts';
import { formatCommand } from '../../impl/support/shellQuote.ts';
import { terminalLine, terminalText } from '../../impl/support/terminalText.ts';
import { storedActionNames } from '../../impl/trace/storedActionNames.ts';
import { type Boundary, formatBoundary } from '../../refinement/framework/violation.ts';
import { equal } from '../../spec/framework/equal.ts';
import type { TranscriptLine } from '../record/foldTranscript.ts';
import { wrap } from '../record/formatSessions.ts';
import { effectsHeading, stepDetailLines } from '../record/transcript.ts';
import type { Level } from '../simulator/simulatedLevel.ts';
import type { CampaignFailure } from './behaviour/failure.ts';
import type {
  CampaignRequest,
  CampaignResult,
  ExploredViolation,
  FirstStates,
} from './campaign.ts';
import { failuresIn } from './counterexamples/violationSet.ts';
import { summariseAims } from './coverage/aims.ts';
import type { AimCounts, CampaignTally } from './coverage/coverage.ts';
import {
  formatGaps,
  formatLimits,
  formatNeverRun,
  functionsNeverRun,
  notesIn,
  transcriptsIn,
  uncomparedIn,
} from './coverage/gaps.ts';
import { formatLinesNeverRun, linesNeverRun } from './coverage/linesNeverRun.ts';
import { formatShare, shareOf, type WaivableChecks } from './coverage/waivableChecks.ts';
import { formatCrowds } from './crowds.ts';
import { firstItems } from './firstItems.ts';
import { formatLargest } from './largeNumbers.ts';
import { formatDeepTally } from './phases/deepSearch.ts';
import { formatDeadlock } from './phases/exploration.ts';
import { formatMinorityTrial } from './phases/minority.ts';
import { isLoneConfig, type ProgramSupport } from './services.ts';
import { type Assessment, assess, hasFixedOption, isDefaultCampaign } from './verdict.ts';
import { failureVerdictLine } from './verdictLine.ts';

/** No borders between cells, so that wide tables fit in a terminal. */
const NO_BORDERS = {
  top: '',
  'top-mid': '',
  'top-left': '',
  'top-right': '',
  bottom: '',
  'bottom-mid': '',
  'bottom-left': '',
  'bottom-right': '',
  left: '  ',
  'left-mid': '',
  mid: '',
  'mid-mid': '',
  right: '',
  'right-mid': '',
  middle: '  ',
} as const;

const trimEnds = (text: string): string => text.replace(/ +$/gm, '');

export function table(rows: readonly (readonly [string, string, string?])[]): string {
  const output = new Table({
    chars: NO_BORDERS,
    style: { 'padding-left': 0, 'padding-right': 0, head: [], border: [] },
    colAligns: ['left', 'right', 'left'],
  });
  for (const [name, value, note = ''] of rows) output.push([name, value, note]);
  return trimEnds(output.toString());
}

/** The full report, with the tables of boundaries, actions, faults and coverage goals. */
export function report(request: CampaignRequest, result: CampaignResult): string {
  const statistics = [
    ...tables(request, result.tally),
    ...neverRun(result, MAX_FUNCTIONS),
    ...failedRequests(result),
  ];
  return [
    ...introduction(request, result),
    ...(hasStatistics(result) ? statistics : []),
    conclusion(request, result),
  ].join('\n');
}

/** The lines before the tables: the first exploration, and the size of the campaign. */
export const introduction = (
  request: CampaignRequest,
  result: CampaignResult,
): readonly string[] => [
  ...(result.explored ?? []).map(formatExplored),
  ...warningsOf(result),
  ...(hasStatistics(result) ? formatRun(request, result) : []),
];

/** How many items of a list the brief report shows, and how many if they are the reason for its verdict. */
const MAX_BRIEF_ITEMS = 3;
const MAX_BRIEF_REASONS = 10;

/** The report for one screen, which ends with the verdict. It keeps every warning, and counts what it does not list. */
export function briefReport(request: CampaignRequest, result: CampaignResult): string {
  const { tally, explored = [] } = result;
  const { verdict, optionalGoals } = assess(request, result);
  const start = [
    ...firstItems(explored.map(formatExplored), MAX_BRIEF_ITEMS),
    ...warningsOf(result),
  ];
  if (verdict === 'refused') {
    const totalsLine = hasStatistics(result) ? formatRun(request, result).slice(0, 1) : [];
    return [...start, ...totalsLine, conclusion(request, result)].join('\n');
  }
  const isGreen = verdict === 'green';
  const used = boundaryRows(request, tally).filter(([, count]) => count !== '0');
  return [
    ...start,
    ...formatRun(request, result),
    ...(used.length === 0 ? [] : [table(used)]),
    ...gapsInTables(request, result),
    // Drops the blank line after the list.
    ...neverRun(result, MAX_BRIEF_ITEMS).slice(0, 1),
    // The verdict names these requests, and the campaign has shown them while it ran.
    ...(isGreen ? [] : failedRequests(result)),
    ...formatMissedGoals(request, tally, optionalGoals, MAX_BRIEF_ITEMS),
    'Add --verbose for tables of actions, faults and coverage goals.',
    '',
    conclusion(request, result, true),
  ].join('\n');
}

function formatMissedGoals(
  request: CampaignRequest,
  tally: CampaignTally,
  goals: readonly string[],
  max: number,
): readonly string[] {
  if (goals.length === 0) return [];
  return [
    `Missed ${plural(goals.length, 'coverage goal')}. This never happened, so it was not checked:`,
    ...firstItems(goals, max).map((goal) => `  ${goal}`),
    missedGoalsHint(request, tally),
  ];
}

/** False if the failure is from the explorer or an earlier campaign. */
const hasStatistics = ({ tally, failure }: CampaignResult): boolean =>
  tally.behaviours > 0 || failure === undefined;

const warningsOf = ({ explored = [] }: CampaignResult): readonly string[] =>
  [...new Set(explored.flatMap(({ warnings = [] }) => warnings))].map((text) => `Warning: ${text}`);

function formatRun(request: CampaignRequest, result: CampaignResult): readonly string[] {
  const { tally, seconds } = result;
  const subject = `${plural(tally.behaviours, 'behaviour')} of ${nameOf(request)}`;
  return [
    `Checked ${showCount(tally.steps)} steps of ${subject} in ${seconds.toFixed(1)} s: ${formatSpeed(result)}.`
      + ` Seed ${request.seed}.`,
    ...formatWork(result),
    ...(tally.proofSteps === 0
      ? []
      : [`The conditions of the proof were evaluated in ${plural(tally.proofSteps, 'step')}.`]),
    ...(result.kept === undefined
      ? []
      : [
          `Kept for the next campaign: ${showCount(result.kept)} behaviours that reached something new.`,
        ]),
  ];
}

function tables(request: CampaignRequest, tally: CampaignTally): readonly string[] {
  const counts = (byName: Readonly<Record<string, number>>) =>
    Object.entries(byName).map(([name, count]) => [name, showCount(count)] as const);
  return [
    '',
    'At each boundary:',
    table(boundaryRows(request, tally)),
    `  Run twice, with the same result: ${plural(tally.repeated, 'behaviour')}.`,
    '',
    ...actions(tally),
    '',
    ...(Object.keys(tally.faults).length === 0 ? [] : ['Faults:', table(counts(tally.faults)), '']),
    ...(tally.aimed === undefined ? [] : [formatAims(tally.aimed), '']),
    ...(Object.keys(tally.sometimes).length === 0
      ? []
      : [
          'Coverage goals, and in how many behaviours they were met:',
          table(counts(foldGoals(tally.sometimes))),
          '',
        ]),
    ...(tally.waivable === undefined ? [] : [...formatWaivable(tally.waivable), '']),
  ];
}

export const WAIVABLE_HEADING = 'Checks that can be waived, and how often they applied';

const formatWaivable = (checks: WaivableChecks): readonly string[] => [
  `${WAIVABLE_HEADING}:`,
  table(waivableRows(checks)),
];

export function waivableRows(checks: WaivableChecks): readonly Row[] {
  const sorted = Object.entries(checks).sort(([a], [b]) => (a < b ? -1 : 1));
  return sorted.flatMap(([name, check]) => [
    [name, showCount(check.applied), formatShare(shareOf(check))] as const,
    ...Object.entries(check.waived)
      .sort()
      .map(([when, count]) => [`  waived if ${when}`, showCount(count)] as const),
  ]);
}

function formatAims(aimed: AimCounts): string {
  const { probes, kinds, tried } = summariseAims(aimed);
  return (
    `Tried ${showCount(tried)} of ${plural(probes * kinds, 'pair')} of probe and fault: `
    + `${plural(probes, 'probe')} hit, ${plural(kinds, 'kind')} of fault aimed.`
  );
}

/** Lists the gaps that the tables show and the conclusion omits: unused boundaries, and a few undecided checks. */
function gapsInTables(request: CampaignRequest, { tally }: CampaignResult): readonly string[] {
  const { undecided, unclear } = tally;
  const unused = boundaryRows(request, tally).flatMap(([name, count]) =>
    count === '0' ? name : [],
  );
  return [
    ...(unused.length > 0 ? [`Not checked: ${unused.join(', ')}.`] : []),
    ...(undecided > 0 ? [`Undecided: ${plural(undecided, 'liveness check')}.`] : []),
    ...(unclear > 0 ? [`Undecided: ${plural(unclear, 'linearizability check')}.`] : []),
  ];
}

/** How many of the functions that never ran are listed. */
const MAX_FUNCTIONS = 15;

/** Lists the functions that never ran, unless a violation stopped the campaign early and the list would mislead. */
function neverRun({ tally, failure }: CampaignResult, max: number): readonly string[] {
  const lines = failure === undefined ? formatNeverRun(tally.exercised, max) : [];
  return lines.length === 0 ? [] : [lines.map(terminalText).join('\n  '), ''];
}

export function failedRequests({ tally, failure }: CampaignResult): readonly string[] {
  const transcripts = failure === undefined ? [...transcriptsIn(tally.exercised).values()] : [];
  if (transcripts.length === 0) return [];
  const heading =
    'This is why requests never succeeded. Add --once to see all requests in this way.';
  return [`${[heading, ...transcripts].join('\n\n')}\n`];
}

/**
 * Folds the many goals of an application that is checked alone into one row. Missed goals are listed at the end of the
 * report.
 */
function foldGoals(goals: CampaignTally['sometimes']): CampaignTally['sometimes'] {
  const rows = new Map<string, readonly number[]>();
  for (const [goal, count] of Object.entries(goals)) {
    const row = /^\w+ alone(?=: )/.exec(goal)?.[0] ?? goal;
    rows.set(row, [...(rows.get(row) ?? []), count]);
  }
  return Object.fromEntries(
    [...rows].map(([row, all]) => [
      row in goals ? row : `${row}: the rarest of ${all.length} branches and limits`,
      Math.min(...all),
    ]),
  );
}

/** Describes the exploration that ran before the first behaviour. */
function formatExplored({
  instance,
  clients,
  states,
  depth,
  isBounded,
  isRefused,
  complete,
}: FirstStates): string {
  const subject = clients === false ? `${instance} without clients` : instance;
  const all = complete ? 'all ' : '';
  const depthText = complete ? '' : `: every behaviour of up to ${plural(depth, 'step')}`;
  const within = isBounded ? ' within `exploreWhile`' : '';
  const suffix = isRefused ? ', up to a violation' : `${within}${depthText}`;
  return `Explored first: ${all}${showCount(states)} states of ${subject}${suffix}.`;
}

/** Formats the steps of a violation that has no failure file, and how to repeat it. */
export function formatExploredViolation(
  { report: steps, flags }: ExploredViolation,
  module = 'MODULE',
): string {
  return [
    steps,
    '',
    `The first exploration found this, with any seed. See it again with: ${formatCommand('explore', module, ...flags)}`,
  ].join('\n');
}

export type Row = readonly [string, string, string?];

export function boundaryRows({ level }: CampaignRequest, tally: CampaignTally): readonly Row[] {
  const { checked, kept, undecided, unclear } = tally;
  // Programs that write traces are checked against their protocol (B1), like hosts. Others only have observations.
  const isUntraced = level === 'program' && checked['B1'] === undefined;
  const row = (boundary: Boundary, unit: string, count = checked[boundary]): Row => [
    formatBoundary(boundary, isUntraced ? { level } : {}),
    showCount(count || 0),
    unit,
  ];
  const optionalRow = (boundary: Boundary, unit: string): readonly Row[] =>
    checked[boundary] === undefined ? [] : [row(boundary, unit)];
  const undecidedNote = (count: number): string =>
    count > 0 ? `; ${showCount(count)} undecided` : '';
  const { trialRecoveries } = tally;
  const trialsNote =
    trialRecoveries > 0 ? `, and ${showCount(trialRecoveries)} from copies of disks` : '';
  const protocol = [
    row('B3', `steps, ${showCount(tally.specSteps)} of the specification`),
    row('B4', 'different packets'),
  ];
  const impl = [
    row('B0', 'byte strings'),
    row('B1', `steps, and ${showCount(tally.anyStateSteps)} from arbitrary states`),
    ...Object.entries(tally.differences ?? {})
      .sort()
      .map(([kind, count]): Row => ['', showCount(count), kind]),
    row('B2', 'steps'),
    ...protocol,
  ];
  const traced = (['B0', 'B1', 'B2', 'B3', 'B4'] as const).map((each) => row(each, 'in traces'));
  const program = [row('runtime', 'steps'), ...(isUntraced ? [row('B3', 'observations')] : traced)];
  return [
    ...{ protocol, impl, program }[level],
    ...optionalRow('B5', `restarts${trialsNote}`),
    ...optionalRow('B6', 'requests'),
    ...optionalRow(
      'B7',
      `calls in ${showCount(tally.histories)} histories${undecidedNote(unclear)}`,
    ),
    row('liveness', `checks passed${undecidedNote(undecided)}`, kept),
    ...loneHostRows(tally),
  ];
}

function loneHostRows({ loneHosts, loneSteps, loneRestarts }: CampaignTally): readonly Row[] {
  const unit = `steps of ${plural(loneHosts, 'host')}, with ${plural(loneRestarts, 'restart')}`;
  return loneHosts > 0 ? [['lone hosts (B0, B1, B2, B5)', showCount(loneSteps), unit]] : [];
}

/** Lists how often each action was taken and, if known, how often it was disabled. */
function actions({ actions: taken, disabled, clauses }: CampaignTally): readonly string[] {
  if (Object.keys(disabled).length === 0) {
    return [
      'Actions taken:',
      table(Object.entries(taken).map(([name, n]) => [name, showCount(n)])),
    ];
  }
  const rows = Object.entries(taken).map(
    ([name, count]) =>
      [
        name,
        showCount(count),
        name in disabled ? `disabled ${showCount(disabled[name] ?? 0)}` : '',
      ] as const,
  );
  const counts = Object.values(clauses);
  const met = counts.filter((count) => count > 0).length;
  return [
    'Actions taken, and how often each was disabled:',
    table(rows),
    ...(met === 0
      ? []
      : [`  ${met} of ${counts.length} clauses of their guards were false at some time.`]),
  ];
}

/** Summarises a campaign in a few lines. The first has the verdict, and the last any coverage gaps. */
export function conclusion(
  request: CampaignRequest,
  result: CampaignResult,
  isBrief = false,
): string {
  const assessment = assess(request, result);
  const { scope, tally } = result;
  const maxGoals = isBrief ? MAX_BRIEF_REASONS : Number.POSITIVE_INFINITY;
  const limits = result.failure
    ? []
    : [
        ...(scope ?? []),
        ...formatDeepTally(tally.deep),
        ...formatMinorityTrial(result.minority),
        ...formatLargest(tally),
        ...formatCrowds(tally),
        ...(result.exploredViolation ? [] : formatLinesNeverRun(tally)),
        ...formatLimits(tally.exercised),
      ];
  const isUndetected = request.mistake !== undefined && assessment.verdict !== 'refused';
  return [
    ...formatVerdict(request, result, assessment, maxGoals),
    ...[...(request.assumptions ?? []), ...limits].map((line) => `  ${terminalLine(line)}`),
    ...(isBrief ? [] : formatMissedGoals(request, tally, assessment.optionalGoals, maxGoals)),
    ...(assessment.verdict === 'refused' ? [] : formatDeadlock(request, result)),
    ...formatUnchecked(assessment, maxGoals),
    ...(isUndetected
      ? [`The mistake "${request.mistake}" was not detected in these behaviours.`]
      : []),
  ].join('\n');
}

function formatUnchecked(
  { verdict, gaps, unchecked }: Assessment,
  maxItems: number,
): readonly string[] {
  if (verdict !== 'green')
    return gaps.length === 0 ? [] : [`NOT GREEN: ${terminalText(formatGaps(gaps))}.`];
  const texts = unchecked.map(({ text }) => terminalText(text));
  return texts.length === 0 ? [] : [`${STRICT_OFF} ${firstItems(texts, maxItems).join('; ')}.`];
}

/** Introduces what would have made a strict campaign NOT GREEN. */
export const STRICT_OFF = 'Not checked, which passes because `strict` is off:';

function formatVerdict(
  request: CampaignRequest,
  result: CampaignResult,
  { verdict, vacuity, gaps, requiredGoals }: Assessment,
  maxGoals: number,
): readonly string[] {
  if (verdict === 'refused')
    return [
      result.exploredViolation?.verdict ?? [],
      failuresIn(result).map(failureVerdictLine),
    ].flat();
  const { stoppedBy, tally } = result;
  const early = formatEarlyStop(request, result);
  if (verdict === 'green') {
    const start = early === undefined ? 'GREEN:' : `GREEN so far: ${early};`;
    return [`${start} every step was allowed at every boundary.`];
  }
  if (stoppedBy === 'signal') return [`NOT GREEN: ${early}; every step until then was allowed.`];
  if (tally.behaviours === 0 && stoppedBy === 'time')
    return [`NOT GREEN: ${vacuity} in time. Give more --time, or use --runs.`];
  const start = 'NOT GREEN: no violation was found, but';
  // A fatal gap is the likely reason for the missed goals.
  if (gaps.some(({ isFatal }) => isFatal))
    return [`${start} ${vacuity ?? 'a part of the description was never exercised'}.`];
  if (requiredGoals.length === 0) {
    return vacuity === undefined
      ? [`${start} not everything was checked.`]
      : [`NOT GREEN: ${vacuity}. ${RUN_LONGER_HINT}`];
  }
  return [
    vacuity === undefined
      ? `${start} this never happened:`
      : `NOT GREEN: ${vacuity}. This never happened:`,
    ...firstItems(requiredGoals, maxGoals).map((goal) => `  ${terminalLine(goal)}`),
    requiredGoalsHint(request, tally),
  ];
}

const RUN_LONGER_HINT = 'Run more behaviours, with --runs or --time.';

function missedGoalsHint(
  { usualRuns: defaultRuns, options = {} }: CampaignRequest,
  { behaviours }: CampaignTally,
): string {
  if (hasFixedOption(options)) return `${RUN_LONGER_HINT} Your options may also rule it out.`;
  return defaultRuns === undefined || behaviours >= defaultRuns
    ? RUN_LONGER_HINT
    : `${RUN_LONGER_HINT} It usually happens within ${showCount(defaultRuns)} behaviours.`;
}

function requiredGoalsHint(request: CampaignRequest, tally: CampaignTally): string {
  if (request.namedGoals !== undefined)
    return `If it is only rare: ${RUN_LONGER_HINT} ${unreachableHint(request, '--no-strict')}`;
  return isDefaultCampaign(request, tally)
    ? 'It usually happens in a campaign of this length: a change may have made it impossible.'
    : RUN_LONGER_HINT;
}

/** What to do about a goal of a user's description that no behaviour can meet. `noStrict` turns `strict` off. */
export function unreachableHint(
  { level, options = {} }: Pick<CampaignRequest, 'level' | 'options'>,
  noStrict: string,
): string {
  if (hasFixedOption(options))
    return `If your options rule it out, list it under \`impossible\`, or pass ${noStrict}.`;
  const subject = level === 'program' ? 'a program' : 'a handler';
  return `If it cannot happen, ${subject} does too little, or \`impossible\` should name it.`;
}

/** Describes how far a campaign got if it stopped short of its planned length. Otherwise returns `undefined`. */
function formatEarlyStop(
  { runs, usualRuns: defaultRuns = 0 }: CampaignRequest,
  { stoppedBy, tally }: CampaignResult,
): string | undefined {
  const all = runs ?? defaultRuns;
  if (stoppedBy === undefined || (stoppedBy === 'time' && tally.behaviours >= all))
    return undefined;
  const ofTotal = tally.behaviours < all ? ` of ${showCount(all)}` : '';
  return `stopped early, after ${showCount(tally.behaviours)}${ofTotal} behaviours`;
}

export function reportJson(request: CampaignRequest, result: CampaignResult): string {
  const { exercised, aimed, disabled, neverRun: statements, ...counts } = result.tally;
  const tally = { ...counts, refused: disabled, aimed: aimed && summariseAims(aimed) };
  const gaps = exercised && {
    failedRequests: exercised.transcripts && [...transcriptsIn(exercised).values()],
    uncompared: exercised.uncompared && uncomparedIn(exercised),
    notes: notesIn(exercised),
    functionsNeverRun: result.failure ? [] : functionsNeverRun(exercised),
  };
  const { verdict, unchecked } = assess(request, result);
  const workPerSecond = workRates(result);
  const json = JSON.stringify({
    verdict,
    ...request,
    ...result,
    workPerSecond,
    tally,
    unchecked,
    ...gaps,
    linesNeverRun: statements && (result.failure ? [] : linesNeverRun(result.tally)),
  });
  return storedActionNames(request.module ?? request.service).encodeAll(json);
}

/** A column of text is not made narrower than this. */
const MIN_WRAP_WIDTH = 20;

const widthOf = (cell: string): number => Math.max(...cell.split('\n').map(({ length }) => length));

/** Wraps the last two columns, so that the table fits into `maxWidth`. The wider of them is narrowed first. */
function fitRows(head: readonly string[], rows: readonly string[][], maxWidth: number): string[][] {
  const widths = head.map((_, index) =>
    [head, ...rows].reduce((max, row) => Math.max(max, widthOf(row[index] ?? '')), 0),
  );
  const [details = 0, spec = 0] = widths.splice(-2);
  const gaps = head.length * NO_BORDERS.middle.length;
  const available = widths.reduce((rest, width) => rest - width, maxWidth - gaps);
  const specWidth = Math.min(spec, Math.max(available - details, Math.floor(available / 2)));
  widths.push(available - specWidth, specWidth);
  return rows.map((row) =>
    row.map((cell, index) =>
      cell
        .split('\n')
        .flatMap((line) => wrap(line, Math.max(MIN_WRAP_WIDTH, widths[index] ?? 0)))
        .join('\n'),
    ),
  );
}

/**
 * Formats a behaviour with one row per step: the host's action and the resulting state of the specification. On a
 * terminal, long cells are wrapped.
 */
export function formatStepTable(steps: readonly TranscriptLine[], level?: Level): string {
  const maxWidth: number | undefined = globalThis.process?.stdout?.columns;
  const hasSources = steps.some((each) => 'source' in each);
  const rows = steps.map((each) => {
    if ('leftOut' in each) return ['…', plural(each.leftOut, 'step'), '', '', ''];
    if ('heading' in each) return ['', '', '', '', ''];
    const { step, label, source = '', times, host, action, clock, spec } = each;
    return [
      times === undefined ? `${step ?? label ?? ''}` : `${times}×`,
      `${host} ${action}`.trimEnd(),
      `${clock ?? ''}`,
      ...(hasSources ? [source] : []),
      stepDetailLines(each).join('\n'),
      spec ?? '✗ violation',
    ];
  });
  const head = [
    'step',
    'action',
    ...(level === 'program'
      ? ['ms', ...(hasSources ? ['resumes'] : []), 'what it does']
      : ['clock', effectsHeading(steps.filter((each) => 'host' in each))]),
    'specification',
  ];
  const output = new Table({
    head,
    chars: NO_BORDERS,
    style: { 'padding-left': 0, 'padding-right': 0, head: [], border: [] },
  });
  output.push(...(maxWidth ? fitRows(head, rows, maxWidth) : rows));
  // A heading in a cell would widen its column. So each has an empty row, which it replaces after the layout.
  const headings = steps.flatMap((each) => ('heading' in each ? `  — ${each.heading}` : []));
  return trimEnds(output.toString()).replace(/^$/gm, () => headings.shift() ?? '');
}

/** The display name of a service at a level. */
export const nameOf = ({
  service,
  level,
}: {
  readonly service: string;
  readonly level: Level;
}): string => (level === 'protocol' ? `${service}'s protocol` : service);

/** The line that introduces a counterexample. Shows only the non-default parts of the configuration. */
export const headline = (
  failure: CampaignFailure,
  defaults?: unknown,
  programs?: ProgramSupport,
): string => {
  const early = failure.endedEarly ? ' (shrinking ended early; a shorter one may exist)' : '';
  if (programs)
    return `A behaviour of ${failure.service} ${programs.tell(failure.config)}${early}:`;
  const overrides = JSON.stringify(nonDefaultFields(failure.config, defaults));
  const label = defaults === undefined ? 'configuration' : 'default configuration except';
  const config =
    defaults !== undefined && overrides === '{}'
      ? 'default configuration'
      : `${label} ${overrides}`;
  const subject = isLoneConfig(failure.config) ? 'A lone host' : 'A behaviour';
  return `${subject} of ${nameOf(failure)} ${formatLength(failure)}${early}, with the ${config}:`;
};

/** Steps after the network heals follow from the earlier events, and do not count as events. */
const formatLength = ({ length, schedule }: CampaignFailure): string => {
  if (schedule?.thenFair === undefined) return `in ${plural(length, 'event')}`;
  return length === 0
    ? 'on a reliable network'
    : `in ${plural(length, 'event')}, and then on a reliable network`;
};

/** Returns the fields that differ from the defaults, recursively. */
function nonDefaultFields(config: unknown, defaults: unknown): unknown {
  const defaultFields = Object(defaults) as Readonly<Record<string, unknown>>;
  return Object.fromEntries(
    Object.entries(Object(config)).flatMap(([name, value]): [string, unknown][] => {
      if (equal(value, defaultFields[name])) return [];
      const isRecord = typeof value === 'object' && !Array.isArray(value);
      return [[name, isRecord ? nonDefaultFields(value, defaultFields[name]) : value]];
    }),
  );
}

/** Formats the speed of a finished campaign. */
function formatSpeed({ tally, seconds, jobs, stepsPerSecond }: CampaignResult): string {
  const rate = showCount(stepsPerSecond ?? tally.steps / seconds);
  const suffix = stepsPerSecond === undefined ? '' : ' after the warm-up';
  return `${rate} steps/s on ${plural(jobs, 'thread')}${suffix}`;
}

/**
 * The useful work per second, if the system counts it. It is scaled like the steps per second, so both include the
 * warm-up or neither does.
 */
function workRates({ tally, seconds, stepsPerSecond }: CampaignResult): CampaignTally['work'] {
  if (tally.work === undefined) return undefined;
  const duration = stepsPerSecond === undefined ? seconds : tally.steps / stepsPerSecond;
  return Object.fromEntries(
    Object.entries(tally.work).map(([name, count]) => [name, count / duration]),
  );
}

/** Lower rates are shown with a decimal place. */
const MIN_ROUNDED_RATE = 10;

function formatWork(result: CampaignResult): readonly string[] {
  const parts = Object.entries(workRates(result) ?? {}).map(([name, rate]) => {
    const shown = rate < MIN_ROUNDED_RATE ? rate.toFixed(1) : showCount(rate);
    return `${name} ${showCount(result.tally.work?.[name] ?? 0)} (${shown}/s)`;
  });
  return parts.length === 0 ? [] : [`Useful work: ${parts.join(', ')}.`];
}
