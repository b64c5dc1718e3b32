/**
 * # Why there is no order
 *
 * Explains why the calls of a partition cannot be put in order: names the first reply for which that is so, and a few
 * calls that show it.
 */
import { HistoryViolation } from '../violation.ts';
import { NO_STATE, type ShownMachine } from './machine.ts';
import type { CallTable } from './timeline.ts';

/** What is wrong with a partition. */
export interface Cause {
  readonly law: string;
  /** The row of the call whose reply is refused. */
  readonly row: number;
  /** The rows of calls that show why, in the order in which they were made, if they were found. */
  readonly rows?: readonly number[];
  /** What makes no difference for these calls. */
  readonly whatever?: readonly string[];
}

export interface Stuck extends Cause {
  readonly partition: string;
  readonly table: CallTable;
  /** The names of the clients in the table. */
  readonly clients: readonly string[];
  readonly showTime: (time: number) => string;
}

export function refuse(machine: ShownMachine, stuck: Stuck): HistoryViolation {
  const { table, clients, partition, law, row, rows = [] } = stuck;
  const op = table.op[row] as number;
  const completed = table.completed[row] as number;
  const answered = table.completed.filter((time) => time < completed).length;
  const writers = writersFor(machine, table, rows);
  const refusal = new HistoryViolation(
    {
      host: clients[table.client[row] as number] as string,
      step: answered,
      action: machine.showRequest(op),
      about: partition,
    },
    { failed: law },
    [
      `    answer    ${machine.showReply(op)}`,
      `    before    ${answered === 1 ? '1 other call was' : `${answered} other calls were`} answered here`,
      ...story(machine, stuck, writers),
    ],
  );
  refusal.calls = { refused: row, unexplained: rows.length > 0 ? rows : [row], writers };
  return refusal;
}

/**
 * The calls that had written what these calls have seen, in the order in which they were made: for each state the latest
 * that was made before the reply that shows it. Calls that are among these are left out.
 */
function writersFor(
  machine: ShownMachine,
  { op, invoked, completed }: CallTable,
  rows: readonly number[],
): readonly number[] {
  const seen = new Map<number, number>();
  for (const row of rows) {
    const state = machine.wants(op[row] as number);
    if (state !== NO_STATE)
      seen.set(state, Math.max(seen.get(state) ?? 0, completed[row] as number));
  }
  const writers = new Map<number, number>();
  for (const [row, each] of seen.size === 0 ? [] : op.entries()) {
    const state = machine.observes(each) ? NO_STATE : machine.gives(each);
    const until = seen.get(state);
    if (until === undefined || (invoked[row] as number) > until) continue;
    const known = writers.get(state);
    // One of the calls themselves says enough.
    if (known !== undefined && rows.includes(known)) continue;
    if (
      known === undefined
      || rows.includes(row)
      || (invoked[row] as number) > (invoked[known] as number)
    )
      writers.set(state, row);
  }
  return [...writers.values()]
    .filter((row) => !rows.includes(row))
    .sort((a, b) => (invoked[a] as number) - (invoked[b] as number));
}

/** The calls that show it, as lines: the times, the client, the request and the reply. */
function story(machine: ShownMachine, stuck: Stuck, writers: readonly number[]): readonly string[] {
  const { table, clients, showTime, rows = [], whatever = [] } = stuck;
  if (rows.length === 0) return [];
  const all = [...rows, ...writers];
  const times = (column: readonly number[]): readonly number[] =>
    all.map((row) => column[row] as number);
  const start = Math.min(...times(table.invoked));
  const invoked = times(table.invoked).map((time) => showTime(time - start));
  const completed = times(table.completed).map((time) => showTime(time - start));
  const who = all.map((row) => clients[table.client[row] as number] as string);
  const [from, to, name] = [widest(invoked), widest(completed), widest(who)];
  const lines = all.map((row, index) => {
    const op = table.op[row] as number;
    const time = `${invoked[index]?.padStart(from)} – ${completed[index]?.padEnd(to)}`;
    const said = `${machine.showRequest(op)}: ${machine.showReply(op)}`;
    return `    ${time}  ${who[index]?.padEnd(name)}  ${said}`;
  });
  const them =
    rows.length === 1 ? 'This call is in no order' : `These ${rows.length} calls are in no order`;
  return [
    `  ${[them, ...whatever].join(', ')}:`,
    ...lines.slice(0, rows.length),
    ...(writers.length === 0 ? [] : ['  What they saw had been written by:']),
    ...lines.slice(rows.length),
  ];
}

const widest = (column: readonly string[]): number =>
  Math.max(...column.map((cell) => cell.length));
