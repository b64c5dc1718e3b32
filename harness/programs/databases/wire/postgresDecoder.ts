/**
 * # Decodes a connection to PostgreSQL
 *
 * The server responds in order, so each server message refers to the oldest pending request. After an error in the
 * extended protocol, the server skips all requests until the next Sync.
 * Each message has a type letter. The client sends Q (Query), P (Parse), B (Bind), D (Describe), E (Execute), C
 * (Close), H (Flush) and S (Sync). The server sends 1, 2, 3 (Parse, Bind, Close complete), t, T, n (descriptions), D
 * (DataRow), C (CommandComplete), s (PortalSuspended), E (Error) and Z (ReadyForQuery). G, H, d, c and f belong to
 * COPY.
 */
import { Cursor, FrameSplitter, type Framing, MAX_DECODED_BYTES } from './bytes.ts';
import {
  BaseDecoder,
  PendingQueue,
  type ResultEvent,
  SKIPPED,
  type StatementEvent,
  setBounded,
} from './decoder.ts';
import {
  HEADER_BYTES,
  MESSAGES,
  type PostgresColumn,
  type PostgresError,
  readColumns,
  readError,
  readIntegers,
  readValues,
  typeOf,
} from './postgresMessages.ts';
import { literalOf } from './postgresValues.ts';
import {
  MAX_PARAMETERS,
  OMITTED,
  oneLine,
  quoted,
  ResultSummary,
  RowSummary,
  sqlText,
  valueText,
} from './text.ts';

const MAX_STARTUP_BYTES = 10_004;
const CANCEL_REQUEST = 80_877_102;
const SSL_REQUEST = 80_877_103;
const GSS_REQUEST = 80_877_104;

const STARTUP: Framing = {
  headerBytes: 4,
  lengthAt(bytes, offset) {
    const length = bytes.readUInt32BE(offset);
    if (length < 8 || length > MAX_STARTUP_BYTES) throw new Error('not a login to PostgreSQL');
    return length;
  },
};

/** The response to a request for encryption. */
const ONE_BYTE: Framing = { headerBytes: 1, lengthAt: () => 1 };

interface PreparedStatement {
  readonly text: string;
  parameterTypes: readonly number[];
  columns: readonly PostgresColumn[];
}

/** A statement with its parameters. A simple query has a portal of its own. */
interface Portal {
  readonly prepared: PreparedStatement;
  readonly parameters: readonly string[];
  readonly formats: readonly number[];
  /** Set if the client sent a Describe for the portal itself. */
  columns?: readonly PostgresColumn[];
}

type Request =
  | { readonly type: 'sync' | 'close' | 'copyEnd' }
  | { readonly type: 'bind' | 'describe' | 'execute' | 'query'; readonly portal: Portal }
  | { readonly type: 'describeStatement'; readonly portal: Portal }
  | { readonly type: 'parse'; readonly portal: Portal; readonly undo: () => void };

const portalOf = (prepared: PreparedStatement): Portal => ({
  prepared,
  parameters: [],
  formats: [],
});
const preparedOf = (text: string): PreparedStatement => ({ text, parameterTypes: [], columns: [] });

const statementOf = ({ prepared, parameters }: Portal): StatementEvent => ({
  type: 'statement',
  text: prepared.text,
  parameters,
});

/** A single format code applies to all values. */
const isBinaryAt = (formats: readonly number[], index: number): boolean =>
  formats[formats.length === 1 ? 0 : index] === 1;

const errorText = ({ severity, code, message }: PostgresError): string =>
  oneLine(`${severity} ${code}: ${message}`);

/** `ROLLBACK TO` also has the tag `ROLLBACK`, but the transaction continues. */
const TO_SAVEPOINT = /\brollback\s+((work|transaction)\s+)?to\b/i;

/** Accumulates the server's response to the oldest pending statement. */
class Response {
  readonly summary = new ResultSummary();
  rows = new RowSummary();
  outcome: ResultEvent['outcome'] = 'ok';

  complete(tag: string, hasColumns: boolean): void {
    const { rows } = this;
    if (hasColumns && /^(SELECT|FETCH|SHOW)\b/.test(tag)) this.summary.add(rows.text);
    else this.summary.add(rows.isEmpty ? tag : `${tag}: ${rows.text}`);
    this.rows = new RowSummary();
  }

  fail(text: string): void {
    this.summary.add(text);
    this.outcome = 'error';
  }

  get result(): ResultEvent {
    return { type: 'result', text: this.summary.text, outcome: this.outcome };
  }
}

