/**
 * # Comparing literals with values
 *
 * The value decides how a literal is read: `1` stands for a number, a bigint or a string, and `[1, 2]` for a list or a
 * set, because the pages of reports print these alike.
 */
import { terminalLine } from '../../../impl/support/terminalText.ts';
import { toHex } from '../../../spec/framework/bytes.ts';
import { show } from '../../../spec/framework/difference.ts';
import { kindOf } from '../../../spec/framework/kind.ts';
import type { FieldPattern, Literal } from './lineReader.ts';

export const showAll = (value: unknown): string => show(value, Number.POSITIVE_INFINITY);

const NUMBER = /^[-+]?(?:(?!0\d)\d+\.?\d*|\.\d+)(?:e[-+]?\d+)?$|^0x[\da-f]+$|^(?:NaN|-?Infinity)$/i;

/** Returns what a text means as a value of the same type as `like`, or `undefined` if it has no such meaning. */
export function readAs(text: string, like: unknown): unknown {
  const digits = text.replace(/(?<=\d)_(?=\d)|(?<=\d)n$/g, '');
  if (typeof like === 'number') return NUMBER.test(digits) ? Number(digits) : undefined;
  if (typeof like === 'bigint') return /^-?\d+$/.test(digits) ? BigInt(digits) : undefined;
  if (typeof like === 'boolean') return /^(?:true|false)$/.test(text) ? text === 'true' : undefined;
  const [, length, hex] = /^(?:(\d+) bytes?\s*|0x)((?:[\da-f]{2})*)$/i.exec(text) ?? [];
  const bytes = hex === undefined ? undefined : Buffer.from(hex, 'hex');
  return like instanceof Uint8Array && Number(length ?? bytes?.length) === bytes?.length
    ? bytes
    : undefined;
}

/** The elements of a list, a log or a set, if the literal can stand for one of this kind. */
export const itemsFor = (kind: Literal['kind'], value: unknown): readonly unknown[] | undefined =>
  kindOf(value) === 'set' || (kind === 'list' && ['array', 'log'].includes(kindOf(value) ?? ''))
    ? [...(value as Iterable<unknown>)]
    : undefined;

/** The entries of a record or a map. */
export function entriesOf(value: unknown): readonly (readonly [unknown, unknown])[] | undefined {
  const kind = kindOf(value);
  if (kind === 'record') return Object.entries(value as object);
  return kind === 'map' || kind === 'orderedMap'
    ? [...(value as Map<unknown, unknown>)]
    : undefined;
}

export function standsFor(literal: Literal, value: unknown): boolean {
  switch (literal.kind) {
    case 'prefix':
      return terminalLine(showAll(value)).startsWith(terminalLine(literal.text));
    case 'string':
      return isTextOf(literal.text, value);
    case 'word':
      return isTextOf(literal.text, value) || isWordFor(literal.text, value);
    case 'entries': {
      const entries = entriesOf(value)?.filter(([, part]) => part !== undefined);
      return (
        entries?.every(([key]) => literal.entries.some(([name]) => standsFor(name, key))) === true
        && literal.entries.every(([name, part]) => standsFor(part, partOf(value, name)))
      );
    }
    default: {
      const { items } = literal;
      const actual = itemsFor(literal.kind, value);
      if (actual === undefined || actual.length > items.length) return false;
      if (kindOf(value) !== 'set')
        return items.every(
          (item, index) => index < actual.length && standsFor(item, actual[index]),
        );
      return (
        items.every((item) => actual.some((each) => standsFor(item, each)))
        && actual.every((each) => items.some((item) => standsFor(item, each)))
      );
    }
  }
}

function isTextOf(text: string, value: unknown): boolean {
  if (value === undefined || value === null) return false;
  const meant = typeof value === 'string' ? text : readAs(text, value);
  if (meant instanceof Buffer) return meant.equals(value as Uint8Array);
  return meant === value || Object.is(meant, value);
}

/** Reports show the host `a` as `A`, and a string with control characters as bytes. */
const isWordFor = (text: string, value: unknown): boolean =>
  text === showAll(value).trimEnd()
  || (value === undefined && text === 'undefined')
  || (typeof value === 'string'
    && (hostName(text) === value || text.toLowerCase() === `0x${toHex(value)}`));

export const hostName = (word: string): string =>
  /^[A-Z]$/.test(word) ? word.toLowerCase() : word;

/** The index of the option that a literal stands for, or -1. An option that is spelt the same takes precedence. */
export function indexIn(options: readonly unknown[], literal: Literal): number {
  const spellings = [showAll, String].map((format) =>
    options.map((option) => format(option)).indexOf(literal.source),
  );
  return (
    spellings.find((index) => index >= 0) ?? options.findIndex((each) => standsFor(literal, each))
  );
}

/** A field of a record, an entry of a map, or an item or the length of a list. */
export function partOf(value: unknown, key: Literal): unknown {
  const items = itemsFor('list', value);
  const entries = items ? [...items.entries(), ['length', items.length]] : (entriesOf(value) ?? []);
  return entries[
    indexIn(
      entries.map(([name]) => name),
      key,
    )
  ]?.[1];
}

/** The name of a field may itself contain a dot. */
export const hasFields = (values: object, fields: readonly FieldPattern[]): boolean =>
  fields.every(({ name, path, value }) =>
    standsFor(
      value,
      Object.hasOwn(values, name) ? Reflect.get(values, name) : path.reduce(partOf, values),
    ),
  );
