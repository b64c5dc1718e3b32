/**
 * # Statements side by side, as in a textbook on databases
 *
 * A column for each session, and time downwards. The statements of a client's requests are one session, whichever
 * connections of a pool carry them. The terminal and the page both draw this table.
 */
import { plural, showCount } from '../../../impl/commandLine/counts.ts';
import type { Refusal } from '../../../spec/framework/verdict.ts';
import { connectionName, formatWait } from './connections.ts';
import type { BehaviourRecord, RecordedResult, RecordedStatement } from './record.ts';
import { messagesOf, type Relevant, relevantStatements } from './relevantStatements.ts';
import { nameOf } from './story.ts';
import { byDependencies } from './whatLedTo.ts';

export interface SessionRow {
  /** An index of the record's steps. Absent if the row above has the same, and for a violation of liveness. */
  readonly step: number | undefined;
  /** Absent if the row spans all columns. */
  readonly column: number | undefined;
  readonly kind: 'statement' | 'wait' | 'result' | 'error' | 'event' | 'violation';
  readonly text: string;
  /** The connection, where the head of the column does not name it. */
  readonly label?: string | undefined;
  readonly statement?: RecordedStatement;
  readonly source?: string | undefined;
}

export interface SessionTable {
  readonly heads: readonly string[];
  readonly rows: readonly SessionRow[];
  /** A sentence that counts what is shown and what is left out. */
  readonly note: string;
}

/** A result that is older than this at the end, in milliseconds, is not merely in flight. */
const IN_FLIGHT_MS = 100;

const distinct = <Item>(items: readonly Item[]): readonly Item[] => [...new Set(items)];

/** The names of the columns, and the column of each statement. */
class Columns {
  readonly names: readonly string[];
  readonly #record: BehaviourRecord;
  readonly #statements: readonly RecordedStatement[];
  readonly #nameOf: (statement: RecordedStatement) => string;