export class PostgresDecoder extends BaseDecoder {
  readonly #client = new FrameSplitter(STARTUP, MAX_DECODED_BYTES);
  readonly #server = new FrameSplitter(MESSAGES, MAX_DECODED_BYTES);
  readonly #statements = new Map<string, PreparedStatement>();
  readonly #portals = new Map<string, Portal>();
  readonly #pending = new PendingQueue<Request>();
  #response = new Response();
  /** The response is complete, but the commit at the next Sync may yet fail. */
  #awaitsCommit = false;
  /** The latest statement that was parsed, until it is executed. */
  #unexecuted: PreparedStatement | undefined;
  /**
   * Set while the server skips requests. `reported` is a statement whose events were emitted before the client sent its
   * Execute.
   */
  #skipping: { reported: PreparedStatement | undefined } | undefined;
  #isCopyingIn = false;
  #isReplication = false;

  protected override get isPreparing(): boolean {
    return this.#pending.at(0) !== undefined;
  }

  protected readClient(bytes: Buffer): void {
    this.#client.read(bytes, (frame) => {
      if (this.#client.framing === STARTUP) this.#onStartup(new Cursor(frame, 4));
      else if (!this.#isReplication)
        this.#onRequest(typeOf(frame), new Cursor(frame, HEADER_BYTES));
    });
  }

