/** # The session table of a report, which works without JavaScript */
import type { BehaviourRecord, RecordedStatement } from '../../record/record.ts';
import { type SessionRow, sessionTableOf } from '../../record/sessionTable.ts';
import { html, type Markup } from './markup.ts';
import { stepAnchors } from './stepAnchors.ts';

const MAX_COLUMNS = 5;

/** Renders the summary, which expands to the full statement if the two differ. */
function renderStatement({ summary, text, parameters }: RecordedStatement): Markup {
  if (summary === text) return html`<code>${text}</code>`;
  const values = parameters.length > 0 ? `\nparameters: ${parameters.join(', ')}` : '';
  return html`<details><summary><code>${summary}</code></summary><pre>${text}${values}</pre></details>`;
}

function renderCell({ kind, text, label, statement }: SessionRow): Markup {
  const connection = label === undefined ? undefined : html`<span class="label">${label}</span>`;
  if (statement === undefined || kind === 'wait') return html`${connection}${text}`;
  return html`${connection}${kind === 'statement' ? renderStatement(statement) : html`<code>${text}</code>`}`;
}

/** Returns `undefined` if the behaviour has no relevant statement. */
export function sessionSection(record: BehaviourRecord): Markup | undefined {
  const table = sessionTableOf(record, MAX_COLUMNS);
  if (table === undefined) return undefined;
  const { headers, note } = table;
  const anchors = stepAnchors(record);
  const rows = table.rows.map((row) => {
    const { step = -1, column, kind, source } = row;
    const { label, number = label, clock } = record.steps[step] ?? {};
    const link = number === undefined ? undefined : html`<a href="#${anchors[step]}">${number}</a>`;
    const cells =
      column === undefined
        ? html`<td colspan="${headers.length}">${renderCell(row)}</td>`
        : headers.map(
            (_, index) => html`<td>${index === column ? renderCell(row) : undefined}</td>`,
          );
    return html`<tr class="${kind}"><td class="number">${link}</td><td class="number">${clock}</td>${cells}<td class="line"><code>${source}</code></td></tr>
`;
  });
  return html`<table><thead><tr><th class="number">step</th><th class="number">ms</th>${headers.map((head) => html`<th class="session">${head}</th>`)}<th class="line">sent by</th></tr></thead>
<tbody>${rows}</tbody></table>
<p class="quiet">${note}</p>
${record.violation && html`<pre>${record.violation.message}</pre>`}`;
}
