/**
 * # Reporting a non-linearizable partition
 *
 * Lists a few calls that demonstrate why a partition's calls cannot be ordered.
 */
import { NO_STATE, type PrintableMachine } from './machine.ts';
import type { CallTable } from './timeline.ts';

/** The reason why a partition is not linearizable. */
export interface ViolationCause {
  /** The violated clause. */
  readonly clause: string;
  /** The row of the call with the failing reply. */
  readonly row: number;
  /** The rows of the calls that demonstrate the violation, in invocation order, if they were found. */
  readonly rows?: readonly number[];
  /** Phrases for the report that name what the violation does not depend on. */
  readonly whatever?: readonly string[];
}

export interface FailedPartition extends ViolationCause {
  readonly partition: string;
  readonly table: CallTable;
  /** The names of the clients in the table. */
  readonly clients: readonly string[];
  readonly showTime: (time: number) => string;
}

/**
 * Returns the calls that wrote the states that `rows` observed, in invocation order. For each state, that is the latest
 * write invoked before the observing reply. Calls in `rows` are omitted.
 */
export function writersFor(
  machine: PrintableMachine,
  { op, invoked, completed }: CallTable,
  rows: readonly number[],
): readonly number[] {
  const lastReadAt = new Map<number, number>();
  for (const row of rows) {
    const state = machine.wants(op[row] as number);
    if (state !== NO_STATE)
      lastReadAt.set(state, Math.max(lastReadAt.get(state) ?? 0, completed[row] as number));
  }
  const writers = new Map<number, number>();
  for (const [row, operation] of lastReadAt.size === 0 ? [] : op.entries()) {
    const state = machine.observes(operation) ? NO_STATE : machine.gives(operation);
    const until = lastReadAt.get(state);
    if (until === undefined || (invoked[row] as number) > until) continue;
    const writer = writers.get(state);
    // A writer that is already listed is enough.
    if (writer !== undefined && rows.includes(writer)) continue;
    if (
      writer === undefined
      || rows.includes(row)
      || (invoked[row] as number) > (invoked[writer] as number)
    )
      writers.set(state, row);
  }
  return [...writers.values()]
    .filter((row) => !rows.includes(row))
    .sort((a, b) => (invoked[a] as number) - (invoked[b] as number));
}

/** Formats the contradicting calls, one per line: times, client, request and reply. */
export function formatCalls(
  machine: PrintableMachine,
  failure: FailedPartition,
  writers: readonly number[],
): readonly string[] {
  const { table, clients, showTime, rows = [], whatever: qualifiers = [] } = failure;
  if (rows.length === 0) return [];
  const all = [...rows, ...writers];
  const times = (column: readonly number[]): readonly number[] =>
    all.map((row) => column[row] as number);
  const start = Math.min(...times(table.invoked));
  const invoked = times(table.invoked).map((time) => showTime(time - start));
  const completed = times(table.completed).map((time) => showTime(time - start));
  const clientNames = all.map((row) => clients[table.client[row] as number] as string);
  const invokedWidth = maxWidth(invoked);
  const completedWidth = maxWidth(completed);
  const nameWidth = maxWidth(clientNames);
  const lines = all.map((row, index) => {
    const op = table.op[row] as number;
    const time = `${invoked[index]?.padStart(invokedWidth)} – ${completed[index]?.padEnd(completedWidth)}`;
    const callText = `${machine.showRequest(op)}: ${machine.showReply(op)}`;
    return `    ${time}  ${clientNames[index]?.padEnd(nameWidth)}  ${callText}`;
  });
  const heading =
    rows.length === 1
      ? 'This call cannot be linearized'
      : `These ${rows.length} calls cannot be linearized`;
  return [
    `  ${[heading, ...qualifiers].join(', ')}:`,
    ...lines.slice(0, rows.length),
    ...(writers.length === 0 ? [] : ['  The values that they read were written by:']),
    ...lines.slice(rows.length),
  ];
}

const maxWidth = (column: readonly string[]): number =>
  Math.max(...column.map((cell) => cell.length));
