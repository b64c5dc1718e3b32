/** # The campaign section of a report: checks, coverage and gaps */
import { plural, showCount } from '../../../impl/support/counts.ts';
import type { CampaignRequest, CampaignResult } from '../../campaign/campaign.ts';
import { formatNeverRun } from '../../campaign/coverage/gaps.ts';
import {
  boundaryRows,
  conclusion,
  failedRequests,
  formatExploredViolation,
  introduction,
  type Row,
  WAIVABLE_HEADING,
  waivableRows,
} from '../../campaign/report.ts';
import { verdictOf } from '../../campaign/verdict.ts';
import { disabledByClauseKey } from '../../simulator/hosts/actionScheduler.ts';
import { html, type Markup } from './markup.ts';

type Counts = Readonly<Record<string, number>>;

const VERDICTS = {
  green: 'Every step was allowed',
  refused: 'A violation was found',
  vacuous: 'Too little was checked',
  incomplete: 'No violation was found, but the campaign is incomplete',
} as const;

export const campaignVerdict = (request: CampaignRequest, result: CampaignResult): string =>
  VERDICTS[verdictOf(request, result)];

export interface CampaignContent {
  readonly request: CampaignRequest;
  readonly result: CampaignResult;
  /** What the terminal has shown as notes. */
  readonly notes?: readonly string[];
}

/** How many of the functions that never ran are listed. */
const MAX_FUNCTIONS = 200;

/** Rows without a unit are details of the row above. */
function rowTable(title: string, rows: readonly Row[]): Markup {
  const cells = rows.map(
    ([name, count, unit]) =>
      html`<tr${unit === undefined ? html` class="waived"` : undefined}><td>${name.trim()}</td><td>${count}</td><td>${unit}</td></tr>`,
  );
  return html`<section><h2>${title}</h2><table class="counts">${cells}</table></section>`;
}

/** The texts are those of the terminal. */
export function campaignSection({ request, result, notes = [] }: CampaignContent): Markup {
  const { tally, exploredViolation: violation } = result;
  const verdict = verdictOf(request, result);
  // A violation stops a campaign early, so its coverage means nothing.
  const [heading, ...functions] = formatNeverRun(
    verdict === 'refused' ? undefined : tally.exercised,
    MAX_FUNCTIONS,
  );
  const details = [
    violation ? formatExploredViolation(violation) : [],
    failedRequests(result),
  ].flat();
  return html`<pre class="conclusion ${verdict}">${conclusion(request, result)}</pre>
${notes.map((note) => html`<p><strong>Note:</strong> ${note}</p>`)}
${introduction(request, result).map((line) => html`<p class="quiet">${line}</p>`)}
${details.map((text) => html`<div class="violation-box"><pre>${text}</pre></div>`)}
${heading && html`<details class="violation-box"><summary><strong>${heading}</strong> (${functions.length})</summary><ul>${functions.map((each) => html`<li>${each}</li>`)}</ul></details>`}
${rowTable('Checked at each boundary', boundaryRows(request, tally))}
<div class="levels">
${tally.waivable && rowTable(WAIVABLE_HEADING, waivableRows(tally.waivable))}
${countTable('Coverage goals, and in how many behaviours each was met', tally.sometimes)}
${countTable('Faults', tally.faults)}
${actionTable(tally)}
</div>`;
}

/** Renders counts as a bar chart, scaled to the largest. */
function countTable(
  title: string,
  counts: Counts,
  detailsOf: (name: string) => Markup | undefined = () => undefined,
): Markup | undefined {
  const rows = Object.entries(counts).filter(([, count]) => !Number.isNaN(count));
  if (rows.length === 0) return undefined;
  const maxCount = Math.max(1, ...rows.map(([, count]) => count));
  return html`<section><h2>${title}</h2><table class="counts">${rows.map(
    ([
      name,
      count,
    ]) => html`<tr${count === 0 ? html` class="never"` : undefined}><td>${name}${detailsOf(name)}</td><td>${count === 0 ? '✗ never' : showCount(count)}</td>
<td><svg aria-hidden="true" height="8"><rect height="8" width="${(100 * count) / maxCount}%"/></svg></td></tr>`,
  )}</table></section>`;
}

/** Shows how often each action was taken, and how often each clause of its guard disabled it. */
function actionTable({
  actions: taken,
  disabled,
  clauses,
}: CampaignResult['tally']): Markup | undefined {
  return countTable('Actions taken', taken, (action) => {
    const prefix = disabledByClauseKey(action, '');
    const guard = Object.entries(clauses).filter(([name]) => name.startsWith(prefix));
    const count = disabled[action];
    if (count === undefined) return undefined;
    const missed = guard.filter(([, times]) => times === 0).length;
    return html`<details><summary>disabled ${plural(count, 'time')}${missed > 0 ? html`, <strong>${plural(missed, 'clause')} never false</strong>` : undefined}</summary>
<ul>${guard.map(([name, times]) => html`<li>${name.slice(prefix.length)}: false ${plural(times, 'time')}</li>`)}</ul></details>`;
  });
}
