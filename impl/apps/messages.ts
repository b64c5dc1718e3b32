/**
 * # Application messages
 *
 * A table has one row for each message of an application, with its number and its fields in order. Both the types and
 * the encoding are derived from it. A message is encoded as its number followed by its fields, with no trailing bytes.
 * Lengths and counts in the input are not trusted: they are checked against the available bytes.
 */
import { requireBytes } from '../client/caller.ts';
import { allocatePadded, LONG_BYTES } from '../framework/allocate.ts';
import { readBytes } from '../framework/byteStrings.ts';
import {
  type ByteString,
  readInt32,
  type StoredValue,
  toStoredValue,
  writeField,
} from './fields.ts';

/** Encodes a value of type `Written` and decodes it as type `Read`. */
export interface FieldCodec<Written, Read> {
  /** Returns the encoded size in bytes. Throws a TypeError if the value cannot be encoded. */
  readonly size: (value: Written) => number;
  /** Writes the value at `offset` and returns the end offset. The buffer must be large enough. */
  readonly write: (value: Written, bytes: Buffer, offset: number) => number;
  /** Reads a value. On malformed input it marks the reader as failed, and the result is meaningless. */
  readonly read: (input: MessageReader) => Read | undefined;
}

type Fields = Readonly<Record<string, FieldCodec<never, unknown>>>;

/** A message's number is never reused, because programs of all releases read it. */
export interface MessageSchema {
  readonly number: number;
  readonly fields: Fields;
  /** The first version of the application that can read the message. Defaults to 1. */
  readonly since?: number;
}

/** Message schemas by type. */
export type MessageTable = Readonly<Record<string, MessageSchema>>;

type Written<Field> = Field extends FieldCodec<infer Value, unknown> ? Value : never;
type Read<Field> = Field extends FieldCodec<never, infer Value> ? Value : never;

/** A message of the table, as passed to the encoder. */
export type OutgoingMessage<Table extends MessageTable> = {
  [Type in keyof Table]: { readonly type: Type } & {
    readonly [Name in keyof Table[Type]['fields']]: Written<Table[Type]['fields'][Name]>;
  };
}[keyof Table];

/** A message of the table, as returned by the decoder. */
export type IncomingMessage<Table extends MessageTable> = {
  [Type in keyof Table]: { readonly type: Type } & {
    readonly [Name in keyof Table[Type]['fields']]: Read<Table[Type]['fields'][Name]>;
  };
}[keyof Table];

/** Length-prefixed bytes. Strings are written in the given encoding. */
export const field = <Written extends string | Uint8Array, Read>(
  encoding: 'utf8' | 'latin1',
  read: (input: MessageReader) => Read,
): FieldCodec<Written, Read> => ({
  size: (value) =>
    4
    + (encoding === 'utf8' && typeof value === 'string' ? Buffer.byteLength(value) : value.length),
  write: (value, bytes, offset) => writeField(value, encoding, bytes, offset),
  read,
});

/** Bytes, or a string to be encoded as UTF-8. See the example of {@link StoreClient}. */
export type Text = string | Uint8Array;

/** A field of {@link Text} supplied by a client, which is validated before it is encoded. */
export const text = <Read>(read: (input: MessageReader) => Read): FieldCodec<Text, Read> => {
  const { size, ...others } = field<Text, Read>('utf8', read);
  return { ...others, size: (value) => size(requireText(value)) };
};

function requireText(value: Text): Text {
  if (typeof value !== 'string') requireBytes('A key or a value that is not a string', value);
  // UTF-8 would replace a lone surrogate with another character, which could turn one key into another.
  else if (!value.isWellFormed()) throw new TypeError('a string must not contain a lone surrogate');
  return value;
}

export const INTEGER: FieldCodec<bigint, bigint> = {
  size: () => 8,
  write: (value, bytes, offset) => bytes.writeBigInt64BE(BigInt(value), offset),
  read: (input) => input.i64(),
};

/** From 0 to 2⁵³ − 1, in eight bytes. */
export const NATURAL: FieldCodec<number, number> = {
  size(value) {
    if (Number.isSafeInteger(value) && value >= 0) return 8;
    throw new TypeError(`${value} is not a whole number from 0 to ${Number.MAX_SAFE_INTEGER}`);
  },
  write: (value, bytes, offset) =>
    bytes.writeUInt32BE(value % 2 ** 32, bytes.writeUInt32BE(Math.floor(value / 2 ** 32), offset)),
  read(input) {
    const number = input.i32() * 2 ** 32 + (input.i32() >>> 0);
    return Number.isSafeInteger(number) && number >= 0 ? number : input.fail();
  },
};

export const COUNT: FieldCodec<number, number> = {
  size: () => 4,
  write: (value, bytes, offset) => bytes.writeInt32BE(value, offset),
  read: (input) => input.i32(),
};

export const BOOLEAN: FieldCodec<boolean, boolean> = {
  size: () => 4,
  write: (value, bytes, offset) => bytes.writeInt32BE(value ? 1 : 0, offset),
  read: (input) => input.i32() !== 0,
};

/** The maximum number of elements in one list of a message. */
export const MAX_LIST_LENGTH = 10_000;

/** The maximum number of elements in all lists of a message together. */
const MAX_ELEMENTS = 3 * MAX_LIST_LENGTH;

