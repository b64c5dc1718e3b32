/**
 * # The statements of a race, among the many that an ORM sends
 *
 * Ranks the database statements of a behaviour, to show only those that explain a race. A *session* is a client, or
 * else a connection. Two statements conflict if different sessions send them, both name one table, and one writes.
 * Statements rank higher if they name a table or column whose content differs from that after a serial order of the
 * requests.
 */
import { accessOf } from './accesses.ts';
import type { BehaviourRecord, RecordedStatement } from './record.ts';

/** The weights of a statement's features: see `scoresOf`. Each outranks the sum of those after it. */
const WEIGHTS = { violating: 32, failed: 16, column: 8, table: 4, conflict: 2, write: 1 };

/** If some statements name a differing table, those that only conflict are added up to this share of the limit. */
const MERE_CONFLICT_SHARE = 2 / 3;

const sessionOf = ({ client, connection }: RecordedStatement): string =>
  client === undefined ? `connection ${connection}` : `client ${client}`;

function scoresOf(
  { violation, connections = [] }: BehaviourRecord,
  statements: readonly RecordedStatement[],
): ReadonlyMap<RecordedStatement, number> {
  const accesses = statements.map((statement) => ({
    statement,
    ...accessOf(statement.text, connections[statement.connection]?.kind === 'redis'),
  }));
  const sessionsByTable = new Map<string, Map<string, boolean>>();
  for (const { statement, tables, writes } of accesses) {
    for (const table of tables) {
      const sessions = sessionsByTable.get(table) ?? new Map<string, boolean>();
      sessions.set(sessionOf(statement), writes || sessions.get(sessionOf(statement)) === true);
      sessionsByTable.set(table, sessions);
    }
  }
  const scores = accesses.map(({ statement, tables, writes }) => {
    const { text, step, result, waits } = statement;
    const differing = (violation?.differing ?? []).filter(({ table }) =>
      tables.includes(table.split('.').at(-1)?.toLowerCase() ?? ''),
    );
    const mentioned = `${text} ${result?.text}`.toLowerCase();
    const features: Record<keyof typeof WEIGHTS, boolean> = {
      violating: [step, result?.step].includes(violation?.step ?? -1),
      failed: result?.outcome === 'error' || waits.length > 0,
      column: differing.some(({ columns }) =>
        columns.some((each) => mentioned.includes(each.toLowerCase())),
      ),
      table: differing.length > 0,
      conflict: tables.some((table) =>
        [...(sessionsByTable.get(table) ?? [])].some(
          ([session, other]) => session !== sessionOf(statement) && (writes || other),
        ),
      ),
      write: writes,
    };
    const score = Object.entries(WEIGHTS).reduce(
      (sum, [name, weight]) => sum + weight * Number(Reflect.get(features, name)),
      0,
    );
    return [statement, score] as const;
  });
  return new Map(scores.filter(([, score]) => score > WEIGHTS.write));
}

/** Selects up to `max` statements, each with the beginning and the end of its transaction. */
export function conflictingStatements(
  record: BehaviourRecord,
  transactions: readonly (readonly RecordedStatement[])[],
  max: number,
): ReadonlySet<RecordedStatement> {
  const transactionOf = new Map(transactions.flatMap((all) => all.map((each) => [each, all])));
  const ranked = [...scoresOf(record, [...transactionOf.keys()])].sort(
    ([a, first], [b, second]) => second - first || a.step - b.step,
  );
  // If the differences point to some statements, mere conflicts get less space.
  const isNarrow = ranked.some(([, score]) => score & WEIGHTS.table);
  const selected = new Set<RecordedStatement>();
  for (const [statement, score] of ranked) {
    const transaction = transactionOf.get(statement) ?? [];
    const part = [statement, ...transaction.slice(0, 1), ...transaction.slice(-1)];
    const limit = isNarrow && score < WEIGHTS.table ? MERE_CONFLICT_SHARE * max : max;
    if (new Set([...selected, ...part]).size > limit) break;
    for (const each of part) selected.add(each);
  }
  return selected;
}
