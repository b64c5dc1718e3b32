/** # A behaviour as a static table, for browsers without JavaScript */
import { plural } from '../../../impl/support/counts.ts';
import { withConnectionLanes } from '../../record/connections.ts';
import { withDisplayNames } from '../../record/displayNames.ts';
import type { BehaviourRecord } from '../../record/record.ts';
import { effectsHeading, formatStepDetails, transcriptOf } from '../../record/transcript.ts';
import { html, type Markup } from './markup.ts';

/** A longer behaviour is truncated to its last steps. */
const MAX_ROWS = 200;

export function stepTable(original: BehaviourRecord): Markup {
  const record = withDisplayNames(original);
  const allSteps = transcriptOf(withConnectionLanes(record));
  const lastSteps = allSteps.slice(-MAX_ROWS);
  const omitted = allSteps.length - lastSteps.length + record.omitted;
  const hasClock = lastSteps.some(({ clock }) => clock !== undefined);
  const rows = lastSteps.map((row) => {
    const { label, step = label, host, action, source, clock, spec } = row;
    const after = spec ?? '✗ not allowed';
    return html`<tr><td>${step}</td><td>${host} ${action}${source && ` at ${source}`}</td>${hasClock ? html`<td>${clock}</td>` : undefined}<td>${formatStepDetails(row)}</td><td>${after}</td></tr>
`;
  });
  return html`<pre>${record.violation?.message ?? 'Every step is allowed.'}</pre>
${omitted > 0 ? html`<p>Left out: ${plural(omitted, 'earlier step')}.</p>` : undefined}
<table><thead><tr><th>step</th><th>action</th>${hasClock ? html`<th>clock</th>` : undefined}<th>${effectsHeading(lastSteps)}</th><th>specification</th></tr></thead>
<tbody>${rows}</tbody></table>`;
}
