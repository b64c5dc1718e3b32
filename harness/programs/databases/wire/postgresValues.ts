/** # Converts PostgreSQL values to literals for display and to data for specifications */
import { Cursor } from './bytes.ts';
import { exactNumber } from './monitor.ts';
import { readValues } from './postgresMessages.ts';
import { floatText, hexOf, OMITTED, quoted, quotedOrHex, utf8Of, valueText } from './text.ts';

interface Type {
  /** The object identifiers of the type, and of arrays of it. */
  readonly oids: readonly [number, number];
  readonly kind: 'boolean' | 'decimal' | 'float' | 'json' | 'string';
  /** Converts the binary format to the text format. May throw. */
  readonly textOf: (bytes: Buffer) => string;
}

const EPOCH_MS = Date.UTC(2000, 0, 1);
const DAY_MS = 86_400_000;

function timestampText(bytes: Buffer): string {
  const micros = bytes.readBigInt64BE();
  if (micros === 2n ** 63n - 1n) return 'infinity';
  if (micros === -(2n ** 63n)) return '-infinity';
  const fraction = ((micros % 1_000_000n) + 1_000_000n) % 1_000_000n;
  const iso = new Date(EPOCH_MS + Number((micros - fraction) / 1000n)).toISOString();
  const decimals = `.${String(fraction).padStart(6, '0')}`.replace(/\.?0*$/, '');
  return iso.slice(0, -5).replace('T', ' ') + decimals;
}

const dateText = (bytes: Buffer): string =>
  new Date(EPOCH_MS + bytes.readInt32BE() * DAY_MS).toISOString().slice(0, -14);

const uuidText = (bytes: Buffer): string =>
  bytes.toString('hex', 0, 16).replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');

const NOT_FINITE: Readonly<Record<number, string>> = { 12: 'NaN', 13: 'Infinity', 15: '-Infinity' };

/** The digits are of base 10,000, and `weight` is the exponent of the first. */
function numericText(bytes: Buffer): string {
  const count = bytes.readUInt16BE(0);
  const weight = bytes.readInt16BE(2);
  const sign = bytes.readUInt16BE(4) >> 12;
  const scale = Math.min(bytes.readUInt16BE(6), 100);
  const digitsAt = (i: number) =>
    String(i >= 0 && i < count ? bytes.readUInt16BE(8 + 2 * i) : 0).padStart(4, '0');
  const digits = (start: number, length: number) =>
    Array.from({ length: Math.min(length, 30) }, (_, i) => digitsAt(start + i)).join('');
  const integerPart = digits(0, weight + 1).replace(/^0+/, '') || '0';
  const fraction = digits(weight + 1, Math.ceil(scale / 4)).slice(0, scale);
  return NOT_FINITE[sign] ?? `${sign === 4 ? '-' : ''}${integerPart}${fraction && `.${fraction}`}`;
}

const KNOWN_TYPES: Readonly<Record<string, Type>> = {
  bool: { oids: [16, 1000], kind: 'boolean', textOf: (b) => (b.readUInt8() ? 't' : 'f') },
  int2: { oids: [21, 1005], kind: 'decimal', textOf: (b) => String(b.readInt16BE()) },
  int4: { oids: [23, 1007], kind: 'decimal', textOf: (b) => String(b.readInt32BE()) },
  int8: { oids: [20, 1016], kind: 'decimal', textOf: (b) => String(b.readBigInt64BE()) },
  oid: { oids: [26, 1028], kind: 'decimal', textOf: (b) => String(b.readUInt32BE()) },
  numeric: { oids: [1700, 1231], kind: 'decimal', textOf: numericText },
  float4: { oids: [700, 1021], kind: 'float', textOf: (b) => floatText(b.readFloatBE()) },
  float8: { oids: [701, 1022], kind: 'float', textOf: (b) => String(b.readDoubleBE()) },
  json: { oids: [114, 199], kind: 'json', textOf: utf8Of },
  jsonb: { oids: [3802, 3807], kind: 'json', textOf: (b) => utf8Of(b.subarray(1)) },
  char: { oids: [18, 1002], kind: 'string', textOf: utf8Of },
  name: { oids: [19, 1003], kind: 'string', textOf: utf8Of },
  text: { oids: [25, 1009], kind: 'string', textOf: utf8Of },
  bpchar: { oids: [1042, 1014], kind: 'string', textOf: utf8Of },
  varchar: { oids: [1043, 1015], kind: 'string', textOf: utf8Of },
  bytea: { oids: [17, 1001], kind: 'string', textOf: (b) => `\\x${hexOf(b).slice(2)}` },
  uuid: { oids: [2950, 2951], kind: 'string', textOf: uuidText },
  date: { oids: [1082, 1182], kind: 'string', textOf: dateText },
  timestamp: { oids: [1114, 1115], kind: 'string', textOf: timestampText },
  timestamptz: {
    oids: [1184, 1185],
    kind: 'string',
    textOf: (b) => timestampText(b).replace(/\d$/, '$&+00'),
  },
};

