/** # Formats statements, values and rows for display */

const MAX_TEXT_LENGTH = 2000;
/** An ORM's WHERE comes after a long list of columns. */
const MAX_SQL_LENGTH = 8000;
export const MAX_VALUE_LENGTH = 100;
const MAX_ROW_LENGTH = 400;
const MAX_SUMMARY_PARTS = 8;
export const MAX_PARAMETERS = 100;
export const MAX_ROWS_SHOWN = 3;

/** Enough UTF-8 bytes for `MAX_VALUE_LENGTH` characters of any width. */
export const MAX_VALUE_BYTES = 4 * MAX_VALUE_LENGTH + 4;

export const OMITTED = '…';
export const HIDDEN_PASSWORD = '***';

export function truncate(text: string, maxLength = MAX_TEXT_LENGTH): string {
  if (text.length <= maxLength) return text;
  const start = text.slice(0, maxLength - 1).replace(/[\ud800-\udbff]$/, '');
  // Copy the text: a slice would keep the entire original string in memory.
  return Buffer.from(start + OMITTED).toString();
}

export const oneLine = (text: string, maxLength?: number): string =>
  truncate(text.replace(/\s{2,}|[^\S ]/g, ' ').trim(), maxLength);

const BEFORE_PASSWORD = [
  String.raw`password\s*\(\s*`,
  String.raw`password\s+(?:e|u&)?`,
  String.raw`identified\s+(?:by|(?:with|via)\s+\w+\s+(?:by|as|using))\s*`,
  String.raw`set\s+password\b[^='"]{0,100}=\s*`,
];
/** A literal within a literal has doubled quotes. Double quotes are a literal only in MariaDB, after IDENTIFIED. */
const LITERALS = [
  String.raw`''[^'\s]+''`,
  String.raw`'(?:[^'\\]|\\.|'')*'?`,
  String.raw`(?<!password\s+)"(?:[^"\\]|\\.|"")*"?`,
  String.raw`\$([a-z_]\w*|)\$[^]*?(?:\$\2\$|$)`,
];
const PASSWORD = new RegExp(`\\b(${BEFORE_PASSWORD.join('|')})(?:${LITERALS.join('|')})`, 'gi');

/** Hides passwords, as in `CREATE USER`. Line breaks stay, since they end comments. */
export const sqlText = (sql: string): string =>
  truncate(sql.replace(PASSWORD, `$1'${HIDDEN_PASSWORD}'`).trim(), MAX_SQL_LENGTH);

export const valueText = (text: string): string => oneLine(text, MAX_VALUE_LENGTH);

export const utf8Of = (bytes: Buffer): string => bytes.toString('utf8', 0, MAX_VALUE_BYTES);

export const hexOf = (bytes: Buffer): string =>
  valueText(`0x${bytes.toString('hex', 0, MAX_VALUE_LENGTH)}`);

const escaped = (character: string): string =>
  character === "'" ? "''" : JSON.stringify(character).slice(1, -1);

/** Formats an SQL string literal on one line. */
export const quoted = (text: string): string =>
  `'${truncate(text.replace(/['\p{Cc}]/gu, escaped), MAX_VALUE_LENGTH - 2)}'`;

export const isBinary = (text: string): boolean =>
  /[^\P{Cc}\t\r\n]|\ufffd(?!$)|^\ufffd/u.test(text);

/** For bytes that may or may not be text. */
export function quotedOrHex(bytes: Buffer): string {
  const text = utf8Of(bytes);
  return isBinary(text) ? hexOf(bytes) : quoted(text);
}

/** Returns the shortest decimal that rounds to this single-precision number. */
export function floatText(value: number): string {
  const candidates = [6, 7, 8].map((digits) => Number(value.toPrecision(digits)));
  return String(candidates.find((each) => Math.fround(each) === value) ?? value);
}

/** Counts the rows of a result, and keeps the first few. */
export class RowSummary {
  readonly #shown: string[] = [];
  #count = 0;

  /** `valuesOf` is only called for a row that is shown. It may return fewer values than there are columns. */
  add(columns: readonly { readonly name: string }[], valuesOf: () => readonly string[]): void {
    if (++this.#count > MAX_ROWS_SHOWN) return;
    const fields = valuesOf().map((value, i) => `${columns[i]?.name ?? i + 1}: ${value}`);
    if (fields.length < columns.length) fields.push(OMITTED);
    this.#shown.push(`{${truncate(fields.join(', '), MAX_ROW_LENGTH)}}`);
  }

  get isEmpty(): boolean {
    return this.#count === 0;
  }

  get text(): string {
    const rows = this.#shown.join(', ');
    if (this.#count <= 1) return rows || '0 rows';
    return `${this.#count} rows: ${rows}${this.#count > MAX_ROWS_SHOWN ? `, ${OMITTED}` : ''}`;
  }
}

/** The results of several statements that were sent as one: the first few, and always the last. */
export class ResultSummary {
  readonly #parts: string[] = [];

  add(text: string): void {
    if (this.#parts.length === MAX_SUMMARY_PARTS) this.#parts.splice(-2, 2, OMITTED);
    this.#parts.push(text);
  }

  get text(): string {
    const last = this.#parts.at(-1) ?? '';
    const earlier = this.#parts.slice(0, -1).map((part) => truncate(part, 2 * MAX_VALUE_LENGTH));
    return truncate([...earlier, last].join('; '));
  }
}
