/**
 * # The page of a report
 *
 * Without JavaScript the page shows text and tables. Its inline script draws the rest from embedded data. A content
 * security policy forbids all other scripts and resources, and any conversion of text to markup.
 */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { plural } from '../../../impl/support/counts.ts';
import { terminalText } from '../../../impl/support/terminalText.ts';
import { verdictOf } from '../../campaign/verdict.ts';
import { initialStates } from '../../record/describedStates.ts';
import type { HistoryRecord } from '../../record/history.ts';
import type { BehaviourRecord } from '../../record/record.ts';
import { behaviourData } from './behaviourData.ts';
import { type CampaignContent, campaignSection, campaignVerdict } from './campaignSection.ts';
import { html, type Markup, verbatim } from './markup.ts';
import type { PageBehaviour, PageData } from './pageData.ts';
import { sessionSection } from './sessionSection.ts';
import { stepTable } from './stepTable.ts';

/** The sections of a report, in any combination. */
export interface ReportContent {
  readonly behaviour?: BehaviourRecord | undefined;
  readonly history?: HistoryRecord | undefined;
  readonly campaign?: CampaignContent | undefined;
}

export function renderPage(report: ReportContent): string {
  const { behaviour, history, campaign } = report;
  const data: PageData = { behaviour: behaviour && behaviourData(behaviour), history };
  const script = pageScript();
  const style = pageStyle();
  const { title, content } = heading(report, data.behaviour);
  const sessions = behaviour && sessionSection(behaviour);
  return html`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${contentSecurityPolicy(script, style)}">
<meta name="viewport" content="width=device-width">
<title>${title}</title>
<style>${verbatim(style)}</style>
</head>
<body>
<header>${content}${mistakeNote(report)}${behaviour && initialStatesOf(behaviour)}<nav id="sections" aria-label="Parts of the report"></nav></header>
<main>
${sessions && html`<section id="sessions" aria-label="Statements" tabindex="0">${sessions}</section>`}${
  behaviour
  && html`<section id="behaviour" aria-label="Behaviour">
<div class="app" id="diagram"></div>
<div class="plain">${stepTable(behaviour)}</div>
</section>`
}
${
  history
  && html`<section id="history" aria-label="Calls of clients">
<div class="app">
<div id="callTools"></div>
<div class="call names"><span>client</span><span>call</span><span>order, and state after it</span><span>time, with a line where the call takes effect</span></div>
<div class="scroller" tabindex="0" role="region" aria-label="Calls"><div id="calls" role="list"></div></div>
</div>
<pre tabindex="0" role="region" aria-label="Result">${history.message}</pre>
</section>`
}
${
  campaign
  && html`<section id="campaign" aria-label="Campaign" tabindex="0">${campaignSection(campaign)}</section>`
}
</main>
<script type="application/json" id="data">${embedJson(data)}</script>
<script type="module">${verbatim(script)}</script>
</body>
</html>
`.text;
}

/** Names a planted mistake, so that a reader does not take its violation for a bug of the real protocol. */
function mistakeNote({ behaviour, campaign }: ReportContent): Markup | undefined {
  const name = behaviour?.mistake ?? campaign?.request.mistake;
  if (name === undefined) return undefined;
  const isUndetected = campaign && verdictOf(campaign.request, campaign.result) !== 'refused';
  const suffix = isUndetected ? ' It was not detected in these behaviours.' : '';
  return html`<p class="planted">The protocol has a planted mistake: <strong>${name}</strong>.${suffix}</p>`;
}

/** Longer states would push the steps off the screen. */
const MAX_OPEN_STATE_CHARS = 150;

/** The initial states of a described system, unless they are always the same and the specification's state is shown. */
function initialStatesOf(record: BehaviourRecord): Markup | undefined {
  const lines = initialStates(record);
  const isNeeded = record.initial.text === '' || Object(record.config).initial !== undefined;
  if (!isNeeded || lines.length === 0) return undefined;
  const states = lines.map((line) => html`<p class="quiet">${line}</p>`);
  return lines.join().length <= MAX_OPEN_STATE_CHARS
    ? html`<div>${states}</div>`
    : html`<details><summary>Initial states</summary>${states}</details>`;
}

/** Allows only this script and this style sheet. */
export function contentSecurityPolicy(script: string, style: string): string {
  const hashOf = (text: string): string =>
    `'sha256-${createHash('sha256').update(text).digest('base64')}'`;
  return [
    "default-src 'none'",
    `script-src ${hashOf(script)}`,
    `style-src ${hashOf(style)}`,
    "base-uri 'none'",
    "form-action 'none'",
    "require-trusted-types-for 'script'",
    "trusted-types 'none'",
  ].join('; ');
}

