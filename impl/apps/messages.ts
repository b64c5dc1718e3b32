/**
 * # Messages of applications
 *
 * A table has a row for each message of an application: its number, and its fields in their order. Its types and its
 * bytes follow from that. A message begins with its number, and nothing follows its fields. What it says about lengths
 * and counts is not believed before the bytes are there.
 */
import { requireBytes } from '../client/caller.ts';
import { allocatePadded } from '../framework/allocate.ts';
import { type ByteString, bufferOf, writeField } from './fields.ts';

/** How what a sender gives is written, and how the receiver reads it. */
export interface Codec<Given, Read> {
  /** How many bytes it takes. Throws a TypeError for what cannot be written. */
  readonly size: (given: Given) => number;
  /** Writes it at `at`, where there is room for it, and returns where it ends. */
  readonly write: (given: Given, bytes: Buffer, at: number) => number;
  /** Gives nothing, or anything, where there is no such thing; then the input has failed. */
  readonly read: (input: Input) => Read | undefined;
}

type Fields = Readonly<Record<string, Codec<never, unknown>>>;

/** The number is never given to another message: programs of all releases read it. */
export interface Row {
  readonly number: number;
  readonly fields: Fields;
  /** The first version of the application that can read it, if that is not 1. */
  readonly since?: number;
}

/** Messages by their types. */
export type Messages = Readonly<Record<string, Row>>;

type Given<Field> = Field extends Codec<infer Value, unknown> ? Value : never;
type Read<Field> = Field extends Codec<never, infer Value> ? Value : never;

/** One of these messages, as its sender gives it. */
export type Sent<Table extends Messages> = {
  [Type in keyof Table]: { readonly type: Type } & {
    readonly [Name in keyof Table[Type]['fields']]: Given<Table[Type]['fields'][Name]>;
  };
}[keyof Table];

/** One of these messages, as its receiver reads it. */
export type Received<Table extends Messages> = {
  [Type in keyof Table]: { readonly type: Type } & {
    readonly [Name in keyof Table[Type]['fields']]: Read<Table[Type]['fields'][Name]>;
  };
}[keyof Table];

/** Bytes, after their length. `encoding` says what the characters of a string stand for. */
export const field = <Given extends string | Uint8Array, Read>(
  encoding: 'utf8' | 'latin1',
  read: (input: Input) => Read,
): Codec<Given, Read> => ({
  size: (given) =>
    4
    + (encoding === 'utf8' && typeof given === 'string' ? Buffer.byteLength(given) : given.length),
  write: (given, bytes, at) => writeField(given, encoding, bytes, at),
  read,
});

/** Bytes, or a text that stands for its UTF-8. */
export type Text = string | Uint8Array;

/** Such a text, which a client gives. */
export const text = <Read>(read: (input: Input) => Read): Codec<Text, Read> => {
  const { size, ...others } = field<Text, Read>('utf8', read);
  return { ...others, size: (given) => size(requireText(given)) };
};

function requireText(given: Text): Text {
  if (typeof given !== 'string') requireBytes('A key or a value that is no string', given);
  // In UTF-8 it would become another character, and so perhaps another key.
  else if (LONE_SURROGATE.test(given)) throw new TypeError('half of a surrogate pair is no text');
  return given;
}

const LONE_SURROGATE = /\p{Surrogate}/u;

export const INTEGER: Codec<bigint, bigint> = {
  size: () => 8,
  write: (given, bytes, at) => bytes.writeBigInt64BE(BigInt(given), at),
  read: (input) => input.i64(),
};

/** From 0 to 2⁵³ − 1, in eight bytes. */
export const NATURAL: Codec<number, number> = {
  size(given) {
    if (Number.isSafeInteger(given) && given >= 0) return 8;
    throw new TypeError(`${given} is no whole number from 0 to ${Number.MAX_SAFE_INTEGER}`);
  },
  write: (given, bytes, at) =>
    bytes.writeUInt32BE(given % 2 ** 32, bytes.writeUInt32BE(Math.floor(given / 2 ** 32), at)),
  read(input) {
    const number = input.i32() * 2 ** 32 + (input.i32() >>> 0);
    return Number.isSafeInteger(number) && number >= 0 ? number : input.fail();
  },
};

export const COUNT: Codec<number, number> = {
  size: () => 4,
  write: (given, bytes, at) => bytes.writeInt32BE(given, at),
  read: (input) => input.i32(),
};

export const YES_OR_NO: Codec<boolean, boolean> = {
  size: () => 4,
  write: (given, bytes, at) => bytes.writeInt32BE(given ? 1 : 0, at),
  read: (input) => input.i32() !== 0,
};

