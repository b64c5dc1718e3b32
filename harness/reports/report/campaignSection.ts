/** # The campaign section of a report: checks, coverage and gaps */
import { plural, showCount } from '../../../impl/support/counts.ts';
import { formatBoundary } from '../../../refinement/framework/violation.ts';
import type { CampaignRequest, CampaignResult } from '../../campaign/campaign.ts';
import { formatLimits, formatNeverRun } from '../../campaign/coverage/gaps.ts';
import {
  formatExploredViolation,
  formatSpeed,
  WAIVABLE_HEADING,
  waivableRows,
} from '../../campaign/report.ts';
import { assess, verdictOf } from '../../campaign/verdict.ts';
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

function formatSummary(request: CampaignRequest, result: CampaignResult): string {
  const { tally, seconds } = result;
  const { behaviours, steps } = tally;
  const totals = `${plural(behaviours, 'behaviour')}, ${plural(steps, 'step')}`;
  return `${request.service}, ${request.level}: ${totals} in ${seconds.toFixed(1)} s (${formatSpeed(result)}), seed ${request.seed}`;
}

/** How many of the functions that never ran are listed. */
const MAX_FUNCTIONS = 200;

/** A longer list is folded, so that the tables stay in view. */
const MAX_OPEN_ITEMS = 5;

function warning(heading: string, items: readonly string[]): Markup | undefined {
  if (items.length === 0) return undefined;
  const list = html`<ul>${items.map((each) => html`<li>${each}</li>`)}</ul>`;
  return items.length > MAX_OPEN_ITEMS
    ? html`<details class="violation-box"><summary><strong>${heading}</strong> (${items.length})</summary>${list}</details>`
    : html`<div class="violation-box"><strong>${heading}</strong>${list}</div>`;
}

function waivableTable({ waivable }: CampaignResult['tally']): Markup | undefined {
  if (waivable === undefined) return undefined;
  const rows = waivableRows(waivable).map(
    ([name, count, share]) =>
      html`<tr${share === undefined ? html` class="waived"` : undefined}><td>${name.trim()}</td><td>${count}</td><td>${share}</td></tr>`,
  );
  return html`<section><h2>${WAIVABLE_HEADING}</h2><table class="counts">${rows}</table></section>`;
}

export function campaignSection(request: CampaignRequest, result: CampaignResult): Markup {
  const { tally, exploredViolation: violation } = result;
  const { verdict, requiredGoals, optionalGoals, ...assessment } = assess(request, result);
  const never = [...requiredGoals, ...optionalGoals];
  const gaps = [
    assessment.vacuity ?? [],
    (verdict === 'green' ? assessment.unchecked : assessment.gaps).map(({ text }) => text),
  ].flat();
  // A violation stops a campaign early, so its coverage means nothing.
  const exercised = verdict === 'refused' ? undefined : tally.exercised;
  const [heading = '', ...functions] = formatNeverRun(exercised, MAX_FUNCTIONS);
  const boundaries = Object.entries(tally.checked).map(
    ([name, count]) => [formatBoundary(name, { level: request.level }), count] as const,
  );
  const limits = verdict === 'refused' ? [] : [...(result.scope ?? []), ...formatLimits(exercised)];
  return html`<p class="quiet">${formatSummary(request, result)}</p>
${[...(request.assumptions ?? []), ...limits].map((line) => html`<p>${line}</p>`)}${violation && html`<div class="violation-box"><strong>${violation.verdict}</strong><pre>${formatExploredViolation(violation)}</pre></div>`}${warning('Left unchecked', gaps)}${warning('Never happened, so it was not checked', never)}${warning(heading, functions)}
<div class="levels">
${countTable('Checked at each boundary', Object.fromEntries(boundaries))}
${waivableTable(tally)}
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
