/** # Random kinds of message fields, and their values, as source text */
import type { FieldKind } from '../../../spec/framework/support/fieldKind.ts';
import type { Random } from '../../simulator/random.ts';

export interface GeneratedField {
  readonly declaration: string;
  /** Returns an expression for a random value. */
  value(): string;
}

const MAX_DEPTH = 2;
const MAX_ELEMENTS = 2;

/** Many of these values have a special meaning in reports, in scenarios or in JSON. */
const NUMBERS = ['0', '1', '-3', '0.5', '1e21', '2 ** 53 - 1'];
const STRINGS = ['', 'a', 'two words', '1', 'true', 'say "a, b" (#1)', 'é\n\\', 'x'.repeat(300)];
const WORDS = ['yes', 'not yet', 'undefined'];
const BYTES = ['[]', '[0]', '[104, 105]', '[255, 0, 34]'];

type Generator = (random: Random, depth: number) => GeneratedField;

const oneOf =
  (declaration: string, values: readonly string[]): Generator =>
  (random) => ({ declaration, value: () => random.pick(values) });

const quoted = (texts: readonly string[]): string[] => texts.map((text) => JSON.stringify(text));

const some = (random: Random, value: () => string): string =>
  `[${Array.from({ length: random.below(MAX_ELEMENTS + 1) }, value).join(', ')}]`;

const maxOf = (random: Random): string => (random.happens(0.3) ? `, max: ${MAX_ELEMENTS}` : '');

const KEY_KINDS = ['number', 'boolean', 'string', 'word'] as const;

const randomKey = (random: Random): GeneratedField => KINDS[random.pick(KEY_KINDS)](random, 0);

const KINDS: Readonly<Record<FieldKind['kind'], Generator>> = {
  number: oneOf("'number'", NUMBERS),
  boolean: oneOf("'boolean'", ['true', 'false']),
  string: oneOf("'string'", quoted(STRINGS)),
  word: oneOf(JSON.stringify(WORDS), quoted(WORDS)),
  bytes: oneOf(
    "'bytes'",
    BYTES.map((bytes) => `new Uint8Array(${bytes})`),
  ),
  list(random, depth) {
    const item = requiredField(random, depth - 1);
    return {
      declaration: `{ list: ${item.declaration}${maxOf(random)} }`,
      value: () => some(random, item.value),
    };
  },
  set(random) {
    const element = randomKey(random);
    return {
      declaration: `{ set: ${element.declaration}${maxOf(random)} }`,
      value: () => `new Set(${some(random, element.value)})`,
    };
  },
  map(random, depth) {
    const key = randomKey(random);
    const item = requiredField(random, depth - 1);
    return {
      declaration: `{ map: [${key.declaration}, ${item.declaration}]${maxOf(random)} }`,
      value: () => `new Map(${some(random, () => `[${key.value()}, ${item.value()}]`)})`,
    };
  },
  record(random, depth) {
    const first = requiredField(random, depth - 1);
    const second = randomField(random, depth - 1);
    return {
      declaration: `{ one: ${first.declaration}, two: ${second.declaration} }`,
      value() {
        const value = second.value();
        const isOmitted = value === 'undefined' && random.happens(0.5);
        return `{ one: ${first.value()}${isOmitted ? '' : `, two: ${value}`} }`;
      },
    };
  },
};

export const FIELD_KINDS = Object.keys(KINDS) as FieldKind['kind'][];

export function requiredField(random: Random, depth = MAX_DEPTH): GeneratedField {
  const kinds = depth > 0 ? FIELD_KINDS : [...KEY_KINDS, 'bytes' as const];
  return KINDS[random.pick(kinds)](random, depth);
}

/** A field of a message or a record, which may be optional. */
export function randomField(random: Random, depth = MAX_DEPTH): GeneratedField {
  const field = requiredField(random, depth);
  if (random.happens(0.6)) return field;
  return {
    declaration: `{ optional: ${field.declaration} }`,
    value: () => (random.happens(0.4) ? 'undefined' : field.value()),
  };
}
