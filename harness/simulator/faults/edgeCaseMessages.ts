/**
 * # Messages at the limits of a grammar
 *
 * Generates messages that are only just valid or only just invalid: lists of the maximum length or one longer, valid
 * union tags and the first invalid one, the largest keys, and duplicate elements. All are derived from the message
 * grammar.
 */
import type { Grammar } from '../../../refinement/framework/wire.ts';
import type { Random } from '../random.ts';

/** A small range, so that duplicates are common. */
const NUMBER_RANGE = 4;
/** Includes the largest safe integer, its successor, and the largest 64-bit number. */
const EDGE_KEYS = [0n, 1n, 42n, 2n ** 53n - 1n, 2n ** 53n, 2n ** 64n - 1n];
/** The limit assumed for unbounded lists: the original IronFleet's limit for votes. */
const DEFAULT_MAX_LENGTH = 7;
/** The probabilities of an out-of-range union tag, and of an extra word after the message. */
const UNKNOWN_TAG_RATE = 0.2;
const TRAILING_WORD_RATE = 0.1;
/** Messages with lists are generated more often, because they have the most limits. */
const LIST_WEIGHT = 3;

export function edgeCaseMessage(grammar: Grammar, random: Random): Uint8Array {
  const numbers: (number | bigint)[] = [];
  generate(grammar, random, numbers, true);
  if (random.happens(TRAILING_WORD_RATE)) numbers.push(0);
  return encodeWords(numbers);
}

/** Appends a random value as 8-byte words. Nested lists are kept short. */
function generate(
  grammar: Grammar,
  random: Random,
  numbers: (number | bigint)[],
  isOuter: boolean,
): void {
  switch (grammar.kind) {
    case 'u64':
      numbers.push(random.below(NUMBER_RANGE));
      break;
    case 'u64Exact':
      numbers.push(random.pick(EDGE_KEYS));
      break;
    case 'bytes':
      numbers.push(...random.pick([[0], [8, 0]]));
      break;
    case 'array': {
      const { of, most: maxLength = DEFAULT_MAX_LENGTH } = grammar;
      const count = random.pick(isOuter ? [1, 2, maxLength, maxLength + 1] : [0, 1]);
      numbers.push(count);
      for (let i = 0; i < count; i++) generate(of, random, numbers, false);
      break;
    }
    case 'tuple':
      for (const field of grammar.of) generate(field, random, numbers, isOuter);
      break;
    case 'union': {
      const { variant, tag } = random.pick(casesOf(grammar));
      numbers.push(random.happens(UNKNOWN_TAG_RATE) ? grammar.of.length : tag);
      generate(variant, random, numbers, isOuter);
    }
  }
}

type Union = Extract<Grammar, { readonly kind: 'union' }>;
type Case = { readonly variant: Grammar; readonly tag: number };

const caseCache = new WeakMap<Union, readonly Case[]>();

/** The cases of a union, each repeated according to its weight. */
function casesOf(union: Union): readonly Case[] {
  let cases = caseCache.get(union);
  if (cases === undefined) {
    cases = union.of.flatMap((variant, tag) =>
      Array.from({ length: weightOf(variant) }, () => ({ variant, tag })),
    );
    caseCache.set(union, cases);
  }
  return cases;
}

/** The sampling weight, which spreads samples over kinds of message rather than over the cases of each union. */
function weightOf(grammar: Grammar): number {
  switch (grammar.kind) {
    case 'array':
      return LIST_WEIGHT;
    case 'tuple':
      return Math.max(1, ...grammar.of.map(weightOf));
    case 'union':
      return grammar.of.reduce((sum, variant) => sum + weightOf(variant), 0);
    default:
      return 1;
  }
}

// Near-valid messages, as an attacker who knows the wire format might send them: one number is replaced by another, or
// is just too large. A message without names or byte strings is a sequence of 8-byte numbers, so every 8-byte word is
// treated as a number.

const WORD_BYTES = 8;
/** The smallest unsafe integer, as two 32-bit halves. */
const TOO_LARGE = [2 ** 21, 0] as const;
/** Numbers below this are meaningful in many fields. */
const SMALL_RANGE = 10;

/** Encodes numbers in the wire format. */
export function encodeWords(numbers: readonly (number | bigint)[]): Uint8Array {
  const bytes = new Uint8Array(WORD_BYTES * numbers.length);
  const view = new DataView(bytes.buffer);
  for (const [index, number] of numbers.entries())
    view.setBigUint64(WORD_BYTES * index, BigInt(number));
  return bytes;
}

/** Returns a captured message with one word changed. Starts from a plausible message if none was captured. */
export function tamperedMessage(random: Random, captured: readonly Uint8Array[]): Uint8Array {
  // Copy explicitly, because `Buffer.slice` shares memory.
  const bytes = new Uint8Array(
    captured.length > 0 ? random.pick(captured) : encodeWords([5, 1, 0, 0, 0]),
  );
  const words = Math.floor(bytes.length / WORD_BYTES);
  if (words === 0) return bytes;
  const offset = WORD_BYTES * random.below(words);
  const sourceOffset = WORD_BYTES * random.below(words);
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  switch (random.below(3)) {
    case 0:
      view.setUint32(offset, TOO_LARGE[0]);
      view.setUint32(offset + 4, TOO_LARGE[1]);
      break;
    case 1:
      view.setUint32(offset, 0);
      view.setUint32(offset + 4, random.below(SMALL_RANGE));
      break;
    default:
      bytes.copyWithin(offset, sourceOffset, sourceOffset + WORD_BYTES);
  }
  return bytes;
}