/** Serialises data for a script element, escaped so that no string can close the element or hide the text after it. */
export function embedJson(data: unknown): Markup {
  const escapeControls = (_: string, value: unknown): unknown =>
    typeof value === 'string' ? terminalText(value) : value;
  return verbatim(JSON.stringify(data, escapeControls).replace(/</g, '\\u003c'));
}

interface Heading {
  readonly title: string;
  readonly content: Markup;
}

/** Returns the subject of the report and its verdict. */
export function heading(
  { history, campaign }: ReportContent,
  behaviour: PageBehaviour | undefined,
): Heading {
  if (behaviour !== undefined) return headingOfBehaviour(behaviour);
  if (history !== undefined) return headingOfHistory(history);
  if (campaign === undefined)
    return { title: 'Nothing', content: html`<h1>Nothing was recorded</h1>` };
  const { request, result } = campaign;
  return createHeading(
    request.service,
    `${request.service}: a campaign`,
    campaignVerdict(request, result),
  );
}

/** `clause` is the violated clause, if any. */
const createHeading = (
  name: string,
  subtitle: string,
  verdict: string,
  clause?: string,
): Heading => ({
  title: `${name}: ${verdict} ${clause ?? ''}`.trim(),
  content: html`<p class="quiet">${subtitle}</p>
<h1>${verdict}${clause === undefined ? undefined : html` <em>${clause}</em>`}</h1>`,
});

const SOURCES = {
  simulation: 'simulated behaviour',
  trace: 'recorded behaviour of servers',
  explorer: 'counterexample of the explorer',
  prover: 'counterexample of the prover',
} as const;

function headingOfBehaviour(behaviour: PageBehaviour): Heading {
  const { system, level, source, steps, omitted, violation, participants } = behaviour;
  const subtitle = `${system}, ${level}: ${SOURCES[source]} in ${plural(steps.length + omitted, 'step')}`;
  if (violation === undefined) return createHeading(system, subtitle, 'Every step is allowed');
  const { step, boundaryLabel, clauses } = violation;
  const { number = step, participant = -1, action = '' } = steps[step ?? -1] ?? {};
  const subject =
    step === undefined
      ? 'The behaviour'
      : `Step ${number} (${participants[participant]?.name ?? ''}: ${action})`;
  const caveat =
    source === 'prover' && step !== undefined ? ', from a state that may be unreachable' : '';
  const boundaryText = boundaryLabel === undefined ? caveat : `; violation at ${boundaryLabel}`;
  return createHeading(
    system,
    `${subtitle}${boundaryText}`,
    `${subject} violates:`,
    clauses.at(-1),
  );
}

function headingOfHistory(history: HistoryRecord): Heading {
  const { service, calls, omitted, partitions, isVacuous } = history;
  const subtitle = `${service}: ${plural(calls.length + omitted, 'call')} of clients`;
  if (isVacuous) return createHeading(service, subtitle, 'Nothing was checked');
  const verdicts = new Set(partitions.map(({ verdict }) => verdict));
  const summary = verdicts.has('refused')
    ? 'No order of these calls explains what clients saw'
    : verdicts.has('undecided')
      ? 'It is not decided whether one order explains what clients saw'
      : 'One order of the calls explains what clients saw';
  return createHeading(service, subtitle, summary);
}

// The script and the style sheet. A report is a single file, so the script's modules are concatenated in dependency
// order. Their top-level names must therefore be unique, and imports must not be aliased.

const HERE = dirname(fileURLToPath(import.meta.url));
/** The project root, whether this module runs from source or from the build. */
export const ROOT = join(HERE, HERE.includes(join('dist', 'harness')) ? '../../../..' : '../../..');
const FOLDER = join('harness', 'reports', 'report', 'browser');

const IMPORT = /^import .*? from '(\..+?)';\n/gm;

export function pageScript(): string {
  const seen = new Set<string>();
  const withImports = (file: string): string => {
    if (seen.has(file)) return '';
    seen.add(file);
    const source = readFileSync(file, 'utf8');
    const imported = Array.from(source.matchAll(IMPORT), ([, path = '']) =>
      withImports(join(dirname(file), path)),
    );
    return imported.join('') + source.replace(IMPORT, '').replace(/^export (?:\{\};\n)?/gm, '');
  };
  return withImports(join(ROOT, 'dist', FOLDER, 'main.js'));
}

/** The order matters: later style sheets override earlier ones. */
const STYLES = [
  'page',
  'steps',
  'marks',
  'details',
  'sessions',
  'history',
  'campaign',
  'phone',
  'paper',
];

export const pageStyle = (): string =>
  STYLES.map((name) => readFileSync(join(ROOT, FOLDER, 'style', `${name}.css`), 'utf8')).join('\n');