  /** If the sessions are too many, those of one program share a column, or else all do. */
  constructor(record: BehaviourRecord, statements: readonly RecordedStatement[], max: number) {
    const bySession = ({ client, connection }: RecordedStatement): string =>
      client === undefined ? connectionName(record, connection) : nameOf(record, client);
    const byProgram = ({ client, connection }: RecordedStatement): string =>
      nameOf(record, client ?? record.connections?.[connection]?.peer ?? '');
    [this.#record, this.#statements] = [record, statements];
    this.#nameOf =
      [bySession, byProgram].find((name) => distinct(statements.map(name)).length <= max)
      ?? (() => 'statements');
    this.names = distinct(statements.map(this.#nameOf));
  }

  of(statement: RecordedStatement): number {
    return this.names.indexOf(this.#nameOf(statement));
  }

  #connectionsIn(column: number): readonly number[] {
    const own = this.#statements.filter((statement) => this.of(statement) === column);
    return distinct(own.map(({ connection }) => connection));
  }

  get heads(): readonly string[] {
    return this.names.map((name, column) => {
      const [only = -1, ...others] = this.#connectionsIn(column);
      const connection = connectionName(this.#record, only);
      return others.length > 0 || connection === name ? name : `${name} (${connection})`;
    });
  }

  /** What tells a statement's connection from the others in its column. */
  labelOf(statement: RecordedStatement): string | undefined {
    const { connections = [] } = this.#record;
    const all = this.#connectionsIn(this.of(statement)).flatMap((each) => connections[each] ?? []);
    const own = connections[statement.connection];
    if (own === undefined || all.length === 1) return undefined;
    const { client } = statement;
    const isShared = this.#nameOf(statement) === 'statements';
    const parts = [
      ...(all.some(({ server }) => server !== own.server) ? [own.server] : []),
      ...(isShared ? [client ?? own.peer] : []),
    ];
    return [...parts.map((who) => nameOf(this.#record, who)), `#${own.number}`].join(' ');
  }

  /** The session that had this connection in this step. */
  holderOf(connection: number, step: number): string {
    const latest = this.#statements.findLast(
      (each) => each.connection === connection && each.step <= step,
    );
    if (latest === undefined) return connectionName(this.#record, connection);
    const name = this.#nameOf(latest);
    const parts = [
      name === 'statements' ? undefined : name.replace(/^.* ← /, ''),
      this.labelOf(latest),
    ];
    return parts.filter(Boolean).join(' ') || connectionName(this.#record, connection);
  }
}

function formatResult(record: BehaviourRecord, result: RecordedResult, end: number): string {
  const { steps, packets } = record;
  const { sent = [], clock = 0 } = steps[result.step] ?? {};
  const isReceived = sent.some((packet) => (packets[packet]?.receivedBy[0] ?? end + 1) <= end);
  const isLost = !isReceived && (steps[end]?.clock ?? 0) - clock > IN_FLIGHT_MS;
  return `→ ${result.text}${isLost ? ' (not received)' : ''}`;
}

function statementRows(
  record: BehaviourRecord,
  { statements, end }: Relevant,
  columns: Columns,
): readonly SessionRow[] {
  return statements.flatMap((statement): readonly SessionRow[] => {
    const { step, summary: text, source, waits, result } = statement;
    const common = { statement, column: columns.of(statement), label: columns.labelOf(statement) };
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

function eventRow(record: BehaviourRecord, index: number, columns: Columns): readonly SessionRow[] {
  const step = record.steps[index];
  if (step === undefined) return [];
  const { participant, action = '', output = [], spec, source } = step;
  const name = nameOf(record, participant);
  const isChanged = spec && spec.text !== (record.steps[index - 1]?.spec ?? record.initial).text;
  const parts = [
    ...(action === 'restart' ? ['starts again'] : []),
    ...output,
    ...messagesOf(record, index),
    ...(isChanged && !output.at(-1)?.endsWith(spec.text) ? [`specification: ${spec.text}`] : []),
  ];
  if (parts.length === 0) return [];
  const column = columns.names.indexOf(name);
  const isClient = record.participants[participant]?.kind === 'client';
  const row = { step: index, kind: 'event', source: isClient ? undefined : source } as const;
  return column < 0
    ? [{ ...row, column: undefined, text: `${name} ${parts.join(', ')}` }]
    : [{ ...row, column, text: parts.join(', ') }];
}

const clauseOf = ({ failed, because: [inner] = [] }: Refusal, isLiveness: boolean): string =>
  inner === undefined || isLiveness ? failed : clauseOf(inner, false);

function violationRow({ refusal }: BehaviourRecord): readonly SessionRow[] {
  if (refusal === undefined) return [];
  const isLiveness = refusal.boundary === 'liveness';
  const text = `✗ ${isLiveness ? 'still missing' : 'violated'}: ${clauseOf(refusal.refusal, isLiveness)}`;
  return [{ step: refusal.step, column: undefined, kind: 'violation', text }];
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

function noteOf({ statements, leftOut: { setup, polling, other } }: Relevant): string {
  const parts = [
    [setup, 'of session setup'],
    [polling, 'of polling'],
    [other, 'further from the end'],
  ] as const;
  const reasons = parts.flatMap(([count, why]) => (count > 0 ? `${showCount(count)} ${why}` : []));
  if (reasons.length === 0) return `These are all ${plural(statements.length, 'statement')}.`;
  const all = plural(statements.length + setup + polling + other, 'statement');
  return `These are ${statements.length} of ${all}. Left out: ${reasons.join(', ')}.`;
}

/** Undefined if no statement of the behaviour matters. */
export function sessionTableOf(
  record: BehaviourRecord,
  maxColumns: number,
): SessionTable | undefined {
  const relevant =
    record.statements && relevantStatements(record, byDependencies(record).distances);
  if (relevant === undefined) return undefined;
  const columns = new Columns(record, relevant.statements, maxColumns);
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
      const label = row.statement === above?.statement ? undefined : row.label;
      return { ...row, label, step: isSameStep ? undefined : row.step };
    });
  return { heads: columns.heads, rows, note: noteOf(relevant) };
}
