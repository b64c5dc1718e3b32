/** # Parses the packets and responses of MariaDB's protocol */
import { Cursor, FrameSplitter, type Framing } from './bytes.ts';

const HEADER_BYTES = 4;
const MAX_PAYLOAD_BYTES = 0xff_ffff;

const PACKETS: Framing = {
  headerBytes: HEADER_BYTES,
  lengthAt: (bytes, offset) => HEADER_BYTES + bytes.readUIntLE(offset, 3),
};

export const CAPABILITY = {
  mysql: 1,
  connectWithDatabase: 1 << 3,
  compress: 1 << 5,
  protocol41: 1 << 9,
  ssl: 1 << 11,
  transactions: 1 << 13,
  secureConnection: 1 << 15,
  pluginAuth: 1 << 19,
  connectAttributes: 1 << 20,
  deprecateEof: 1 << 24,
} as const;

/** MariaDB-specific capabilities, which have a separate 32-bit field. */
export const EXTENSION = { extendedMetadata: 1 << 3, cacheMetadata: 1 << 4 } as const;

export const STATUS = { inTransaction: 1, moreResults: 1 << 3, cursorExists: 1 << 6 } as const;

/** The first byte of a response. */
export const OK = 0x00;
export const ERROR = 0xff;
const LOCAL_FILE = 0xfb;
const EOF = 0xfe;

export const COMMAND = {
  quit: 0x01,
  use: 0x02,
  query: 0x03,
  fieldList: 0x04,
  ping: 0x0e,
  changeUser: 0x11,
  binlogDump: 0x12,
  prepare: 0x16,
  execute: 0x17,
  sendLongData: 0x18,
  close: 0x19,
  fetch: 0x1c,
  resetConnection: 0x1f,
  bulkExecute: 0xfa,
} as const;

export interface Capabilities {
  readonly flags: number;
  readonly extensions: number;
}

/** Delivers the first bytes of each payload. Skips the continuation packets of payloads of 16 MB or more. */
export class PacketReader {
  readonly #frames: FrameSplitter;
  #isContinued = false;

  constructor(maxBytes: number) {
    this.#frames = new FrameSplitter(PACKETS, maxBytes);
  }

  read(chunk: Buffer, onPacket: (payload: Buffer, sequence: number) => void): void {
    this.#frames.read(chunk, (frame, length) => {
      if (!this.#isContinued) onPacket(frame.subarray(HEADER_BYTES), frame.readUInt8(3));
      this.#isContinued = length === HEADER_BYTES + MAX_PAYLOAD_BYTES;
    });
  }
}

export function packet(sequence: number, ...parts: readonly (string | Buffer)[]): Buffer {
  const payload = parts.map((part) => (typeof part === 'string' ? Buffer.from(part) : part));
  const bytes = Buffer.concat([Buffer.from([0, 0, 0, sequence]), ...payload]);
  bytes.writeUIntLE(bytes.length - HEADER_BYTES, 0, 3);
  return bytes;
}

/** Reads a length-encoded integer: one byte below 0xfc, or 0xfc, 0xfd or 0xfe followed by 2, 3 or 8 bytes. */
function readLength(body: Cursor): number {
  const first = body.uintLE(1);
  if (first < 0xfc) return first;
  if (first < 0xfe) return body.uintLE(first - 0xfa);
  return body.uintLE(4) + body.uintLE(4) * 2 ** 32;
}

export const readString = (body: Cursor): Buffer => body.bytes(readLength(body));

export interface MariadbError {
  readonly code: number;
  readonly message: string;
}

export function errorOf(payload: Buffer): MariadbError {
  const hasSqlState = payload[3] === '#'.charCodeAt(0);
  return { code: payload.readUInt16LE(1), message: payload.toString('utf8', hasSqlState ? 9 : 3) };
}

/** Reads the server's first packet. */
export function handshakeOf(payload: Buffer): Capabilities & { readonly session: number } {
  const body = new Cursor(payload);
  if (body.uintLE(1) !== 10) throw new Error('not a MariaDB handshake');
  body.string(); // The server's version.
  const session = body.uintLE(4);
  body.skip(9); // The start of the authentication seed (8 bytes), and a filler (1).
  const low = body.uintLE(2);
  body.skip(3); // The default collation (1), and the status flags (2).
  const flags = low | (body.uintLE(2) << 16);
  body.skip(7); // The length of the authentication data (1), and a filler (6).
  // A MySQL server sets the `mysql` flag, and has more filler here. MariaDB clears it, and sends its extensions.
  return { session, flags, extensions: flags & CAPABILITY.mysql ? 0 : body.uintLE(4) };
}

