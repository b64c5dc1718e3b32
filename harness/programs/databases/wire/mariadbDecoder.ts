/**
 * # Decodes a connection to MariaDB
 *
 * Server packets have no type tag: their meaning depends on the command and on the preceding packets. So each command
 * queues a generator that parses its response.
 */
import { Cursor, MAX_DECODED_BYTES } from './bytes.ts';
import { BaseDecoder, PendingQueue, type ResultEvent, setBounded } from './decoder.ts';
import {
  CAPABILITY,
  type Capabilities,
  COMMAND,
  type Completion,
  ERROR,
  errorOf,
  handshakeOf,
  isEof,
  type MariadbColumn,
  type MariadbError,
  OK,
  PacketReader,
  type ResponseParser,
  type ResultListener,
  readColumns,
  readResults,
  readRows,
  STATUS,
} from './mariadbPackets.ts';
import {
  binaryRowLiterals,
  readBulkParameters,
  readParameters,
  type StatementParameters,
  textRowLiterals,
} from './mariadbValues.ts';
import { firstKeyword } from './monitor.ts';
import {
  MAX_PARAMETERS,
  oneLine,
  quotedOrHex,
  ResultSummary,
  RowSummary,
  sqlText,
  valueText,
} from './text.ts';

const DEADLOCK = 1213;
const CONNECTION_KILLED = 1927;
const PROGRESS_REPORT = 0xffff;

/** Special statement id for the last prepared statement, whose response may still be pending. */
const LAST_PREPARED = 0xffff_ffff;

const QUOTED_OR_COMMENT =
  /'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|`[^`]*`|\/\*.*?\*\/|(?:-- |#)[^\n]*/gs;
const ROLLBACK = /(^|;|\*\/)[ \t]*rollback\b(?!\s+(work\s+)?to\b)/im;

/** A prepared statement, or a query. */
interface Sql extends StatementParameters {
  readonly text: string;
  readonly keyword: string;
  columns: readonly MariadbColumn[];
  /** Why it could not be prepared. */
  error?: MariadbError;
}

const sqlOf = (source: string): Sql => ({
  text: sqlText(source),
  keyword: firstKeyword(source).toUpperCase(),
  columns: [],
  count: 0,
  types: [],
  longData: new Map(),
});

const errorText = ({ code, message }: MariadbError): string => oneLine(`ERROR ${code}: ${message}`);

/** Imitates PostgreSQL's command tags. The keyword is known only for the first of several results. */
function completionText({ affectedRows, insertId }: Completion, keyword: string): string {
  const id = insertId === 0 ? '' : ` (id ${insertId})`;
  if (/^(INSERT|UPDATE|DELETE|REPLACE)$/.test(keyword)) return `${keyword} ${affectedRows}${id}`;
  if (/^(BEGIN|COMMIT|ROLLBACK)$/.test(keyword)) return keyword;
  return affectedRows === 0 ? 'OK' : `${affectedRows} affected${id}`;
}

/** Summarises the results of one statement. */
class Response implements ResultListener {
  readonly #summary = new ResultSummary();
  readonly #sql: Sql;
  readonly #literalsOf: typeof textRowLiterals;
  readonly #connection: { isInTransaction: boolean; isSendingFile: boolean };
  #keyword: string;
  #rows: RowSummary | undefined;
  #outcome: ResultEvent['outcome'] = 'ok';

  constructor(sql: Sql, format: 'text' | 'binary', connection: MariadbDecoder) {
    this.#sql = sql;
    this.#keyword = sql.keyword;
    this.#literalsOf = format === 'text' ? textRowLiterals : binaryRowLiterals;
    this.#connection = connection;
  }

  onColumns(columns: readonly MariadbColumn[] | undefined): void {
    if (columns !== undefined) this.#sql.columns = columns;
    this.#rows = new RowSummary();
  }

  onRow(payload: Buffer): void {
    const { columns } = this.#sql;
    this.#rows?.add(columns, () => this.#literalsOf(payload, columns));
  }

  onFileRequest(): void {
    this.#connection.isSendingFile = true;
  }

