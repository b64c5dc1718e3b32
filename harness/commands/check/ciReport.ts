/**
 * # Results for continuous integration
 *
 * Produces a GitHub annotation, which appears beside the source line concerned, and a JUnit file, which nearly all CI
 * services can read.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { withSlashes } from '../../../impl/support/slashes.ts';
import { terminalText } from '../../../impl/support/terminalText.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import type { CampaignFailure } from '../../campaign/behaviour/failure.ts';
import type { CampaignRequest, CampaignResult } from '../../campaign/campaign.ts';
import { locateText } from '../../campaign/counterexamples/sourceLocation.ts';
import { conclusion } from '../../campaign/report.ts';
import { assess } from '../../campaign/verdict.ts';

/** One JUnit test case. */
interface Check {
  readonly name: string;
  readonly outcome: 'passed' | 'failed' | 'skipped';
  /** A short explanation, used unless the check passed. `details` is the full text. */
  readonly text: string;
  readonly details?: string | undefined;
}

/** A counterexample: its formatted steps, its violation, and the source location (`file:line`) of the clause. */
export interface CounterexampleReport {
  readonly text: string;
  readonly violation: Pick<CampaignFailure['refusal'], 'message'> | undefined;
  readonly place: string | undefined;
}

/** The campaign's conclusion, followed by the message of the violation, if any. */
const summaryOf = (
  request: CampaignRequest,
  result: CampaignResult,
  counterexample: CounterexampleReport | undefined,
): string =>
  [conclusion(request, result), counterexample?.violation?.message].filter(Boolean).join('\n');

/** Returns one check for "every step is allowed", one for each coverage goal, and one for each gap in coverage. */
function checksOf(
  request: CampaignRequest,
  result: CampaignResult,
  counterexample: CounterexampleReport | undefined,
): readonly Check[] {
  const { verdict, gaps, requiredGoals, optionalGoals } = assess(request, result);
  const { never, stoppedBy, tally } = result;
  // If missed goals or gaps fail the campaign, their own checks fail instead of the first.
  const isIncomplete = verdict === 'incomplete' && stoppedBy !== 'signal';
  const outcome = verdict === 'green' || stoppedBy === 'signal' ? 'skipped' : 'failed';
  const met = Object.keys(tally.sometimes).filter((name) => !never.includes(name));
  const missed = (name: string) => ({ name, text: `This coverage goal was missed: ${name}` });
  return [
    {
      name: 'every step is allowed at every boundary',
      outcome: verdict === 'green' || isIncomplete ? 'passed' : 'failed',
      text: summaryOf(request, result, counterexample),
      details: counterexample?.text,
    },
    ...met.map((name): Check => ({ name, outcome: 'passed', text: '' })),
    ...requiredGoals.map((name): Check => ({ ...missed(name), outcome })),
    ...optionalGoals.map((name): Check => ({ ...missed(name), outcome: 'skipped' })),
    ...gaps.map(({ text }): Check => ({ name: text, outcome, text })),
  ];
}

/**
 * Returns a line that GitHub turns into an annotation. It points to the violated clause, or else to the first missed
 * coverage goal that is defined in the repository.
 */
export function annotationOf(
  request: CampaignRequest,
  result: CampaignResult,
  counterexample?: CounterexampleReport,
): string {
  const { service, module } = request;
  const { verdict, unchecked, requiredGoals, optionalGoals } = assess(request, result);
  const hasGaps = unchecked.length + optionalGoals.length > 0;
  const kind = verdict !== 'green' ? 'error' : hasGaps ? 'warning' : 'notice';
  const locations = [
    counterexample?.place,
    ...[...requiredGoals, ...optionalGoals].map((name) => locateText(name, service)),
  ];
  const location = locations
    .map((each) => locationInRepository(each, module))
    .find((each) => each !== undefined);
  const text = summaryOf(request, result, counterexample);
  return formatAnnotation(kind, { ...location, title: `campaign ${service}` }, text);
}

