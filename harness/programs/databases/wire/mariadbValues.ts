/** # Converts MariaDB values to literals for display and to data for specifications */
import { Cursor } from './bytes.ts';
import { type MariadbColumn, readString } from './mariadbPackets.ts';
import { exactNumber, textOrHex } from './monitor.ts';
import { floatText, MAX_PARAMETERS, OMITTED, quotedOrHex, utf8Of, valueText } from './text.ts';

type ValueType = Pick<MariadbColumn, 'type' | 'isUnsigned'>;

const TYPE = {
  oldDecimal: 0,
  tiny: 1,
  short: 2,
  long: 3,
  float: 4,
  double: 5,
  null: 6,
  timestamp: 7,
  longLong: 8,
  int24: 9,
  date: 10,
  time: 11,
  dateTime: 12,
  year: 13,
  bit: 16,
  decimal: 246,
} as const;

const INTEGER_BYTES: Readonly<Record<number, number>> = {
  [TYPE.tiny]: 1,
  [TYPE.short]: 2,
  [TYPE.year]: 2,
  [TYPE.long]: 4,
  [TYPE.int24]: 4,
  [TYPE.longLong]: 8,
};

const NULL_IN_TEXT = 0xfb;
/** Maximum encoded size of a length or a fixed-size value. */
const MAX_FIXED_BYTES = 13;

const isFloat = (type: number): boolean => type === TYPE.float || type === TYPE.double;
const isDecimal = (type: number): boolean =>
  type in INTEGER_BYTES || type === TYPE.decimal || type === TYPE.oldDecimal;

function textLiteral(bytes: Buffer | null, type: number | undefined): string {
  if (bytes === null) return 'NULL';
  const isNumber = type !== undefined && (isDecimal(type) || isFloat(type));
  return isNumber ? valueText(utf8Of(bytes)) : quotedOrHex(bytes);
}

const padded = (value: number, digits = 2): string => String(value).padStart(digits, '0');

/** Restores the trailing zero fields that the protocol omits. */
const withZeros = (bytes: Buffer): Buffer => Buffer.concat([bytes], MAX_FIXED_BYTES);

/** Formats the hours, minutes, seconds and microseconds that start at `offset`. */
function clockText(fields: Buffer, offset: number, days = 0): string {
  const [hours = 0, minutes = 0, seconds = 0] = fields.subarray(offset);
  const fraction = `.${padded(fields.readUInt32LE(offset + 3), 6)}`.replace(/\.?0*$/, '');
  return `${padded(24 * days + hours)}:${padded(minutes)}:${padded(seconds)}${fraction}`;
}

const dateText = (fields: Buffer): string =>
  `${padded(fields.readUInt16LE(), 4)}-${padded(fields.readUInt8(2))}-${padded(fields.readUInt8(3))}`;

function integerText(bytes: Buffer, size: number, isUnsigned: boolean): string {
  if (size === 8) return String(isUnsigned ? bytes.readBigUInt64LE() : bytes.readBigInt64LE());
  return String(isUnsigned ? bytes.readUIntLE(0, size) : bytes.readIntLE(0, size));
}

function readBinaryLiteral(body: Cursor, { type, isUnsigned }: ValueType): string {
  const size = INTEGER_BYTES[type];
  if (size !== undefined) return integerText(body.bytes(size), size, isUnsigned);
  switch (type) {
    case TYPE.null:
      return 'NULL';
    case TYPE.float:
      return floatText(body.bytes(4).readFloatLE());
    case TYPE.double:
      return String(body.bytes(8).readDoubleLE());
    case TYPE.date:
      return `'${dateText(withZeros(readString(body)))}'`;
    case TYPE.timestamp:
    case TYPE.dateTime: {
      const fields = withZeros(readString(body));
      return `'${dateText(fields)} ${clockText(fields, 4)}'`;
    }
    case TYPE.time: {
      const fields = withZeros(readString(body));
      return `'${fields[0] ? '-' : ''}${clockText(fields, 5, fields.readUInt32LE(1))}'`;
    }
    default:
      return textLiteral(readString(body), type);
  }
}

