/**
 * # Results for continuous integration
 *
 * An annotation, which GitHub shows beside the line that it is about, and a JUnit file, which most
 * services read.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { terminalText } from '../../../impl/commandLine/terminalText.ts';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import type { CampaignRequest, CampaignResult } from '../../search/campaign/campaign.ts';
import type { CampaignFailure } from '../../search/campaign/failure.ts';
import { gapsIn } from '../../search/campaign/gaps.ts';
import { conclusion, uncheckedIn, verdictOf } from '../../search/campaign/report.ts';
import { locateText } from '../../search/campaign/sourceLocation.ts';

/** What a campaign found, as continuous integration counts it. */
interface Check {
  readonly name: string;
  readonly outcome: 'passed' | 'failed' | 'skipped';
  /** What there is to say of it in a few lines, unless it passed, and what else is worth keeping. */
  readonly text: string;
  readonly details?: string | undefined;
}

/** A refused behaviour: told step by step, why it is refused, and where that is written. */
export interface Refused {
  readonly text: string;
  readonly refusal: Pick<CampaignFailure['refusal'], 'message'> | undefined;
  readonly place: string | undefined;
}

/** What came of the campaign, and why if something was refused. */
const textOf = (
  request: CampaignRequest,
  result: CampaignResult,
  refused: Refused | undefined,
): string => [conclusion(request, result), refused?.refusal?.message].filter(Boolean).join('\n');

/** That every step is allowed is one check; each coverage goal is another. */
function checksOf(
  request: CampaignRequest,
  result: CampaignResult,
  refused: Refused | undefined,
): readonly Check[] {
  const verdict = verdictOf(request, result);
  const { never, stoppedBy, tally } = result;
  const isMissed = verdict === 'incomplete' && never.length > 0 && stoppedBy !== 'signal';
  const missed = new Set(never);
  const met = Object.keys(tally.sometimes).filter((name) => !missed.has(name));
  return [
    {
      name: 'every step is allowed at every boundary',
      outcome: verdict === 'green' || isMissed ? 'passed' : 'failed',
      text: textOf(request, result, refused),
      details: refused?.text,
    },
    ...met.map((name): Check => ({ name, outcome: 'passed', text: '' })),
    ...never.map(
      (name): Check => ({
        name,
        outcome: isMissed ? 'failed' : 'skipped',
        text: `This coverage goal was missed: ${name}`,
      }),
    ),
    ...(verdict === 'refused' ? [] : gapsIn(tally.exercised)).map(
      ({ text, isFatal }): Check => ({ name: text, outcome: isFatal ? 'failed' : 'skipped', text }),
    ),
  ];
}

/**
 * A line that GitHub turns into an annotation, beside the clause that was refused, or else the first
 * coverage goal that was missed and is found in the repository.
 */
export function annotationOf(
  request: CampaignRequest,
  result: CampaignResult,
  refused?: Refused,
): string {
  const { service, module } = request;
  const isGreen = verdictOf(request, result) === 'green';
  const hasGaps = result.never.length > 0 || uncheckedIn(result).length > 0;
  const kind = !isGreen ? 'error' : hasGaps ? 'warning' : 'notice';
  const places = [refused?.place, ...result.never.map((name) => locateText(name, service))];
  const place = places
    .map((each) => placeFromHere(each, module))
    .find((each) => each !== undefined);
  const text = textOf(request, result, refused);
  return annotation(kind, { ...place, title: `campaign ${service}` }, text);
}

/** GitHub decodes these, and no others. */
const CODES: Readonly<Record<string, string>> = {
  '%': '%25',
  '\r': '%0D',
  '\n': '%0A',
  ':': '%3A',
  ',': '%2C',
};
const encoded = (text: string, characters: RegExp): string =>
  text.replace(characters, (character) => CODES[character] ?? character);

function annotation(
  kind: 'error' | 'warning' | 'notice',
  properties: Readonly<Record<string, string>>,
  text: string,
): string {
  const shown = Object.entries(properties).map(
    ([name, value]) => `${name}=${encoded(value, /[%\r\n:,]/g)}`,
  );
  return `::${kind} ${shown.join(',')}::${encoded(terminalText(text), /[%\r\n]/g)}`;
}

/**
 * A place in a project as one in the repository, from whose root jobs usually run. The project may be
 * in a folder of the repository, or not in it at all: then there is no place to show.
 */
function placeFromHere(
  place: string | undefined,
  module = '.',
): { readonly file: string; readonly line: string } | undefined {
  const [, path = '', line = ''] = /^(.*):(\d+)$/.exec(place ?? '') ?? [];
  if (path === '') return undefined;
  const root = process.env['GITHUB_WORKSPACE'] ?? '.';
  for (let folder = dirname(resolve(module, 'x')); ; folder = dirname(folder)) {
    const file = relative(root, join(folder, path));
    if (!file.startsWith('..') && existsSync(join(folder, path))) return { file, line };
    if (folder === dirname(folder)) return undefined;
  }
}

/** Throws a UsageError if the file cannot be written. */
export function writeJunitFile(
  path: string,
  request: CampaignRequest,
  result: CampaignResult,
  refused?: Refused,
): void {
  try {
    writeFileSync(path, junit(request, result, refused));
  } catch (error) {
    throw new UsageError(`could not write the JUnit file ${path}: ${(error as Error).message}`);
  }
}

function junit(
  request: CampaignRequest,
  result: CampaignResult,
  refused: Refused | undefined,
): string {
  const checks = checksOf(request, result, refused);
  const count = (wanted: Check['outcome']): number =>
    checks.filter(({ outcome }) => outcome === wanted).length;
  const suite = attributes({
    name: `ironfleet campaign ${request.service}`,
    tests: checks.length,
    failures: count('failed'),
    errors: 0,
    skipped: count('skipped'),
    time: result.seconds.toFixed(3),
  });
  const [first, ...others] = checks.map((check, index) =>
    testCase(check, request, index === 0 ? result.seconds : 0),
  );
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    '<testsuites>',
    `  <testsuite ${suite}>`,
    first,
    ...others,
    '  </testsuite>',
    '</testsuites>',
    '',
  ].join('\n');
}

const ELEMENT = { failed: 'failure', skipped: 'skipped' } as const;

function testCase(
  { name, outcome, text, details = text }: Check,
  { service, level }: CampaignRequest,
  seconds: number,
): string {
  const head = attributes({ classname: `${service}.${level}`, name, time: seconds.toFixed(3) });
  if (outcome === 'passed') return `    <testcase ${head}/>`;
  const [message = ''] = text.split('\n', 1);
  const element = ELEMENT[outcome];
  const content = `<${element} ${attributes({ message })}>${escaped(details)}</${element}>`;
  return `    <testcase ${head}>${content}</testcase>`;
}

const attributes = (values: Readonly<Record<string, string | number>>): string =>
  Object.entries(values)
    .map(([name, value]) => `${name}="${escaped(String(value)).replaceAll('\n', '&#10;')}"`)
    .join(' ');

const ENTITIES: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
};

/** XML has no way to write control characters, so they are shown as on a terminal. */
const escaped = (text: string): string =>
  terminalText(text).replace(/[&<>"]/g, (character) => ENTITIES[character] ?? character);
