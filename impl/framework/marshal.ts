/**
 * # Marshalling
 *
 * A {@link Codec} converts values of one type to bytes and back. Codecs compose into codecs for larger structures.
 *
 *     u64          8 bytes, big-endian
 *     byteArray    u64 length, then the bytes
 *     array        u64 count, then the elements
 *     optional     u64 0, then the value; or u64 1
 *     tuple        the fields one after another
 *     taggedUnion  u64 case number, counted from 0, then the fields of that case
 *
 * Input bytes are untrusted. Parsing never throws: it returns `undefined` unless the input is exactly one value. Counts
 * and lengths are checked against the remaining input before use. Values are trusted: marshalling one that its codec
 * cannot represent throws a RangeError before anything is written.
 *
 * Follows Impl/Common/GenericMarshalling.i.dfy of IronFleet; departs from it in that counts are
 * not trusted, and that a u64 too large for a JavaScript number makes a message unparseable
 * unless its codec is {@link u64Exact}.
 */
import { copyInto } from './allocate.ts';
import { highHalf, joinHalves, lowHalf } from './halves.ts';

/** Reads and writes values of one type. `undefined` signals a failed read. */
export interface Codec<T> {
  /** A lower bound on the encoded size, in bytes. */
  readonly minSize: number;
  /** Returns the encoded size in bytes. Throws a RangeError if the value cannot be encoded. */
  size(value: T): number;
  /** Writes the value at `offset` and returns the end offset. The caller ensures that it fits. */
  write(value: T, bytes: Uint8Array, offset: number): number;
  /** Reads the next value and advances the cursor. Returns `undefined` on invalid input. */
  read(input: ReadCursor): T | undefined;
  /** Set if `undefined` is a valid value. A failed read then makes all later reads fail. */
  readonly isOptional?: true;
}

/** Input bytes, and the offset `at` of the next unread byte. */
export interface ReadCursor {
  readonly bytes: Uint8Array;
  at: number;
}

/** The value type of a codec. */
export type CodecValue<C> = C extends Codec<infer T> ? T : never;

/** Decodes `bytes` as exactly one value. Returns `undefined` on invalid input. */
export function parse<T>(codec: Codec<T>, bytes: Uint8Array): T | undefined {
  const input = { bytes, at: 0 };
  const value = codec.read(input);
  return input.at === bytes.length ? value : undefined;
}

/** Encodes a value. Throws a RangeError if the codec cannot represent it. */
export function marshal<T>(codec: Codec<T>, value: T): Uint8Array {
  const bytes = new Uint8Array(codec.size(value));
  codec.write(value, bytes, 0);
  return bytes;
}

/** A whole number from 0 to `Number.MAX_SAFE_INTEGER`. */
export const u64: Codec<number> = {
  minSize: 8,
  size(value) {
    if (Number.isSafeInteger(value) && value >= 0) return 8;
    throw new RangeError(`${value} is not a whole number from 0 to ${Number.MAX_SAFE_INTEGER}`);
  },
  write(value, bytes, offset) {
    const middle = writeU32(Math.floor(value / 2 ** 32), bytes, offset);
    return writeU32(value >>> 0, bytes, middle);
  },
  read(input) {
    const { bytes, at: offset } = input;
    if (bytes.length - offset < 8) return undefined;
    const high = readU32(bytes, offset);
    if (high > MAX_SAFE_HIGH) return undefined;
    input.at = offset + 8;
    return high * 2 ** 32 + readU32(bytes, offset + 4);
  },
};

/** A whole number from 0 to 2⁶⁴ − 1. */
export const u64Exact: Codec<bigint> = {
  minSize: 8,
  size(value) {
    if (value === BigInt.asUintN(64, value)) return 8;
    throw new RangeError(`${value} is not a whole number from 0 to 2^64 - 1`);
  },
  write: (value, bytes, offset) =>
    writeU32(lowHalf(value), bytes, writeU32(highHalf(value), bytes, offset)),
  read(input) {
    const { bytes, at: offset } = input;
    if (bytes.length - offset < 8) return undefined;
    input.at = offset + 8;
    return joinHalves(readU32(bytes, offset), readU32(bytes, offset + 4));
  },
};

/**
 * At most `maxLength` bytes. Reading returns a view of the input, because copying would cost more than the rest of
 * parsing. So a message's bytes must never be mutated, and retaining a view retains the entire message.
 */
export const byteArray = (maxLength: number): Codec<Uint8Array> => ({
  minSize: 8,
  size({ length }) {
    if (length <= maxLength) return 8 + length;
    throw new RangeError(`${length} bytes are more than ${maxLength}`);
  },
  write(value, bytes, offset) {
    const start = u64.write(value.length, bytes, offset);
    copyInto(value, bytes, start);
    return start + value.length;
  },
  read(input) {
    const length = u64.read(input);
    const { bytes, at: offset } = input;
    if (length === undefined || length > maxLength || length > bytes.length - offset)
      return undefined;
    input.at = offset + length;
    return new Uint8Array(bytes.buffer, bytes.byteOffset + offset, length);
  },
});

/** At most `maxCount` elements. The bound is required if elements can have size zero. */
export function array<T>(element: Codec<T>, maxCount = Infinity): Codec<readonly T[]> {
  if (element.minSize === 0 && maxCount === Infinity) {
    throw new RangeError('an array whose elements can have size zero needs a maxCount');
  }
  return {
    minSize: 8,
    size(elements) {
      if (elements.length > maxCount) {
        throw new RangeError(`${elements.length} elements are more than ${maxCount}`);
      }
      let size = 8;
      for (const item of elements) size += element.size(item);
      return size;
    },
    write(elements, bytes, offset) {
      let end = u64.write(elements.length, bytes, offset);
      for (const item of elements) end = element.write(item, bytes, end);
      return end;
    },
    read(input) {
      const count = u64.read(input);
      if (count === undefined || count > maxCount) return undefined;
      if (count * element.minSize > input.bytes.length - input.at) return undefined;
      const elements: T[] = [];
      while (elements.length < count) {
        const item = element.read(input);
        if (item === undefined) return undefined;
        elements.push(item);
      }
      return elements;
    },
  };
}