/** Returns a literal for each item, stopping where the packet was truncated. */
function literalsOf<Item>(
  items: readonly Item[],
  read: (item: Item, index: number) => string,
): string[] {
  const literals: string[] = [];
  try {
    for (const [i, item] of items.slice(0, MAX_PARAMETERS).entries()) literals.push(read(item, i));
  } catch {
    // The remaining values were truncated after a long one.
  }
  return literals;
}

const hasBit = (bitmap: Buffer, index: number): boolean =>
  ((bitmap[index >> 3] ?? 0) & (1 << (index & 7))) !== 0;

function readText(body: Cursor): Buffer | null {
  if (body.peek() !== NULL_IN_TEXT) return readString(body);
  body.skip(1);
  return null;
}

export function textRowLiterals(payload: Buffer, columns: readonly MariadbColumn[]): string[] {
  const body = new Cursor(payload);
  return literalsOf(columns, ({ type }) => textLiteral(readText(body), type));
}

/** The bitmap of nulls begins at its third bit. */
export function binaryRowLiterals(payload: Buffer, columns: readonly MariadbColumn[]): string[] {
  const body = new Cursor(payload, 1);
  const nulls = body.bytes((columns.length + 9) >> 3);
  return literalsOf(columns, (column, i) =>
    hasBit(nulls, i + 2) ? 'NULL' : readBinaryLiteral(body, column),
  );
}

/** The parameter state of a prepared statement, needed to decode its executions. */
export interface StatementParameters {
  count: number;
  /** Cached, because a client need not resend the types. */
  types: readonly ValueType[];
  /** Prefixes of the values sent with COM_STMT_SEND_LONG_DATA, by parameter index. */
  readonly longData: Map<number, string>;
}

function readTypes(body: Cursor, count: number): ValueType[] {
  const length = Math.max(0, Math.min(count, body.remaining >> 1));
  const types = Array.from({ length }, () => ({
    type: body.uintLE(1),
    isUnsigned: body.uintLE(1) >= 0x80,
  }));
  return types.slice(0, MAX_PARAMETERS);
}

/** Reads the rest of COM_STMT_EXECUTE, after the statement id. */
export function readParameters(body: Cursor, parameters: StatementParameters): string[] {
  const { count, longData } = parameters;
  if (count === 0) return [];
  body.skip(5);
  const nulls = body.bytes((count + 7) >> 3);
  if (body.remaining > 0 && body.uintLE(1) === 1) parameters.types = readTypes(body, count);
  const literals = literalsOf(
    parameters.types,
    (type, i) => longData.get(i) ?? (hasBit(nulls, i) ? 'NULL' : readBinaryLiteral(body, type)),
  );
  longData.clear();
  return literals.length < count ? [...literals, OMITTED] : literals;
}

const SENDS_TYPES = 128;
const INDICATORS = [undefined, 'NULL', 'DEFAULT', 'IGNORE'];

/** Reads the first row of COM_STMT_BULK_EXECUTE. */
export function readBulkParameters(body: Cursor, parameters: StatementParameters): string[] {
  if (body.uintLE(2) & SENDS_TYPES) parameters.types = readTypes(body, parameters.count);
  const literals = literalsOf(
    parameters.types,
    (type) => INDICATORS[body.uintLE(1)] ?? readBinaryLiteral(body, type),
  );
  return body.remaining === 0 ? literals : [...literals, OMITTED];
}

function dataOf(bytes: Buffer | null, { type, isJson }: MariadbColumn): unknown {
  if (bytes === null) return null;
  if (type === TYPE.bit) return exactNumber(String(BigInt(`0x0${bytes.toString('hex')}`)));
  const text = textOrHex(bytes);
  if (isDecimal(type)) return exactNumber(text);
  if (isFloat(type)) return Number(text);
  try {
    return isJson ? JSON.parse(text) : text;
  } catch {
    // The type JSON is a check constraint, which a session can turn off.
    return text;
  }
}

/** Converts a row in the text format to plain data. */
export function rowData(payload: Buffer, columns: readonly MariadbColumn[]): unknown[] {
  const body = new Cursor(payload);
  return columns.map((column) => dataOf(readText(body), column));
}
