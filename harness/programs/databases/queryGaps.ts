/** # Reports committed states that the queries of a description may have missed */
import type { AddCount } from '../../campaign/coverage/gaps.ts';
import { isSetup } from '../statementSummary.ts';
import { type TrafficStatement, trafficOf } from '../statements.ts';
import type { DatabaseConfig, MachineConfig, ProgramStep } from '../worldMessages.ts';
import { formatQuery } from './queries.ts';
import { firstKeyword, mayCommitWithin } from './wire/monitor.ts';

/** The settings with which a commit does not wait for a flush. */
const UNFLUSHED =
  /\b(?:synchronous_commit|fsync|innodb_flush_log_at_trx_commit)\W+(?:to\W+)?(?:off|false|no|0|2)\b/i;

/** Queries run when the server flushes, replies or waits, so they miss a procedure's commits that do not flush. */
function countUnflushedCommits(
  server: string,
  { kind, settings }: DatabaseConfig,
  statements: readonly TrafficStatement[],
  steps: readonly ProgramStep[],
  count: AddCount,
): void {
  const isOff = [JSON.stringify(settings), ...statements.map(({ text }) => text)].some((text) =>
    UNFLUSHED.test(text),
  );
  const isUnseen = ({ text, step, result }: TrafficStatement): boolean =>
    mayCommitWithin(text)
    && !(kind === 'mariadb' && firstKeyword(text) === 'do')
    && result?.outcome !== 'error'
    && (isOff || steps[step]?.time === steps[result?.step ?? -1]?.time);
  if (statements.some(isUnseen))
    count(
      'notes',
      `a procedure or script ran on ${server} without a flush, so queries may have missed commits within it`,
      0,
    );
}

/** Reports use of another Redis database than the queries read. A connection uses database 0 until it sends SELECT. */
function countRedisDatabases(
  server: string,
  { login, queries }: DatabaseConfig,
  statements: readonly TrafficStatement[],
  count: AddCount,
): void {
  if (queries.some((query) => /\bselect\b/i.test(formatQuery(query)))) return;
  const selected = new Map<number, string>();
  const used = new Set<string>();
  for (const { connection, text } of statements) {
    const [, database] = /^select "?(\d+)/i.exec(text) ?? [];
    if (database !== undefined) selected.set(connection, database);
    else if (!isSetup('redis', text)) used.add(selected.get(connection) ?? '0');
  }
  const [other] = [...used].filter((database) => database !== login.database);
  if (used.size === 0) return;
  count(
    'required',
    `no program used database ${login.database} of ${server}, which its queries read (choose another with redis({ database }))`,
    used.has(login.database),
  );
  if (other !== undefined)
    count(
      'notes',
      `a program used database ${other} of ${server}, which its queries do not read`,
      0,
    );
}

export function countUnseenStates(
  machines: readonly MachineConfig[],
  steps: readonly ProgramStep[],
  count: AddCount,
): void {
  const queried = machines.filter(
    ({ database }) => database?.queries.length && !database.replicaOf,
  );
  if (queried.length === 0) return;
  const { connections, statements: all } = trafficOf(steps);
  for (const { name, database } of queried) {
    const statements = all.filter(({ connection }) => connections[connection]?.server === name);
    if (database?.kind === 'redis') countRedisDatabases(name, database, statements, count);
    else if (database) countUnflushedCommits(name, database, statements, steps, count);
  }
}
