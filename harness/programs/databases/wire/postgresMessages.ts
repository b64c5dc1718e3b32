/** # Messages of PostgreSQL's protocol, versions 3.0 and 3.2 */
import type { Cursor, Framing } from './bytes.ts';

export const HEADER_BYTES = 5;

/** The header is a type letter and a length that includes the length field itself. */
export const MESSAGES: Framing = {
  headerBytes: HEADER_BYTES,
  lengthAt(bytes, offset) {
    const length = bytes.readInt32BE(offset + 1);
    if (length < 4) throw new Error('a message with an impossible length');
    return 1 + length;
  },
};

export const typeOf = (message: Buffer): string => String.fromCharCode(message.readUInt8(0));

export interface PostgresColumn {
  readonly name: string;
  readonly type: number;
  readonly isBinary: boolean;
}

/** Reads a RowDescription. */
export function readColumns(body: Cursor): PostgresColumn[] {
  const columns: PostgresColumn[] = [];
  for (let count = body.uintBE(2); count > 0; count--) {
    const name = body.string();
    if (body.remaining < 18) break;
    body.skip(6);
    const type = body.uintBE(4);
    body.skip(6);
    columns.push({ name, type, isBinary: body.uintBE(2) === 1 });
  }
  return columns;
}

/** Reads the values of a DataRow or a Bind, stopping where the message was truncated. */
export function readValues(body: Cursor, count: number): (Buffer | null)[] {
  const values: (Buffer | null)[] = [];
  while (values.length < count && body.remaining >= 4) {
    const length = body.intBE(4);
    values.push(length < 0 ? null : body.bytes(length));
  }
  return values;
}

/** Reads a count, followed by that many integers of `size` bytes. */
export function readIntegers(body: Cursor, size: number): number[] {
  const count = body.remaining < 2 ? 0 : body.uintBE(2);
  const length = Math.min(count, Math.floor(body.remaining / size));
  return Array.from({ length }, () => body.uintBE(size));
}

export interface PostgresError {
  readonly severity: string;
  readonly code: string;
  readonly message: string;
  readonly endsSession: boolean;
}

/** Reads an ErrorResponse or a NoticeResponse. */
export function readError(body: Cursor): PostgresError {
  const fields = new Map<string, string>();
  while (body.peek()) fields.set(String.fromCharCode(body.uintBE(1)), body.string());
  const severity = fields.get('V') ?? fields.get('S') ?? 'ERROR';
  return {
    severity,
    code: fields.get('C') ?? '',
    message: fields.get('M') ?? '',
    endsSession: severity === 'FATAL' || severity === 'PANIC',
  };
}

/** Encodes a message. `type` is empty for the startup message. */
export function message(type: string, ...fields: readonly (string | Buffer)[]): Buffer {
  const parts = fields.map((each) => (typeof each === 'string' ? Buffer.from(`${each}\0`) : each));
  const bytes = Buffer.concat([Buffer.from(`${type}\0\0\0\0`), ...parts]);
  bytes.writeInt32BE(bytes.length - type.length, type.length);
  return bytes;
}

export function integer(value: number, size: number): Buffer {
  const bytes = Buffer.alloc(size);
  bytes.writeIntBE(value, 0, size);
  return bytes;
}
