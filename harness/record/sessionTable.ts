/**
 * # Statements side by side, as in a textbook on databases
 *
 * Each session has a column, and time runs downwards. Both the terminal and the HTML page draw this table.
 */
import { plural, showCount } from '../../impl/support/counts.ts';
import type { Violation } from '../../spec/framework/verdict.ts';
import { dependencySlice } from './causalSlice.ts';
import { formatWait } from './connections.ts';
import type { BehaviourRecord, RecordedResult, RecordedStatement } from './record.ts';
import { messagesOf, relevantStatements, type StatementSelection } from './relevantStatements.ts';
import { SessionColumns } from './sessionColumns.ts';
import { nameOf } from './transcript.ts';

export interface SessionRow {
  /** An index into the record's steps. Absent if the row above has the same step, and for a liveness violation. */
  readonly step: number | undefined;
  /** Absent if the row spans all columns. */
  readonly column: number | undefined;
  readonly kind: 'statement' | 'wait' | 'result' | 'error' | 'event' | 'violation';
  readonly text: string;
  /** The program or the connection, if the column header does not name it. */
  readonly label?: string | undefined;
  readonly statement?: RecordedStatement;
  readonly source?: string | undefined;
}

export interface SessionTable {
  readonly headers: readonly string[];
  readonly rows: readonly SessionRow[];
  /** A sentence that counts what is shown and what is left out. */
  readonly note: string;
}

/** An unreceived result that is older than this at the end counts as lost rather than in flight. */
const IN_FLIGHT_MS = 100;

function formatResult(record: BehaviourRecord, result: RecordedResult, end: number): string {
  const { steps, packets } = record;
  const { sent = [], clock = 0 } = steps[result.step] ?? {};
  const isReceived = sent.some((packet) => (packets[packet]?.receivedBy[0] ?? end + 1) <= end);
  const isLost = !isReceived && (steps[end]?.clock ?? 0) - clock > IN_FLIGHT_MS;
  return `→ ${result.text}${isLost ? ' (not received)' : ''}`;
}

function statementRows(
  record: BehaviourRecord,
  { statements, end }: StatementSelection,
  columns: SessionColumns,
): readonly SessionRow[] {
  return statements.flatMap((statement): readonly SessionRow[] => {
    const { step, summary: text, source, waits, result } = statement;
    const common = {
      statement,
      column: columns.columnOf(statement),
      label: columns.labelOf(statement),
    };
    const rows: SessionRow[] = [{ ...common, kind: 'statement', step, text, source }];
    for (const wait of waits) {
      const holders = wait.holders.map((holder) => columns.holderOf(holder, wait.step));
      rows.push({ ...common, kind: 'wait', step: wait.step, text: formatWait(holders) });
    }
    if (result !== undefined) {
      const kind = result.outcome === 'error' ? 'error' : 'result';
      rows.push({ ...common, kind, step: result.step, text: formatResult(record, result, end) });
    }
    return rows.filter((row) => (row.step ?? 0) <= end);
  });
}

function eventRow(
  record: BehaviourRecord,
  index: number,
  columns: SessionColumns,
): readonly SessionRow[] {
  const step = record.steps[index];
  if (step === undefined) return [];
  const { participant, action = '', output = [], spec } = step;
  const name = nameOf(record, participant);
  const isChanged = spec && spec.text !== (record.steps[index - 1]?.spec ?? record.initial).text;
  const isServer = record.connections?.some(({ server }) => server === participant);
  const parts = [
    ...(action === 'restart' ? ['starts again'] : []),
    ...output,
    ...messagesOf(record, index),
    // A server's output already includes the change of the view.
    ...(isChanged && !isServer ? [`specification: ${spec.text}`] : []),
  ];
  if (parts.length === 0) return [];
  const column = columns.names.indexOf(name);
  const row = { step: index, kind: 'event', text: parts.join(', ') } as const;
  return [column < 0 ? { ...row, column: undefined, label: name } : { ...row, column }];
}

const clauseOf = ({ failed, because: [inner] = [] }: Violation, isLiveness: boolean): string =>
  inner === undefined || isLiveness ? failed : clauseOf(inner, false);

function violationRow({ violation }: BehaviourRecord): readonly SessionRow[] {
  if (violation === undefined) return [];
  const isLiveness = violation.boundary === 'liveness';
  const text = `✗ ${isLiveness ? 'still missing' : 'violated'}: ${clauseOf(violation.reason, isLiveness)}`;
  return [{ step: violation.step, column: undefined, kind: 'violation', text }];
}

/** `→ BEGIN` right below `BEGIN` adds nothing. */
function isEcho({ kind, text, statement }: SessionRow, previous: SessionRow | undefined): boolean {
  if (kind !== 'result' || previous?.kind !== 'statement' || previous.statement !== statement)
    return false;
  const isControl = /^(?:begin|start|commit|rollback|savepoint|release|multi|watch)\b/i.test(
    previous.text,
  );
  const echoes = previous.text.toUpperCase().startsWith(text.slice('→ '.length));
  return text === '→ QUEUED' || (isControl && (echoes || text === '→ OK'));
}

function noteOf({
  statements,
  omitted: { setup, polling, other },
  isByConflict,
}: StatementSelection): string {
  const parts = [
    [setup, 'of session setup'],
    [polling, 'that repeat, such as polls'],
    [other, isByConflict ? 'that are further from the conflict' : 'earlier ones'],
  ] as const;
  const reasons = parts.flatMap(([count, reason]) =>
    count > 0 ? `${showCount(count)} ${reason}` : [],
  );
  const all = plural(statements.length + setup + polling + other, 'statement');
  const rest = reasons.length > 0 ? ` Left out: ${reasons.join(', ')}.` : '';
  return `The table has ${statements.length} of ${all}.${rest}`;
}

/** Returns `undefined` if no statement is relevant. */
export function sessionTableOf(
  record: BehaviourRecord,
  maxColumns: number,
): SessionTable | undefined {
  const relevant =
    record.statements && relevantStatements(record, dependencySlice(record).distances);
  if (relevant === undefined) return undefined;
  const columns = new SessionColumns(record, relevant.statements, maxColumns);
  const rows = [
    ...statementRows(record, relevant, columns),
    ...relevant.steps.flatMap((step) => eventRow(record, step, columns)),
    ...violationRow(record),
  ]
    .sort(({ step: a = relevant.end }, { step: b = relevant.end }) => a - b)
    .filter((row, index, all) => !isEcho(row, all[index - 1]))
    .map((row, index, all) => {
      const above = all[index - 1];
      const isSameStep = row.step === above?.step && row.kind !== 'violation';
      const label = row.statement && row.statement === above?.statement ? undefined : row.label;
      return { ...row, label, step: isSameStep ? undefined : row.step };
    });
  return { headers: columns.headers, rows, note: noteOf(relevant) };
}