  onCompletion(completion: Completion): void {
    const text = this.#rows?.text ?? completionText(completion, this.#keyword);
    this.#summary.add(completion.status & STATUS.cursorExists ? `${text} (suspended)` : text);
    const isInTransaction = (completion.status & STATUS.inTransaction) !== 0;
    const rollsBack = ROLLBACK.test(this.#sql.text);
    // DDL commits too, and `AND CHAIN` begins the next transaction immediately.
    const isChained =
      /^(COMMIT|BEGIN|START)$/.test(this.#keyword) || (this.#keyword === 'ROLLBACK' && rollsBack);
    if (this.#connection.isInTransaction && (!isInTransaction || isChained)) {
      this.#outcome = rollsBack ? 'rollback' : 'commit';
    }
    this.#connection.isInTransaction = isInTransaction;
    this.#rows = undefined;
    this.#keyword = '';
  }

  resultAfter(error: MariadbError | undefined): ResultEvent {
    if (error === undefined) {
      return { type: 'result', text: this.#summary.text, outcome: this.#outcome };
    }
    // An error packet has no status flags. These two errors always end the transaction.
    if (error.code === DEADLOCK || error.code === CONNECTION_KILLED) {
      this.#connection.isInTransaction = false;
    }
    this.#summary.add(errorText(this.#sql.error ?? error));
    return { type: 'result', text: this.#summary.text, outcome: 'error' };
  }
}

export class MariadbDecoder extends BaseDecoder {
  /** For `LOAD DATA LOCAL`. The client ends the file with an empty packet. */
  isSendingFile = false;
  readonly #client = new PacketReader(MAX_DECODED_BYTES);
  readonly #server = new PacketReader(MAX_DECODED_BYTES);
  readonly #pending = new PendingQueue<ResponseParser>();
  readonly #statements = new Map<number, Sql>();
  /** The server's capabilities; after the login, those that both sides support. */
  #capabilities: Capabilities | undefined;
  #hasLogin = false;

  protected override get isPreparing(): boolean {
    return this.#pending.at(0) !== undefined;
  }

  protected readClient(bytes: Buffer): void {
    this.#client.read(bytes, (payload, sequence) => {
      const capabilities = this.#capabilities;
      if (capabilities === undefined) throw new Error('a request before the handshake');
      if (!this.#hasLogin) this.#onLogin(new Cursor(payload), capabilities);
      else if (this.isSendingFile) this.isSendingFile = payload.length > 0;
      else if (sequence !== 0) this.emitProtocol('authentication');
      else this.#onCommand(new Cursor(payload), capabilities);
    });
  }

  protected readServer(bytes: Buffer): void {
    this.#server.read(bytes, (payload) => {
      const error = payload[0] === ERROR ? errorOf(payload) : undefined;
      if (error?.code === PROGRESS_REPORT) return;
      const parser = this.#pending.at(0);
      if (parser !== undefined) {
        if (parser.next(payload).done) this.#pending.shift();
      } else if (error !== undefined) this.#onSessionError(error);
      else if (this.#capabilities === undefined) {
        const handshake = handshakeOf(payload);
        this.#capabilities = handshake;
        this.session = handshake.session;
        this.emitProtocol('handshake');
      } else throw new Error('a response without a request');
    });
  }

  #onSessionError(error: MariadbError): void {
    this.isInTransaction = false;
    this.emit({ type: 'push', text: errorText(error) });
  }

