/**
 * # The simulator's own session in MariaDB
 *
 * The queries of one evaluation share a read-only transaction. The session does not allow multi-statement queries.
 */
import { NO_BYTES } from './bytes.ts';
import { MAX_SEQUENCES, readTables, rowsOf, SEQUENCE_OFFSET } from './contents.ts';
import {
  CAPABILITY,
  type Capabilities,
  COMMAND,
  ERROR,
  EXTENSION,
  errorOf,
  handshakeOf,
  type MariadbColumn,
  OK,
  PacketReader,
  packet,
  readResults,
} from './mariadbPackets.ts';
import { rowData } from './mariadbValues.ts';
import {
  type FailedQuery,
  isSql,
  isSqlQuery,
  lockWaitsOf,
  MAX_RESULT_BYTES,
  MAX_RESULT_ROWS,
  MONITOR_NAME,
  MonitorChannel,
  NOT_A_QUERY,
  NOT_SQL,
  QUERY_TIMEOUT_MS,
  RowCollector,
  requireValue,
} from './monitor.ts';
import type {
  DatabaseContents,
  DatabaseMonitor,
  DatabaseSession,
  Login,
  MonitorExchange,
  Query,
  QueryResult,
} from './wire.ts';

const CAPABILITIES: Capabilities = {
  flags:
    CAPABILITY.connectWithDatabase
    | CAPABILITY.protocol41
    | CAPABILITY.transactions
    | CAPABILITY.secureConnection
    | CAPABILITY.pluginAuth
    | CAPABILITY.connectAttributes
    | CAPABILITY.deprecateEof,
  extensions: EXTENSION.extendedMetadata,
};

const UTF8MB4 = 45;
const YEAR_SECONDS = 31_536_000;

const SETTINGS = `set names utf8mb4, session tx_isolation = 'REPEATABLE-READ', tx_read_only = 1,
  autocommit = 1, completion_type = 'NO_CHAIN', lock_wait_timeout = 0, innodb_lock_wait_timeout = 0,
  max_statement_time = ${QUERY_TIMEOUT_MS / 1000}, wait_timeout = ${YEAR_SECONDS},
  idle_transaction_timeout = 0, idle_readonly_transaction_timeout = 0,
  sql_select_limit = ${MAX_RESULT_ROWS + 1}, sql_big_selects = 1, group_concat_max_len = ${MAX_RESULT_BYTES},
  sql_log_off = 1, slow_query_log = 0`;

/** All transactions that have not written share the id 0. Any of them that holds a lock counts as a holder. */
const LOCK_WAITS = `select distinct w.trx_mysql_thread_id as waiter, h.trx_mysql_thread_id as holder
  from information_schema.innodb_lock_waits l
  join information_schema.innodb_trx w on w.trx_requested_lock_id = l.requested_lock_id
  join information_schema.innodb_trx h on h.trx_id = l.blocking_trx_id and h.trx_lock_structs > 0
  where w.trx_mysql_thread_id <> h.trx_mysql_thread_id order by 1, 2`;

const USER_TABLES = `from information_schema.tables where table_type in ('BASE TABLE', 'SYSTEM VERSIONED')
  and table_schema not in ('mysql', 'performance_schema', 'information_schema', 'sys')`;

const QUOTED_NAME =
  "concat('`', replace(table_schema, '`', '``'), '`.`', replace(table_name, '`', '``'), '`')";

const TABLES = `select if(table_schema = database(), table_name, concat(table_schema, '.', table_name)) as name,
  ${QUOTED_NAME} as source, coalesce(data_length, 0) as bytes ${USER_TABLES} order by 3, 1`;

const COUNTERS = `select ${QUOTED_NAME} as source, auto_increment + ${SEQUENCE_OFFSET} as next ${USER_TABLES}
  and auto_increment is not null order by 1`;

const SYNTAX_ERROR = 1064;
const UNKNOWN_SESSION = 1094;
const FAILURES: Readonly<Record<number, FailedQuery['failure']>> = {
  1205: 'locked',
  1213: 'locked',
  1792: 'writes',
  1969: 'timeout',
};

const query = (sql: string): Buffer => packet(0, Buffer.of(COMMAND.query), sql);

const BEGIN = query('start transaction read only, with consistent snapshot');
const END = [query('rollback'), query('do release_all_locks()')];

/** Excludes `INTO OUTFILE` and `INTO DUMPFILE`, because even a read-only transaction may write files. */
const isEvaluated = (sql: string): boolean =>
  isSqlQuery(sql) && !/\binto\b.*\b(outfile|dumpfile)\b/is.test(sql);

/** SQL that is not evaluated is still parsed, so that a typo is reported as a syntax error. */
const requestOf = (sql: string): Buffer =>
  query(isEvaluated(sql) ? sql : `prepare parsed from x'${Buffer.from(sql).toString('hex')}'`);

function loginPacket({ user, database }: Login): Buffer {
  const fixed = Buffer.alloc(32);
  fixed.writeUInt32LE(CAPABILITIES.flags, 0);
  fixed.writeUInt32LE(MAX_RESULT_BYTES, 4);
  fixed.writeUInt8(UTF8MB4, 8);
  fixed.writeUInt32LE(CAPABILITIES.extensions, 28);
  const lengthPrefixed = (text: string) => String.fromCharCode(text.length) + text;
  const attributes = lengthPrefixed(lengthPrefixed('program_name') + lengthPrefixed(MONITOR_NAME));
  return packet(
    1,
    fixed,
    `${user}\0`,
    lengthPrefixed(''),
    `${database}\0mysql_native_password\0`,
    attributes,
  );
}