/** GitHub decodes these, and no others. */
const PERCENT_ESCAPES: Readonly<Record<string, string>> = {
  '%': '%25',
  '\r': '%0D',
  '\n': '%0A',
  ':': '%3A',
  ',': '%2C',
};
const percentEncode = (text: string, characters: RegExp): string =>
  text.replace(characters, (character) => PERCENT_ESCAPES[character] ?? character);

export function formatAnnotation(
  kind: 'error' | 'warning' | 'notice',
  properties: Readonly<Record<string, string>>,
  text: string,
): string {
  const pairs = Object.entries(properties).map(
    ([name, value]) => `${name}=${percentEncode(value, /[%\r\n:,]/g)}`,
  );
  return `::${kind} ${pairs.join(',')}::${percentEncode(terminalText(text), /[%\r\n]/g)}`;
}

/**
 * Converts a location relative to the project into one relative to the repository root, where CI jobs normally run. The
 * project may be in a subfolder. Returns `undefined` if the file is outside the repository.
 */
export function locationInRepository(
  location: string | undefined,
  module = '.',
): { readonly file: string; readonly line: string } | undefined {
  const [, path = '', line = ''] = /^(.*):(\d+)$/.exec(location ?? '') ?? [];
  if (path === '') return undefined;
  const root = process.env['GITHUB_WORKSPACE'] ?? '.';
  // The project's folder is not known, so try `module` and each folder above it.
  for (let folder = resolve(module); ; folder = dirname(folder)) {
    const file = withSlashes(relative(root, join(folder, path)));
    if (!file.startsWith('..') && existsSync(join(folder, path))) return { file, line };
    if (folder === dirname(folder)) return undefined;
  }
}

/** Throws a UsageError if the file cannot be written. */
export function writeJunitFile(
  path: string,
  request: CampaignRequest,
  result: CampaignResult,
  counterexample?: CounterexampleReport,
): void {
  writeJunitChecks(path, request, checksOf(request, result, counterexample), result.seconds);
}

type Suite = Pick<CampaignRequest, 'service' | 'level'>;

export function writeJunitChecks(
  path: string,
  request: Suite,
  checks: readonly Check[],
  seconds: number,
): void {
  try {
    writeFileSync(path, formatJunit(request, checks, seconds));
  } catch (error) {
    throw new UsageError(`could not write the JUnit file ${path}: ${(error as Error).message}`);
  }
}

function formatJunit(request: Suite, checks: readonly Check[], seconds: number): string {
  const count = (wanted: Check['outcome']): number =>
    checks.filter(({ outcome }) => outcome === wanted).length;
  const suite = formatAttributes({
    name: `ironfleet campaign ${request.service}`,
    tests: checks.length,
    failures: count('failed'),
    errors: 0,
    skipped: count('skipped'),
    time: seconds.toFixed(3),
  });
  const testCases = checks.map((check, index) =>
    formatTestCase(check, request, index === 0 ? seconds : 0),
  );
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    '<testsuites>',
    `  <testsuite ${suite}>`,
    ...testCases,
    '  </testsuite>',
    '</testsuites>',
    '',
  ].join('\n');
}

const ELEMENT = { failed: 'failure', skipped: 'skipped' } as const;

function formatTestCase(
  { name, outcome, text, details = text }: Check,
  { service, level }: Suite,
  seconds: number,
): string {
  const head = formatAttributes({
    classname: `${service}.${level}`,
    name,
    time: seconds.toFixed(3),
  });
  if (outcome === 'passed') return `    <testcase ${head}/>`;
  const [message = ''] = text.split('\n', 1);
  const element = ELEMENT[outcome];
  const content = `<${element} ${formatAttributes({ message })}>${escapeXml(details)}</${element}>`;
  return `    <testcase ${head}>${content}</testcase>`;
}

const formatAttributes = (values: Readonly<Record<string, string | number>>): string =>
  Object.entries(values)
    .map(([name, value]) => `${name}="${escapeXml(String(value)).replaceAll('\n', '&#10;')}"`)
    .join(' ');

const ENTITIES: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
};

/** XML has no way to write control characters, so they are shown as on a terminal. */
const escapeXml = (text: string): string =>
  terminalText(text).replace(/[&<>"]/g, (character) => ENTITIES[character] ?? character);