  #expect(parser: ResponseParser): void {
    parser.next();
    this.#pending.push(parser);
  }

  #onLogin(body: Cursor, server: Capabilities): void {
    const flags = body.uintLE(4) & server.flags;
    if (flags & CAPABILITY.ssl) throw new Error('the connection is encrypted');
    if (flags & CAPABILITY.compress) throw new Error('the connection is compressed');
    if (!(flags & CAPABILITY.protocol41)) throw new Error('not version 4.1 of the protocol');
    body.skip(24);
    this.#capabilities = { flags, extensions: body.uintLE(4) & server.extensions };
    this.#hasLogin = true;
    this.#logIn(body);
  }

  #logIn(body: Cursor): void {
    this.emitProtocol(`login as ${valueText(body.string())}`);
    this.#expect(this.#readLogin());
  }

  *#readLogin(): ResponseParser {
    let payload = yield;
    while (payload[0] !== OK && payload[0] !== ERROR) {
      this.emitProtocol('authentication');
      payload = yield;
    }
    this.isInTransaction = false;
    if (payload[0] === OK) this.emitProtocol('ready');
    else this.#onSessionError(errorOf(payload));
  }

  #onCommand(body: Cursor, capabilities: Capabilities): void {
    const command = body.uintLE(1);
    switch (command) {
      case COMMAND.query:
        this.#execute(sqlOf(body.rest().toString()), 'text', [], capabilities);
        break;
      case COMMAND.use:
        this.#execute(sqlOf(`USE ${body.rest()}`), 'text', [], capabilities);
        break;
      case COMMAND.prepare:
        this.#prepare(body.rest().toString(), capabilities);
        break;
      case COMMAND.execute:
      case COMMAND.bulkExecute: {
        const sql = this.#statement(body);
        const read = command === COMMAND.execute ? readParameters : readBulkParameters;
        this.#execute(sql, 'binary', read(body, sql), capabilities);
        break;
      }
      case COMMAND.fetch:
        this.#expect(this.#readFetch(this.#statement(body), capabilities));
        break;
      case COMMAND.sendLongData: {
        const { longData } = this.#statement(body);
        const index = body.uintLE(2);
        const isFirst = index < MAX_PARAMETERS && !longData.has(index);
        if (isFirst) longData.set(index, quotedOrHex(body.rest()));
        break;
      }
      case COMMAND.close:
        this.#statements.delete(body.uintLE(4));
        this.emitProtocol('close a prepared statement');
        break;
      case COMMAND.changeUser:
        this.#logIn(body);
        break;
      case COMMAND.binlogDump:
        this.stop('replication');
        break;
      case COMMAND.quit:
        this.emitProtocol('logout');
        break;
      default:
        this.#expect(this.#readOther(command));
    }
  }

  #statement(body: Cursor): Sql {
    const id = body.uintLE(4);
    return this.#statements.get(id) ?? sqlOf(`EXECUTE ${id}`);
  }

  #execute(sql: Sql, format: 'text' | 'binary', parameters: string[], capabilities: Capabilities) {
    this.emit({ type: 'statement', text: sql.text, parameters });
    this.#expect(this.#readResults(new Response(sql, format, this), capabilities));
  }

  *#readResults(response: Response, capabilities: Capabilities): ResponseParser {
    this.emit(response.resultAfter(yield* readResults(capabilities, response)));
  }

  *#readFetch(sql: Sql, capabilities: Capabilities): ResponseParser {
    this.emit({ type: 'statement', text: sqlText(`FETCH FROM ${sql.text}`), parameters: [] });
    const response = new Response(sql, 'binary', this);
    response.onColumns(undefined);
    const end = yield* readRows(capabilities, response);
    if (!('code' in end)) response.onCompletion(end);
    this.emit(response.resultAfter('code' in end ? end : undefined));
  }

  #prepare(source: string, capabilities: Capabilities): void {
    const sql = sqlOf(source);
    // Count the parameters here, because an execution may be sent before the server's response reports the count.
    sql.count = source.replace(QUOTED_OR_COMMENT, '').split('?').length - 1;
    this.#statements.set(LAST_PREPARED, sql);
    this.emitProtocol(oneLine(`prepare ${sql.text}`));
    this.#expect(this.#readPrepared(sql, capabilities));
  }

  *#readPrepared(sql: Sql, capabilities: Capabilities): ResponseParser {
    const payload = yield;
    if (payload[0] === ERROR) {
      sql.error = errorOf(payload);
      const text = errorText(sql.error);
      if (this.hasOpenStatement) this.emitProtocol(text);
      else {
        this.emit({ type: 'statement', text: sql.text, parameters: [] });
        this.emit({ type: 'result', text, outcome: 'error' });
      }
      return;
    }
    const body = new Cursor(payload, 1);
    setBounded(this.#statements, body.uintLE(4), sql);
    const columnCount = body.uintLE(2);
    sql.count = body.uintLE(2);
    const hasEof = !(capabilities.flags & CAPABILITY.deprecateEof);
    for (let i = 0; i < sql.count; i++) yield;
    if (sql.count > 0 && hasEof) yield;
    sql.columns = yield* readColumns(columnCount, capabilities);
    if (columnCount > 0 && hasEof) yield;
    this.emitProtocol('prepared');
  }

  *#readOther(command: number): ResponseParser {
    const isReset = command === COMMAND.resetConnection;
    this.emitProtocol(command === COMMAND.ping ? 'ping' : isReset ? 'reset' : `command ${command}`);
    let payload = yield;
    while (command === COMMAND.fieldList && payload[0] !== ERROR && !isEof(payload))
      payload = yield;
    if (isReset) this.isInTransaction = false;
    this.emitProtocol(payload[0] === ERROR ? errorText(errorOf(payload)) : 'ready');
  }
}