/** An optional field. */
export const optional = <T>({ size, write, read }: Codec<T>): Codec<T | undefined> => ({
  minSize: 8,
  isOptional: true,
  size: (value) => (value === undefined ? 8 : 8 + size(value)),
  write: (value, bytes, offset) =>
    value === undefined
      ? u64.write(1, bytes, offset)
      : write(value, bytes, u64.write(0, bytes, offset)),
  read(input) {
    const absent = u64.read(input);
    const value = absent === 0 ? read(input) : undefined;
    if (value === undefined && absent !== 1) input.at = Number.POSITIVE_INFINITY;
    return value;
  },
});

/** Codecs by field name, in wire order. */
type Fields = Readonly<Record<string, Codec<unknown>>>;

type Tuple<F extends Fields> = { readonly [Name in keyof F]: CodecValue<F[Name]> };

/** An object with these fields. */
export function tuple<F extends Fields>(fields: F): Codec<Tuple<F>> {
  const record = new FieldsCodec(fields);
  return {
    minSize: record.minSize,
    size: (value) => record.size(value),
    write: (value, bytes, offset) => record.write(value, bytes, offset),
    read: (input) => record.readInto({}, input) as Tuple<F> | undefined,
  };
}

/** The fields of each case by its tag, in the order of the case numbers. */
type Cases = Readonly<Record<string, Fields & { readonly type?: never }>>;

type Union<C extends Cases> = {
  [Tag in keyof C]: { readonly type: Tag } & Tuple<Omit<C[Tag], 'type'>>;
}[keyof C];

/** An object whose `type` is the tag of its case, with the fields of that case. */
export function taggedUnion<C extends Cases>(cases: C): Codec<Union<C>> {
  const tags: readonly unknown[] = Object.keys(cases);
  const records = Object.values(cases).map((fields) => new FieldsCodec(fields));
  return {
    minSize: 8 + Math.min(...records.map(({ minSize }) => minSize)),
    size(value) {
      const record = records[tags.indexOf(value.type)];
      if (record === undefined) throw new RangeError(`there is no case ${String(value.type)}`);
      return 8 + record.size(value);
    },
    write(value, bytes, offset) {
      const number = tags.indexOf(value.type);
      const start = u64.write(number, bytes, offset);
      return records[number]?.write(value, bytes, start) ?? start;
    },
    read(input) {
      const number = u64.read(input);
      if (number === undefined) return undefined;
      return records[number]?.readInto({ type: tags[number] }, input) as Union<C> | undefined;
    },
  };
}

/** The fields of a tuple or of one case of a union. */
class FieldsCodec {
  readonly minSize: number;
  readonly #fields: readonly { readonly name: string; readonly codec: Codec<unknown> }[];

  constructor(fields: Fields) {
    this.#fields = Object.entries(fields).map(([name, codec]) => ({ name, codec }));
    this.minSize = this.#fields.reduce((sum, { codec }) => sum + codec.minSize, 0);
  }

  size(value: Readonly<Record<string, unknown>>): number {
    let size = 0;
    for (const { name, codec } of this.#fields) size += codec.size(value[name]);
    return size;
  }

  write(value: Readonly<Record<string, unknown>>, bytes: Uint8Array, offset: number): number {
    let end = offset;
    for (const { name, codec } of this.#fields) end = codec.write(value[name], bytes, end);
    return end;
  }

  /** Reads the fields into `value` and returns it, or `undefined` if a field is invalid. */
  readInto(value: Record<string, unknown>, input: ReadCursor): object | undefined {
    for (const { name, codec } of this.#fields) {
      const field = codec.read(input);
      if (field === undefined && !codec.isOptional) return undefined;
      value[name] = field;
    }
    return value;
  }
}

const MAX_SAFE_HIGH = Math.floor(Number.MAX_SAFE_INTEGER / 2 ** 32);

function readU32(bytes: Uint8Array, offset: number): number {
  return (
    (((bytes[offset] ?? 0) << 24)
      | ((bytes[offset + 1] ?? 0) << 16)
      | ((bytes[offset + 2] ?? 0) << 8)
      | (bytes[offset + 3] ?? 0))
    >>> 0
  );
}

function writeU32(value: number, bytes: Uint8Array, offset: number): number {
  bytes[offset] = value >>> 24;
  bytes[offset + 1] = value >>> 16;
  bytes[offset + 2] = value >>> 8;
  bytes[offset + 3] = value;
  return offset + 4;
}

const UNBOUNDED_BYTES = byteArray(Number.POSITIVE_INFINITY);

/** Prefixes a value with its encoded length. On reading, the length must match exactly. */
export const lengthPrefixed = <T>(codec: Codec<T>): Codec<T> => ({
  minSize: 8 + codec.minSize,
  size: (value) => 8 + codec.size(value),
  write(value, bytes, offset) {
    const start = offset + 8;
    const end = codec.write(value, bytes, start);
    u64.write(end - start, bytes, offset);
    return end;
  },
  read(input) {
    const bytes = UNBOUNDED_BYTES.read(input);
    return bytes && parse(codec, bytes);
  },
});