const TYPES = new Map(Object.values(KNOWN_TYPES).map((type) => [type.oids[0], type]));
const ELEMENT_TYPES = new Map(Object.values(KNOWN_TYPES).map((type) => [type.oids[1], type]));

/** The lowest OID of user-defined types. The binary format of an enum is its label. */
const FIRST_USER_OID = 16_384;
const MAX_ELEMENTS_SHOWN = 50;

/** An array of several dimensions is shown flat. */
function arrayText(bytes: Buffer, element: Type): string {
  const body = new Cursor(bytes);
  body.skip(8 + 8 * body.uintBE(4));
  const values = readValues(body, MAX_ELEMENTS_SHOWN);
  const texts = values.map((value) => (value === null ? 'NULL' : element.textOf(value)));
  return `{${texts.join(',')}${body.remaining === 0 ? '' : OMITTED}}`;
}

function textLiteral(text: string, oid: number): string {
  const kind = TYPES.get(oid)?.kind;
  if (kind === 'boolean' && (text === 't' || text === 'f')) return String(text === 't');
  // Drivers typically let the server infer the types of parameters.
  const mayBeNumber = oid === 0 || kind === 'decimal' || kind === 'float';
  const isNumber = mayBeNumber && /^-?(0|[1-9]\d*)(\.\d+)?(e[+-]\d+)?$/.test(text);
  return isNumber ? valueText(text) : quoted(text);
}

/** `oid` is 0 if the type is not known. */
export function literalOf(bytes: Buffer | null, oid: number, isBinary: boolean): string {
  if (bytes === null) return 'NULL';
  if (!isBinary) return textLiteral(utf8Of(bytes), oid);
  const type = TYPES.get(oid);
  const element = ELEMENT_TYPES.get(oid);
  try {
    if (type !== undefined) return textLiteral(type.textOf(bytes), oid);
    if (element !== undefined) return quoted(arrayText(bytes, element));
  } catch {
    // The value is malformed, which the server will report, or outside the range of a Date.
  }
  return oid >= FIRST_USER_OID || bytes.length === 0 ? quotedOrHex(bytes) : hexOf(bytes);
}

function scalarOf(text: string, type: Type | undefined): unknown {
  switch (type?.kind) {
    case 'boolean':
      return text === 't';
    case 'decimal':
      return exactNumber(text);
    case 'float':
      return Number(text);
    case 'json':
      return JSON.parse(text);
    default:
      return text;
  }
}

function arrayOf(text: string, element: Type): unknown {
  const stack: unknown[][] = [[]];
  const tokens = text
    .slice(text.indexOf('{'))
    .matchAll(/[{}]|"([^"\\]*(?:\\.[^"\\]*)*)"|[^{},]+/gs);
  for (const [token, inQuotes] of tokens) {
    if (token === '{') stack.push([]);
    else if (token === '}') stack.at(-2)?.push(stack.pop());
    else if (token === 'NULL') stack.at(-1)?.push(null);
    else stack.at(-1)?.push(scalarOf(inQuotes?.replace(/\\(.)/gs, '$1') ?? token, element));
  }
  return stack[0]?.[0];
}

/** Converts a value in the text format to plain data. */
export function dataOf(bytes: Buffer | null, oid: number): unknown {
  if (bytes === null) return null;
  const element = ELEMENT_TYPES.get(oid);
  const text = bytes.toString();
  return element === undefined ? scalarOf(text, TYPES.get(oid)) : arrayOf(text, element);
}