/** How many elements there may be in one list of a message. */
export const LONGEST_LIST = 10_000;

/** And in all of its lists. */
const MOST_ELEMENTS = 3 * LONGEST_LIST;

export const list = <Given, Read>({
  size,
  write,
  read,
}: Codec<Given, Read>): Codec<readonly Given[], readonly Read[]> => ({
  size: (given) => given.reduce((sum, each) => sum + size(each), 4),
  write: (given, bytes, at) =>
    given.reduce((end, each) => write(each, bytes, end), bytes.writeInt32BE(given.length, at)),
  read(input) {
    const length = input.i32();
    input.elements += length;
    if (length < 0 || length > LONGEST_LIST || input.elements > MOST_ELEMENTS) return input.fail();
    const elements: Read[] = [];
    while (elements.length < length) {
      const element = read(input);
      if (element === undefined || input.hasFailed) return undefined;
      elements.push(element);
    }
    return elements;
  },
});

/** A message of one of these types: its number and its fields. */
export function oneOf<Table extends Messages>(table: Table): Codec<Sent<Table>, Received<Table>> {
  const rows = Object.entries(table).map(([type, { number, since = 1, fields }]) => ({
    type,
    number,
    since,
    fields: Object.entries(fields).map(([name, codec]) => ({
      name,
      codec: codec as Codec<unknown, unknown>,
    })),
  }));
  type Row = (typeof rows)[number];
  const byType = new Map<keyof Table, Row>(rows.map((row) => [row.type, row]));
  const byNumber = new Map(rows.map((row) => [row.number, row]));
  return {
    size(message: Readonly<Record<string, unknown>> & Sent<Table>) {
      let size = 4;
      for (const { name, codec } of (byType.get(message.type) as Row).fields)
        size += codec.size(message[name]);
      return size;
    },
    write(message: Readonly<Record<string, unknown>> & Sent<Table>, bytes, at) {
      const { number, fields } = byType.get(message.type) as Row;
      let end = bytes.writeInt32BE(number, at);
      for (const { name, codec } of fields) end = codec.write(message[name], bytes, end);
      return end;
    },
    read(input) {
      const row = byNumber.get(input.i32());
      if (row === undefined || row.since > input.version) return input.fail();
      const message: Record<string, unknown> = { type: row.type };
      for (const { name, codec } of row.fields) message[name] = codec.read(input);
      return message as Received<Table>;
    },
  };
}

/** The value in bytes. Throws what `size` throws. */
export function encode<Given>({ size, write }: Codec<Given, unknown>, given: Given): Buffer {
  const bytes = allocatePadded(size(given));
  write(given, bytes, 0);
  return bytes;
}

/** What is written in these bytes, all of them; nothing if there is none that this version can read. */
export function decode<Read>(
  { read }: Codec<never, Read>,
  bytes: Uint8Array,
  version?: number,
): Read | undefined {
  const input = new Input(bytes, version);
  const value = read(input);
  return input.isRead ? value : undefined;
}

/** Reads one thing after the other. Once something is missing, it has failed, and nothing more can be read. */
export class Input {
  readonly version: number;
  /** How many elements its lists have had so far. */
  elements = 0;
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Uint8Array, version = 0x3fff_ffff) {
    this.version = version;
    this.#bytes = bufferOf(bytes);
  }

  /** Whether nothing was missing, and nothing is left. */
  get isRead(): boolean {
    return this.#at === this.#bytes.length;
  }

  get hasFailed(): boolean {
    return this.#at === FAILED;
  }

  fail(): undefined {
    this.#at = FAILED;
  }

  i32(): number {
    const start = this.#take(4);
    return start === undefined ? 0 : this.#bytes.readInt32BE(start);
  }

  i64(): bigint {
    const start = this.#take(8);
    return start === undefined ? 0n : this.#bytes.readBigInt64BE(start);
  }

  field(): Buffer {
    const start = this.#take(this.i32());
    return start === undefined ? NOTHING : this.#bytes.subarray(start, this.#at);
  }

  /** The field, with a character for each byte. */
  string(): ByteString {
    const start = this.#take(this.i32());
    return start === undefined ? '' : this.#bytes.toString('latin1', start, this.#at);
  }

  /** Where the next bytes begin, if there are as many. */
  #take(length: number): number | undefined {
    const start = this.#at;
    const isThere = length >= 0 && start + length <= this.#bytes.length;
    this.#at = isThere ? start + length : FAILED;
    return isThere ? start : undefined;
  }
}

const NOTHING = Buffer.alloc(0);

/** A place after all bytes. */
const FAILED = Number.POSITIVE_INFINITY;
