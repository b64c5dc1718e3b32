/**
 * # The columns of the table of sessions
 *
 * The statements of a client's requests are one session, whichever connections of a pool carry them. Other statements
 * belong to the session of their connection.
 */
import { connectionName } from './connections.ts';
import type { BehaviourRecord, RecordedStatement } from './record.ts';
import { nameOf } from './transcript.ts';

/** The header of the single column that is used when there are too many sessions. */
const SHARED_HEADER = 'statements';

const distinct = <Item>(items: readonly Item[]): readonly Item[] => [...new Set(items)];

/** The clients that overlap with no other session. Empty unless at least two other sessions remain as columns. */
function sequentialClients(
  statements: readonly RecordedStatement[],
): ReadonlySet<number | undefined> {
  const sessions = statements.map(({ client, connection }) => client ?? `connection ${connection}`);
  const all = distinct(sessions);
  const overlaps = (session: number | string): boolean =>
    all.some(
      (other) =>
        other !== session
        && sessions.slice(sessions.indexOf(other), sessions.lastIndexOf(other)).includes(session),
    );
  const clients = all.filter((each) => typeof each === 'number').filter((each) => !overlaps(each));
  return new Set(all.length - clients.length >= 2 ? clients : []);
}

/**
 * Returns each connection's column name. A connection reuses the column of a finished one with the same program and
 * server.
 */
function namesOfConnections(
  record: BehaviourRecord,
  statements: readonly RecordedStatement[],
): ReadonlyMap<number, string> {
  const { connections = [] } = record;
  const all = distinct(statements.map(({ connection }) => connection));
  const ends = new Map(
    statements.map(({ connection, step, result }) => [connection, result?.step ?? step]),
  );
  const columns: number[][] = [];
  for (const connection of all) {
    const { server, peer } = connections[connection] ?? {};
    const start = statements.find((each) => each.connection === connection)?.step ?? 0;
    const isFree = (last = -1): boolean =>
      connections[last]?.server === server
      && connections[last]?.peer === peer
      && (ends.get(last) ?? 0) < start;
    // Two columns always fit.
    const free = all.length > 2 ? columns.find((column) => isFree(column.at(-1))) : undefined;
    if (free === undefined) columns.push([connection]);
    else free.push(connection);
  }
  return new Map(
    columns.flatMap(([first = -1, ...later]) => {
      const numbers = later.map((each) => `#${connections[each]?.number}`);
      const name = [connectionName(record, first), ...numbers].join(', ');
      return [first, ...later].map((each) => [each, name] as const);
    }),
  );
}

export class SessionColumns {
  readonly names: readonly string[];
  readonly #record: BehaviourRecord;
  readonly #statements: readonly RecordedStatement[];
  /** Clients whose rows span all columns, which leaves more width for the sessions that race. */
  readonly #spanning: ReadonlySet<number | undefined>;
  readonly #nameOf: (statement: RecordedStatement) => string;

  /** With more than `max` sessions, each program gets one column. If that is still too many, all share one. */
  constructor(record: BehaviourRecord, statements: readonly RecordedStatement[], max: number) {
    const nameByConnection = namesOfConnections(
      record,
      statements.filter(({ client }) => client === undefined),
    );
    const bySession = ({ client, connection }: RecordedStatement): string =>
      client === undefined ? (nameByConnection.get(connection) ?? '') : nameOf(record, client);
    this.#record = record;
    this.#statements = statements;
    this.#spanning = sequentialClients(statements);
    const racing = statements.filter(({ client }) => !this.#spanning.has(client));
    this.#nameOf =
      [bySession, this.#programOf].find((name) => distinct(racing.map(name)).length <= max)
      ?? (() => SHARED_HEADER);
    this.names = distinct(racing.map(this.#nameOf)).toSorted((a, b) =>
      a.localeCompare(b, 'en', { numeric: true }),
    );
  }

  readonly #programOf = ({ client, connection }: RecordedStatement): string =>
    nameOf(this.#record, client ?? this.#record.connections?.[connection]?.peer ?? '');

  /** Undefined if the statement spans all columns. */
  columnOf(statement: RecordedStatement): number | undefined {
    if (this.#spanning.has(statement.client)) return undefined;
    return this.names.indexOf(this.#nameOf(statement));
  }

  #connectionsIn(column: number): readonly number[] {
    const inColumn = this.#statements.filter((statement) => this.columnOf(statement) === column);
    return distinct(inColumn.map(({ connection }) => connection));
  }

  get headers(): readonly string[] {
    return this.names.map((name, column) => {
      const [only = -1, ...others] = this.#connectionsIn(column);
      const connection = connectionName(this.#record, only);
      return others.length > 0 || connection === name ? name : `${name} (${connection})`;
    });
  }

  /** Returns a label that distinguishes a statement's session from the others in its column. */
  labelOf(statement: RecordedStatement): string | undefined {
    const column = this.columnOf(statement);
    if (column === undefined) return this.#programOf(statement);
    const { connections = [] } = this.#record;
    const all = this.#connectionsIn(column).flatMap((each) => connections[each] ?? []);
    const connection = connections[statement.connection];
    const isShared = this.names[column] === SHARED_HEADER;
    if (connection === undefined || (all.length === 1 && !isShared)) return undefined;
    return [
      ...(isShared ? [this.#programOf(statement)] : []),
      ...(all.some(({ server }) => server !== connection.server)
        ? [nameOf(this.#record, connection.server)]
        : []),
      `#${connection.number}`,
    ].join(' ');
  }

  /** Names the session that was using this connection at this step. */
  holderOf(connection: number, step: number): string {
    const { peer = '', number } = this.#record.connections?.[connection] ?? {};
    const latest = this.#statements.findLast(
      (each) => each.connection === connection && each.step <= step,
    );
    if (latest?.client === undefined) return `${nameOf(this.#record, peer)} #${number}`;
    // A request may wait for its own transaction on another connection.
    const label = this.labelOf(latest)?.includes('#') ? ` #${number}` : '';
    return `${nameOf(this.#record, latest.client)}${label}`;
  }
}
