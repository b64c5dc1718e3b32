/**
 * # Formats of messages
 *
 * A format is a wire grammar together with conversions between its raw values and typed values. A message is defined
 * once, as a list of named fields, and this definition both reads and writes it.
 */
import { type Bytes, fromHex } from '../../spec/framework/bytes.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import { ofBytes, toBytes, toDigits } from './byteStrings.ts';
import { type Grammar, read, type WireValue, write } from './wire.ts';

export interface Format<T> {
  readonly grammar: Grammar;
  /** Converts a raw value of the grammar. Throws `INVALID_VALUE` if it does not represent a `T`. */
  of(value: WireValue): T;
  /** Converts back to a raw value. */
  to(decoded: T): WireValue;
}

const INVALID_VALUE = new Error('the value is not valid in this format');

/** Decodes bytes. Returns `undefined` unless they are exactly one value of the format. */
export function decode<T>({ grammar, of }: Format<T>, bytes: Uint8Array): T | undefined {
  const value = read(grammar, bytes);
  try {
    return value === undefined ? undefined : of(value);
  } catch (error) {
    if (error === INVALID_VALUE) return undefined;
    throw error;
  }
}

/** Encodes a value. Throws a RangeError or a SyntaxError if the format cannot represent it. */
export const encode = <T>({ grammar, to }: Format<T>, decoded: T): Uint8Array =>
  write(grammar, to(decoded));

const plain = <T extends WireValue>(grammar: Grammar): Format<T> => ({
  grammar,
  of: (value) => value as T,
  to: (decoded) => decoded,
});

/** A number of at most `Number.MAX_SAFE_INTEGER`. */
export const COUNT = plain<number>({ kind: 'u64' });
/** Any unsigned 64-bit integer. */
export const EXACT = plain<bigint>({ kind: 'u64Exact' });
/** A value that is encoded as zero bytes. */
export const UNIT: Format<undefined> = {
  grammar: { kind: 'tuple', of: [] },
  of: () => undefined,
  to: () => [],
};

/** Maps a format to another type with the same encoding. A value is invalid if `of` returns `undefined`. */
export const mapFormat = <A, B>(
  format: Format<A>,
  of: (decoded: A) => B | undefined,
  to: (decoded: B) => A,
): Format<B> => ({
  grammar: format.grammar,
  of(value) {
    const decoded = of(format.of(value));
    if (decoded === undefined) throw INVALID_VALUE;
    return decoded;
  },
  to: (decoded) => format.to(to(decoded)),
});

/** A byte string of at most `maxLength` bytes. */
export const bytes = (maxLength?: number): Format<Bytes> =>
  mapFormat(plain<Uint8Array>({ kind: 'bytes', most: maxLength }), toBytes, ofBytes);

/** An end point, with a name of at most `maxLength` bytes. */
export const endPoint = (maxLength?: number): Format<EndPoint> =>
  mapFormat(plain<Uint8Array>({ kind: 'bytes', most: maxLength }), toDigits, (id) =>
    ofBytes(fromHex(id)),
  );

/** A list of at most `maxLength` items. */
export const list = <T>(
  { grammar, of, to }: Format<T>,
  maxLength?: number,
): Format<readonly T[]> => ({
  grammar: { kind: 'array', of: grammar, most: maxLength },
  of: (values) => (values as readonly WireValue[]).map((value) => of(value)),
  to: (items) => items.map((item) => to(item)),
});

/** The format of each field, in the order in which they are written. */
export type FieldFormats<T> = { readonly [Name in keyof T]: Format<T[Name]> };

/** The fields, one after the other. If `type` is given, decoded values get it as their `type`; it is not encoded. */
export function record<T extends object>(fields: FieldFormats<T>, type?: string): Format<T> {
  const entries = Object.entries<Format<unknown>>(fields);
  return {
    grammar: { kind: 'tuple', of: entries.map(([, { grammar }]) => grammar) },
    of(value) {
      const values = value as readonly WireValue[];
      const decoded: Record<string, unknown> = type === undefined ? {} : { type };
      for (let index = 0; index < entries.length; index++) {
        const [name, format] = entries[index] as (typeof entries)[number];
        decoded[name] = format.of(values[index] as WireValue);
      }
      return decoded as T;
    },
    to: (decoded) => entries.map(([name, format]) => format.to(decoded[name as keyof T])),
  };
}

/** A tagged union: a case number, then a value in that case's format. `caseOf` selects the case when encoding. */
export const union = <T>(
  formats: readonly Format<T>[],
  caseOf: (decoded: T) => number,
): Format<T> => ({
  grammar: { kind: 'union', of: formats.map(({ grammar }) => grammar) },
  of(value) {
    const { case: number, value: content } = value as Extract<WireValue, { readonly case: number }>;
    return (formats[number] as Format<T>).of(content);
  },
  to(decoded) {
    const number = caseOf(decoded);
    const format = formats[number];
    if (format === undefined) throw new RangeError('this format has no such message');
    return { case: number, value: format.to(decoded) };
  },
});

/** Messages of each type, by their case numbers. A type may have several cases. */
export type Cases<Message extends { readonly type: string }> = readonly {
  readonly [Type in Message['type']]: readonly [
    type: Type,
    fields: FieldFormats<Omit<Extract<Message, { readonly type: Type }>, 'type'>>,
  ];
}[Message['type']][];

/** A union of records, one per case. By default a message is encoded with the first case of its type. */
export const messages = <Message extends { readonly type: string }>(
  cases: Cases<Message>,
  caseOf = (msg: Message): number => cases.findIndex(([type]) => type === msg.type),
): Format<Message> =>
  union(
    cases.map(([type, fields]) => record<object>(fields, type) as Format<Message>),
    caseOf,
  );