export const list = <Written, Read>({
  size,
  write,
  read,
}: FieldCodec<Written, Read>): FieldCodec<readonly Written[], readonly Read[]> => ({
  size: (value) => value.reduce((sum, each) => sum + size(each), 4),
  write: (value, bytes, offset) =>
    value.reduce((end, each) => write(each, bytes, end), bytes.writeInt32BE(value.length, offset)),
  read(input) {
    const length = input.i32();
    input.elements += length;
    if (length < 0 || length > MAX_LIST_LENGTH || input.elements > MAX_ELEMENTS)
      return input.fail();
    const elements: Read[] = [];
    while (elements.length < length) {
      const element = read(input);
      if (element === undefined || input.hasFailed) return undefined;
      elements.push(element);
    }
    return elements;
  },
});

/** A codec for any message of the table: its number, then its fields. */
export function oneOf<Table extends MessageTable>(
  table: Table,
): FieldCodec<OutgoingMessage<Table>, IncomingMessage<Table>> {
  const rows = Object.entries(table).map(([type, { number, since = 1, fields }]) => ({
    type,
    number,
    since,
    fields: Object.entries(fields).map(([name, codec]) => ({
      name,
      codec: codec as FieldCodec<unknown, unknown>,
    })),
  }));
  type TableRow = (typeof rows)[number];
  const byType = new Map<keyof Table, TableRow>(rows.map((row) => [row.type, row]));
  const byNumber = new Map(rows.map((row) => [row.number, row]));
  return {
    size(message: Readonly<Record<string, unknown>> & OutgoingMessage<Table>) {
      const row = byType.get(message.type);
      if (row === undefined)
        throw new TypeError(
          `The type ${String(message.type)} is unknown here; use one of ${[...byType.keys()].join(', ')}`,
        );
      let size = 4;
      for (const { name, codec } of row.fields) size += codec.size(message[name]);
      return size;
    },
    write(message: Readonly<Record<string, unknown>> & OutgoingMessage<Table>, bytes, offset) {
      const { number, fields } = byType.get(message.type) as TableRow;
      let end = bytes.writeInt32BE(number, offset);
      for (const { name, codec } of fields) end = codec.write(message[name], bytes, end);
      return end;
    },
    read(input) {
      const row = byNumber.get(input.i32());
      if (row === undefined || row.since > input.version) return input.fail();
      const message: Record<string, unknown> = { type: row.type };
      for (const { name, codec } of row.fields) message[name] = codec.read(input);
      return message as IncomingMessage<Table>;
    },
  };
}

/** Encodes a value. Throws if `size` does. */
export function encode<Written>(
  { size, write }: FieldCodec<Written, unknown>,
  value: Written,
): Buffer {
  const bytes = allocatePadded(size(value));
  write(value, bytes, 0);
  return bytes;
}

/** Decodes all of `bytes`. Returns `undefined` if they are not a message that this version can read. */
export function decode<Read>(
  { read }: FieldCodec<never, Read>,
  bytes: Uint8Array,
  version?: number,
): Read | undefined {
  const input = new MessageReader(bytes, version);
  const value = read(input);
  return input.isConsumed ? value : undefined;
}

/** Reads values in sequence. Once a read has failed, all later reads fail too. */
export class MessageReader {
  readonly version: number;
  /** The number of list elements seen so far. */
  elements = 0;
  readonly #bytes: Uint8Array;
  /** Cached, because the getter is slow. */
  #buffer: ArrayBufferLike | undefined;
  #offset = 0;

  constructor(bytes: Uint8Array, version = 0x3fff_ffff) {
    this.version = version;
    this.#bytes = bytes;
  }

  /** True if no read failed and no bytes remain. */
  get isConsumed(): boolean {
    return this.#offset === this.#bytes.length;
  }

  get hasFailed(): boolean {
    return this.#offset > this.#bytes.length;
  }

  fail(): undefined {
    // Not `Infinity`: V8 would store all offsets as doubles, and deoptimise the reads again and again.
    this.#offset = this.#bytes.length + 1;
  }

  i32(): number {
    const start = this.#advance(4);
    return start === undefined ? 0 : readInt32(this.#bytes, start);
  }

  i64(): bigint {
    return (BigInt(this.i32()) << 32n) | BigInt(this.i32() >>> 0);
  }

  field(): Buffer {
    const start = this.#advance(this.i32());
    if (start === undefined) return EMPTY;
    return Buffer.from(this.#bytes.buffer, this.#bytes.byteOffset + start, this.#offset - start);
  }

  /** Like `field`, but faster. */
  view(): Uint8Array {
    const start = this.#advance(this.i32());
    if (start === undefined) return EMPTY;
    this.#buffer ??= this.#bytes.buffer;
    return new Uint8Array(this.#buffer, this.#bytes.byteOffset + start, this.#offset - start);
  }

  /** Reads a field as a string with one character per byte. */
  string(): ByteString {
    const start = this.#advance(this.i32());
    return start === undefined ? '' : readBytes(this.#bytes, start, this.#offset);
  }

  /** Reads a field as a stored value. A short one needs no view. */
  storedValue(): StoredValue {
    return this.#bytes.length < LONG_BYTES.value ? this.string() : toStoredValue(this.field());
  }

  /** Consumes `length` bytes and returns their start offset, or fails if too few remain. */
  #advance(length: number): number | undefined {
    const start = this.#offset;
    const isAvailable = length >= 0 && start + length <= this.#bytes.length;
    if (!isAvailable) return this.fail();
    this.#offset = start + length;
    return start;
  }
}

const EMPTY = Buffer.alloc(0);