  protected readServer(bytes: Buffer): void {
    this.#server.read(bytes, (frame) => {
      const type = typeOf(frame);
      const body = new Cursor(frame, HEADER_BYTES);
      if (this.#server.framing === ONE_BYTE) {
        if (type !== 'N') throw new Error('the connection is encrypted');
        this.#server.framing = MESSAGES;
        this.emitProtocol('no encryption');
      } else if (type === 'K') this.session = body.uintBE(4);
      else if (!this.#isReplication) this.#onResponse(type, body);
      else if (type === 'E') this.emitProtocol(errorText(readError(body)));
      else if (type === 'W') this.emitProtocol('replication begins');
      else if (type === 'd' && body.peek() === 'w'.charCodeAt(0)) this.emitProtocol('replication');
    });
  }

  #onStartup(body: Cursor): void {
    const code = body.uintBE(4);
    if (code === SSL_REQUEST || code === GSS_REQUEST) {
      this.#server.framing = ONE_BYTE;
      this.emitProtocol('request for encryption');
    } else if (code === CANCEL_REQUEST) {
      this.stop(`cancel the statement of session ${body.uintBE(4)}`);
    } else if (code >>> 16 === 3) {
      const options = new Map<string, string>();
      while (body.peek()) options.set(body.string(), body.string());
      this.#isReplication = !/^(false|off|no|0)$/i.test(options.get('replication') ?? 'off');
      this.#client.framing = MESSAGES;
      const user = valueText(options.get('user') ?? '');
      this.emitProtocol(`login as ${user}${this.#isReplication ? ' for replication' : ''}`);
    } else throw new Error('not version 3 of the protocol');
  }

  #onRequest(type: string, body: Cursor): void {
    switch (type) {
      case 'Q':
        this.#execute('query', portalOf(preparedOf(sqlText(body.string()))));
        break;
      case 'F':
        this.#execute('query', portalOf(preparedOf(`call of function ${body.uintBE(4)}`)));
        break;
      case 'P':
        this.#onParse(body);
        break;
      case 'B':
        this.#onBind(body);
        break;
      case 'D':
        if (body.uintBE(1) === 'S'.charCodeAt(0)) {
          this.#request({ type: 'describeStatement', portal: portalOf(this.#statement(body)) });
        } else this.#request({ type: 'describe', portal: this.#portal(body) });
        break;
      case 'E':
        this.#execute('execute', this.#portal(body));
        break;
      case 'C':
        if (!this.#skipping) {
          const isStatement = body.uintBE(1) === 'S'.charCodeAt(0);
          (isStatement ? this.#statements : this.#portals).delete(body.string());
        }
        this.#request({ type: 'close' });
        break;
      case 'H':
      case 'S':
        if (this.#unexecuted) this.emitProtocol(oneLine(`prepare ${this.#unexecuted.text}`));
        this.#unexecuted = undefined;
        if (type === 'H' || this.#isCopyingIn) break;
        this.#skipping = undefined;
        this.#request({ type: 'sync' });
        break;
      case 'c':
      case 'f':
        if (!this.#isCopyingIn && this.hasOpenStatement) this.#request({ type: 'copyEnd' });
        this.#isCopyingIn = false;
        this.emitProtocol(type === 'c' ? 'end of the data to copy' : 'copy aborted');
        break;
      case 'p':
        this.emitProtocol('authentication');
        break;
      case 'X':
        this.emitProtocol('logout');
        break;
      case 'd':
        break;
      default:
        throw new Error('an unknown request');
    }
  }

  #request(request: Request): void {
    if (!this.#skipping) this.#pending.push(request);
  }

  /** The name may be unknown, because SQL's `PREPARE` and `DECLARE` also create statements and portals. */
  #statement(body: Cursor): PreparedStatement {
    const name = body.string();
    return this.#statements.get(name) ?? preparedOf(`EXECUTE ${valueText(name)}`);
  }

  #portal(body: Cursor): Portal {
    const name = body.string();
    return this.#portals.get(name) ?? portalOf(preparedOf(`FETCH FROM ${valueText(name)}`));
  }

  #onParse(body: Cursor): void {
    const name = body.string();
    const prepared = preparedOf(sqlText(body.string()));
    prepared.parameterTypes = readIntegers(body, 4);
    const replaced = this.#statements.get(name);
    // The server rejects a duplicate name, and keeps the older statement.
    const undo = () => {
      if (name !== '' && replaced && this.#statements.get(name) === prepared) {
        this.#statements.set(name, replaced);
      }
    };
    setBounded(this.#statements, name, prepared);
    this.#unexecuted = prepared;
    this.#request({ type: 'parse', portal: portalOf(prepared), undo });
  }

  #onBind(body: Cursor): void {
    const name = body.string();
    const prepared = this.#statement(body);
    const formats = readIntegers(body, 2);
    const count = body.remaining < 2 ? 0 : body.uintBE(2);
    const parameters = readValues(body, count)
      .slice(0, MAX_PARAMETERS)
      .map((value, i) => literalOf(value, prepared.parameterTypes[i] ?? 0, isBinaryAt(formats, i)));
    if (parameters.length < count) parameters.push(OMITTED);
    const portal = { prepared, parameters, formats: readIntegers(body, 2) };
    setBounded(this.#portals, name, portal);
    this.#request({ type: 'bind', portal });
  }

  #execute(type: 'query' | 'execute', portal: Portal): void {
    this.#unexecuted = undefined;
    if (this.#skipping?.reported === portal.prepared) {
      this.#skipping.reported = undefined;
      return;
    }
    this.emit(statementOf(portal));
    if (this.#skipping) this.emit(SKIPPED);
    else this.#pending.push({ type, portal });
  }

  #onResponse(type: string, body: Cursor): void {
    const request = this.#pending.at(0);
    const portal = request && 'portal' in request ? request.portal : undefined;
    switch (type) {
      case '1':
      case '2':
      case '3':
      case 'n':
        this.#next();
        break;
      case 't':
        if (portal) portal.prepared.parameterTypes = readIntegers(body, 4);
        break;
      case 'T':
        if (portal && request?.type === 'describeStatement') {
          portal.prepared.columns = readColumns(body);
        } else if (portal) {
          portal.columns = readColumns(body);
          portal.prepared.columns = portal.columns;
        }
        if (request?.type !== 'query') this.#next();
        break;
      case 'D':
        if (portal) this.#onRow(portal, body);
        break;
      case 'C':
        this.#onComplete(valueText(body.string()));
        break;
      case 'I':
        this.#onComplete('empty statement');
        break;
      case 'V':
        this.#onComplete('ok');
        break;
      case 's':
        this.#response.summary.add(`${this.#response.rows.text} (suspended)`);
        this.#endExecution();
        break;
      case 'G':
        this.#onCopyIn();
        break;
      case 'E':
        this.#onError(readError(body));
        break;
      case 'Z':
        this.#onReady(body.uintBE(1) !== 'I'.charCodeAt(0));
        break;
      default:
        this.#onUnrequested(type, body);
    }
  }

  #onUnrequested(type: string, body: Cursor): void {
    if (type === 'A') {
      body.skip(4);
      const channel = valueText(body.string());
      const payload = body.string();
      this.emit({ type: 'push', text: `NOTIFY ${channel}${payload && `, ${quoted(payload)}`}` });
    } else if (type === 'N') this.emitProtocol(errorText(readError(body)));
    else if (type === 'R' && body.uintBE(4) !== 0) this.emitProtocol('authentication');
    else if (!'RSvHdc'.includes(type)) throw new Error('an unknown response');
  }

  #next(): void {
    this.#pending.shift();
    while (this.#pending.at(0)?.type === 'copyEnd') this.#pending.shift();
  }

  #onRow(portal: Portal, body: Cursor): void {
    const { columns } = portal.prepared;
    this.#response.rows.add(columns, () =>
      readValues(body, Math.min(body.uintBE(2), MAX_PARAMETERS)).map((value, i) => {
        const isBinary = portal.columns?.[i]?.isBinary ?? isBinaryAt(portal.formats, i);
        return literalOf(value, columns[i]?.type ?? 0, isBinary);
      }),
    );
  }

  #onComplete(tag: string): void {
    const request = this.#pending.at(0);
    if (request?.type !== 'query' && request?.type !== 'execute') {
      throw new Error('a result without a statement');
    }
    const { text, columns } = request.portal.prepared;
    this.#response.complete(tag, columns.length > 0);
    if (tag === 'BEGIN' || tag === 'START TRANSACTION') this.isInTransaction = true;
    else if (tag === 'COMMIT' || (tag === 'ROLLBACK' && !TO_SAVEPOINT.test(text))) {
      if (this.isInTransaction) this.#response.outcome = tag === 'COMMIT' ? 'commit' : 'rollback';
      this.isInTransaction = false;
    }
    if (request.type === 'execute') this.#endExecution();
    else request.portal.prepared.columns = [];
  }

  #endExecution(): void {
    if (this.#pending.at(0)?.type !== 'execute') throw new Error('a result without a statement');
    this.#next();
    let index = 0;
    while (this.#pending.at(index)?.type === 'close') index++;
    this.#awaitsCommit = this.#pending.at(index)?.type === 'sync';
    if (!this.#awaitsCommit) this.#emitResult();
  }

  #emitResult(): void {
    this.emit(this.#response.result);
    this.#response = new Response();
    this.#awaitsCommit = false;
  }

  /** The server ignores a Sync while it reads the data. */
  #onCopyIn(): void {
    this.emitProtocol('ready to copy');
    const later: Request[] = [];
    for (let each = this.#pending.shift(); each; each = this.#pending.shift()) later.push(each);
    const end = later.findIndex(({ type }) => type === 'copyEnd');
    this.#isCopyingIn = end < 0;
    for (const [i, each] of later.entries()) {
      const isIgnored = i === end || (each.type === 'sync' && (end < 0 || i < end));
      if (!isIgnored) this.#pending.push(each);
    }
  }

  #onError(error: PostgresError): void {
    const text = errorText(error);
    const request = this.#pending.at(0);
    this.#isCopyingIn = false;
    if (this.#awaitsCommit || request?.type === 'query') {
      if (this.#awaitsCommit) this.#response = new Response();
      this.#response.fail(text);
      if (error.endsSession) this.#emitResult();
    } else if (request === undefined || request.type === 'sync') this.emit({ type: 'push', text });
    else this.#skipUntilSync(request, text);
    if (error.endsSession) this.#onSessionEnd();
  }

  /** An error in Parse or Bind is reported as the result of their statement. */
  #skipUntilSync(failed: Request, text: string): void {
    const failure: ResultEvent = { type: 'result', text, outcome: 'error' };
    let isReported = false;
    let reported: PreparedStatement | undefined;
    if (failed.type === 'parse') failed.undo();
    for (let each = this.#pending.at(0); each && each.type !== 'sync'; each = this.#pending.at(0)) {
      if (each.type === 'execute' || each.type === 'query') {
        this.emit(isReported ? SKIPPED : failure);
        isReported = true;
      }
      this.#pending.shift();
    }
    if (!isReported && 'portal' in failed && !this.hasOpenStatement) {
      this.emit(statementOf(failed.portal));
      this.emit(failure);
      reported = failed.portal.prepared;
    } else if (!isReported) this.emit({ type: 'push', text });
    this.#response = new Response();
    if (this.#pending.at(0) === undefined) this.#skipping = { reported };
  }

  #onSessionEnd(): void {
    while (this.#pending.shift());
    while (this.isBusy) this.emit(SKIPPED);
    this.#skipping = { reported: undefined };
    this.isInTransaction = false;
  }

  #onReady(isInTransaction: boolean): void {
    if (this.#awaitsCommit || this.#pending.at(0)?.type === 'query') this.#emitResult();
    else this.emitProtocol('ready');
    this.#next();
    this.isInTransaction = isInTransaction;
  }
}