export class MariadbMonitor implements DatabaseMonitor {
  readonly #packets = new PacketReader(2 * MAX_RESULT_BYTES);
  readonly #channel = new MonitorChannel<Buffer>((bytes, onPacket) =>
    this.#packets.read(bytes, onPacket),
  );

  *open(login: Login): MonitorExchange<void> {
    handshakeOf(yield* this.#loginResponse());
    this.#channel.send(loginPacket(login));
    // The server may switch to another authentication plugin, which also gets an empty password.
    for (let sequence = 3; (yield* this.#loginResponse())[0] !== OK; sequence += 2) {
      this.#channel.send(packet(sequence, NO_BYTES));
    }
    yield* this.#startEvents();
    yield* this.#run(SETTINGS, 'the settings of the session');
  }

  /** With `skip_grant_tables` the server reports that its event scheduler is on, but starts it only on request. */
  *#startEvents(): MonitorExchange<void> {
    const rows = yield* this.#run("select 1 where @@event_scheduler = 'ON'", 'to read a setting');
    if (Array.isArray(rows) && rows.length > 0)
      yield* this.#run('set global event_scheduler = on', 'to start its event scheduler');
  }

  *evaluate(queries: readonly Query[]): MonitorExchange<readonly QueryResult[]> {
    this.#channel.send(BEGIN, ...queries.filter(isSql).map(requestOf), ...END);
    requireValue((yield* this.#response()).result, 'MariaDB refused to begin a transaction');
    const results: QueryResult[] = [];
    for (const sql of queries) {
      if (isSql(sql)) {
        const { result, code, hasColumns } = yield* this.#response();
        // `SELECT … INTO` sets variables, and returns no columns.
        const isQuery = isEvaluated(sql) && (hasColumns || code !== undefined);
        results.push(isQuery || code === SYNTAX_ERROR ? result : NOT_A_QUERY);
      } else results.push(NOT_SQL);
    }
    for (const _ of END) {
      requireValue((yield* this.#response()).result, 'MariaDB refused to end a transaction');
    }
    return results;
  }

  *readContents(): MonitorExchange<DatabaseContents> {
    const counters = yield* rowsOf(this, COUNTERS);
    return { ...(yield* readTables(this, TABLES)), hasSequences: counters.length > 0 };
  }

  /** Skips a table that another session has locked. */
  *advanceSequences(first: number): MonitorExchange<number> {
    const counters = yield* rowsOf<{ source: string; next: number }>(this, COUNTERS);
    yield* this.#run('set tx_read_only = 0', 'to write');
    for (const [index, { source, next }] of counters.entries()) {
      const value = BigInt(next) + BigInt((first + index) % MAX_SEQUENCES);
      this.#channel.send(query(`alter table ${source} auto_increment = ${value}`));
      yield* this.#response();
    }
    yield* this.#run('set tx_read_only = 1', 'to stop writing');
    return counters.length;
  }

  /** InnoDB refreshes these tables only if they were not read for 0.1 s. Waits for metadata locks are not in them. */
  *lockWaits(): MonitorExchange<readonly (readonly [number, number])[]> {
    return lockWaitsOf(yield* this.#run(LOCK_WAITS, 'to list its locks'));
  }

  *terminate({ id }: DatabaseSession): MonitorExchange<void> {
    if (id === undefined) return;
    this.#channel.send(query(`kill connection ${id}`));
    const { result, code } = yield* this.#response();
    if (code !== UNKNOWN_SESSION) requireValue(result, 'MariaDB refused to end a session');
  }

  promote(): MonitorExchange<void> {
    throw new Error('MariaDB has no replicas in the simulation');
  }

  *#loginResponse(): MonitorExchange<Buffer> {
    const payload = yield* this.#channel.receive();
    if (payload[0] !== ERROR) return payload;
    throw new Error(`MariaDB refused the simulator's login: ${errorOf(payload).message}`);
  }

  *#run(sql: string, purpose: string): MonitorExchange<unknown> {
    this.#channel.send(query(sql));
    return requireValue((yield* this.#response()).result, `MariaDB refused ${purpose}`);
  }

  *#response(): MonitorExchange<{ result: QueryResult; code?: number; hasColumns?: boolean }> {
    let columns: readonly MariadbColumn[] = [];
    let rows = new RowCollector(columns);
    const parser = readResults(CAPABILITIES, {
      onColumns(described = []) {
        columns = described;
        rows = new RowCollector(columns);
      },
      onRow: (payload) => rows.add(payload.length, () => rowData(payload, columns)),
      onCompletion() {},
    });
    let step = parser.next();
    while (!step.done) step = parser.next(yield* this.#channel.receive());
    if (step.value === undefined) return { result: rows.result, hasColumns: columns.length > 0 };
    const { code, message } = step.value;
    return { result: { failure: FAILURES[code] ?? 'error', message }, code };
  }
}
