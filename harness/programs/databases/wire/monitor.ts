/** # Limits and helpers shared by the monitors of all protocols */
import { NO_BYTES } from './bytes.ts';
import type { MonitorExchange, Query, QueryResult } from './wire.ts';

export const MAX_RESULT_ROWS = 100_000;
/** Below MariaDB's maximum packet size, so that a truncated row always counts as too large. */
export const MAX_RESULT_BYTES = 15 * 1024 * 1024;
export const QUERY_TIMEOUT_MS = 1000;
export const MONITOR_NAME = 'ironfleet';

export type FailedQuery = Extract<QueryResult, { failure: string }>;

export const TOO_LARGE: FailedQuery = {
  failure: 'error',
  message: `the result has more than ${MAX_RESULT_ROWS} rows or ${MAX_RESULT_BYTES >> 20} MB; select less`,
};

export const isSql = (query: Query): query is string =>
  typeof query === 'string' && !query.includes('\0');

export const NOT_SQL: FailedQuery = {
  failure: 'error',
  message: 'a query for this server must be an SQL string without zero bytes',
};

export const NOT_A_QUERY: FailedQuery = {
  failure: 'writes',
  message: 'not a read-only query: write a SELECT without INTO',
};

/** Comments that nest, or that MariaDB executes, do not match. */
const SPACE_OR_COMMENT = /[\s(]+|(?:--|#)[^\r\n]*\r?\n|\/\*(?!!|M!)(?:(?!\/\*|\*\/).)*\*\//sy;

/** Returns the first word of a statement, in lower case. */
export function firstKeyword(sql: string): string {
  let offset = 0;
  SPACE_OR_COMMENT.lastIndex = 0;
  while (SPACE_OR_COMMENT.test(sql)) offset = SPACE_OR_COMMENT.lastIndex;
  return /^\w*/.exec(sql.slice(offset, offset + 20))?.[0].toLowerCase() ?? '';
}

/** Allows only queries: even in a read-only transaction, other statements could end it or change the session. */
export const isSqlQuery = (sql: string): boolean =>
  ['select', 'with', 'values', 'table', 'show'].includes(firstKeyword(sql));

/** True for a procedure, an anonymous block, and several statements with a commit between them. */
export const mayCommitWithin = (sql: string): boolean =>
  ['call', 'do'].includes(firstKeyword(sql)) || /\bcommit\s*;\s*\w/i.test(sql);

/** Converts a decimal to a number if that loses no digits; otherwise returns the text. */
export function exactNumber(decimal: string): number | string {
  const value = Number(decimal);
  if (!(Math.abs(value) <= Number.MAX_SAFE_INTEGER)) return decimal;
  const digitsOf = (text: string) => text.replace(/e.*|\D/g, '').replace(/^0+|0+$/g, '');
  return digitsOf(String(value)) === digitsOf(decimal) ? value : decimal;
}

/** Bytes that are not UTF-8 become `0x…`, so that different values stay different. */
export function textOrHex(bytes: Buffer): string {
  const text = bytes.toString();
  const isText = !text.includes('\ufffd') || bytes.equals(Buffer.from(text));
  return isText ? text : `0x${bytes.toString('hex')}`;
}

export class RowCollector {
  readonly #names: readonly string[];
  readonly #rows: Record<string, unknown>[] = [];
  #bytes = 0;

  constructor(columns: readonly { readonly name: string }[]) {
    this.#names = columns.map(({ name }) => name);
  }

  get #isTooLarge(): boolean {
    return this.#bytes > MAX_RESULT_BYTES || this.#rows.length > MAX_RESULT_ROWS;
  }

  add(bytes: number, valuesOf: () => readonly unknown[]): void {
    this.#bytes += bytes;
    if (this.#isTooLarge) return;
    const values = valuesOf();
    this.#rows.push(Object.fromEntries(this.#names.map((name, i) => [name, values[i]])));
  }

  get result(): QueryResult {
    // Duplicate column names would overwrite each other in a row object.
    const repeated = this.#names.find((name, i) => this.#names.indexOf(name) !== i);
    if (repeated !== undefined) {
      return { failure: 'error', message: `two columns are named ${repeated}; rename one with AS` };
    }
    return this.#isTooLarge ? TOO_LARGE : { value: this.#rows };
  }
}

export function requireValue(result: QueryResult | undefined, errorPrefix: string): unknown {
  if (result !== undefined && 'value' in result) return result.value;
  throw new Error(`${errorPrefix}: ${result?.message ?? 'no response'}`);
}

export const lockWaitsOf = (rows: unknown): (readonly [number, number])[] =>
  Array.isArray(rows) ? rows.map(({ waiter, holder }) => [Number(waiter), Number(holder)]) : [];

/** A monitor's connection. Outgoing messages are buffered until a response is needed, so that they share a packet. */
export class MonitorChannel<Message> {
  readonly #parse: (bytes: Buffer, onMessage: (message: Message) => void) => void;
  #unsent: Buffer[] = [];
  #received: Message[] = [];

  constructor(parse: (bytes: Buffer, onMessage: (message: Message) => void) => void) {
    this.#parse = parse;
  }

  send(...messages: readonly Buffer[]): void {
    this.#unsent.push(...messages);
  }

  *receive(): MonitorExchange<Message> {
    for (;;) {
      const message = this.#received.pop();
      if (message !== undefined) return message;
      const unsent = this.#unsent.splice(0);
      const bytes = yield unsent.length === 0 ? NO_BYTES : Buffer.concat(unsent);
      this.#parse(bytes, (each) => this.#received.push(each));
      this.#received.reverse();
    }
  }
}