export interface MariadbColumn {
  readonly name: string;
  readonly type: number;
  readonly isUnsigned: boolean;
  readonly isJson: boolean;
}

const UNSIGNED = 1 << 5;
const MAX_COLUMNS = 4096;
const MAX_NAME_BYTES = 256;

function columnOf(payload: Buffer, { extensions }: Capabilities): MariadbColumn {
  const body = new Cursor(payload);
  // The catalog, the schema, and two names of the table.
  for (let i = 0; i < 4; i++) readString(body);
  const name = readString(body).toString('utf8', 0, MAX_NAME_BYTES);
  readString(body);
  const isJson =
    (extensions & EXTENSION.extendedMetadata) !== 0 && readString(body).includes('json');
  body.skip(7); // The length of the fixed fields (1), the character set (2), the column's size (4).
  return { name, type: body.uintLE(1), isUnsigned: (body.uintLE(2) & UNSIGNED) !== 0, isJson };
}

/** A generator that parses one response. It is resumed with each payload. */
export type ResponseParser<Result = void> = Generator<void, Result, Buffer>;

export interface Completion {
  readonly affectedRows: number;
  readonly insertId: number;
  readonly status: number;
}

function completionOf(payload: Buffer, { flags }: Capabilities): Completion {
  if (payload[0] === EOF && !(flags & CAPABILITY.deprecateEof)) {
    return { affectedRows: 0, insertId: 0, status: payload.readUInt16LE(3) };
  }
  const body = new Cursor(payload, 1);
  return { affectedRows: readLength(body), insertId: readLength(body), status: body.uintLE(2) };
}

/**
 * True for the packet that ends a list of rows or columns. A row starts with the same byte if its first value has 16 MB
 * or more. `PacketReader` may cut such a row to just under 64 KB, so the limit on the length is lower still.
 */
export const isEof = (payload: Buffer): boolean => payload[0] === EOF && payload.length < 0xff00;

export function* readColumns(
  count: number,
  capabilities: Capabilities,
): ResponseParser<MariadbColumn[]> {
  if (count > MAX_COLUMNS) throw new Error('a result with too many columns');
  const columns: MariadbColumn[] = [];
  while (columns.length < count) columns.push(columnOf(yield, capabilities));
  return columns;
}

export interface ResultListener {
  /** `columns` is undefined if the server relies on the client's cached metadata. */
  onColumns(columns: readonly MariadbColumn[] | undefined): void;
  onRow(payload: Buffer): void;
  onCompletion(completion: Completion): void;
  onFileRequest?(): void;
}

/** Reads rows and the packet after them. */
export function* readRows(
  capabilities: Capabilities,
  listener: ResultListener,
): ResponseParser<Completion | MariadbError> {
  for (;;) {
    const payload = yield;
    if (payload[0] === ERROR) return errorOf(payload);
    if (isEof(payload)) return completionOf(payload, capabilities);
    listener.onRow(payload);
  }
}

function* readResult(
  capabilities: Capabilities,
  listener: ResultListener,
): ResponseParser<Completion | MariadbError> {
  let payload = yield;
  if (payload[0] === LOCAL_FILE) {
    listener.onFileRequest?.();
    payload = yield;
  }
  if (payload[0] === ERROR) return errorOf(payload);
  if (payload[0] === OK || isEof(payload)) return completionOf(payload, capabilities);
  const body = new Cursor(payload);
  const count = readLength(body);
  const isCached = capabilities.extensions & EXTENSION.cacheMetadata && body.peek() === 0;
  listener.onColumns(isCached ? undefined : yield* readColumns(count, capabilities));
  if (!(capabilities.flags & CAPABILITY.deprecateEof)) {
    const completion = completionOf(yield, capabilities);
    if (completion.status & STATUS.cursorExists) return completion;
  }
  return yield* readRows(capabilities, listener);
}

/** Reads all results of a query, and returns the error that ends them, if any. */
export function* readResults(
  capabilities: Capabilities,
  listener: ResultListener,
): ResponseParser<MariadbError | undefined> {
  for (;;) {
    const end = yield* readResult(capabilities, listener);
    if ('code' in end) return end;
    listener.onCompletion(end);
    if (!(end.status & STATUS.moreResults)) return undefined;
  }
}
