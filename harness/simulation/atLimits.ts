/**
 * # Messages at the limits of a grammar
 *
 * What hosts can just read, or just not: lists that are as long as they may be or one longer, cases that
 * there are and the one after them, the last keys, elements that repeat one another. All of it follows
 * from the grammar of the messages.
 */
import type { Grammar } from '../../refinement/framework/wire.ts';
import type { Random } from './random.ts';

/** Few numbers, so that they often repeat one another. */
const NUMBERS = 4;
/** Among them the last number that can be counted to, the one after it, and the last of 64 bits. */
const KEYS = [0n, 1n, 42n, 2n ** 53n - 1n, 2n ** 53n, 2n ** 64n - 1n];
/** For lists without a limit, that of the original for votes. */
const MOST = 7;
/** How often a case is the one after the last, and how often a number follows after the end. */
const UNKNOWN = 0.2;
const SPARE = 0.1;
/** How much more often messages with lists are drawn, as they have the most limits. */
const LISTS = 3;

export function atLimits(grammar: Grammar, random: Random): Uint8Array {
  const numbers: (number | bigint)[] = [];
  draw(grammar, random, numbers, true);
  if (random.happens(SPARE)) numbers.push(0);
  return written(numbers);
}

/** Adds a value as numbers of eight bytes. Lists within lists are short. */
function draw(
  grammar: Grammar,
  random: Random,
  numbers: (number | bigint)[],
  isOuter: boolean,
): void {
  switch (grammar.kind) {
    case 'u64':
      numbers.push(random.below(NUMBERS));
      break;
    case 'u64Exact':
      numbers.push(random.pick(KEYS));
      break;
    case 'bytes':
      numbers.push(...random.pick([[0], [8, 0]]));
      break;
    case 'array': {
      const { of, most = MOST } = grammar;
      const count = random.pick(isOuter ? [1, 2, most, most + 1] : [0, 1]);
      numbers.push(count);
      for (let drawn = 0; drawn < count; drawn++) draw(of, random, numbers, false);
      break;
    }
    case 'tuple':
      for (const field of grammar.of) draw(field, random, numbers, isOuter);
      break;
    case 'union': {
      const { one, number } = random.pick(casesOf(grammar));
      numbers.push(random.happens(UNKNOWN) ? grammar.of.length : number);
      draw(one, random, numbers, isOuter);
    }
  }
}

type Union = Extract<Grammar, { readonly kind: 'union' }>;
type Case = { readonly one: Grammar; readonly number: number };

const knownCases = new WeakMap<Union, readonly Case[]>();

/** The cases of a union, each as often as its weight. */
function casesOf(union: Union): readonly Case[] {
  let cases = knownCases.get(union);
  if (cases === undefined) {
    cases = union.of.flatMap((one, number) =>
      Array.from({ length: weightOf(one) }, () => ({ one, number })),
    );
    knownCases.set(union, cases);
  }
  return cases;
}

/** How often a value is drawn, so that each kind of message is, and not each case of a union. */
function weightOf(grammar: Grammar): number {
  switch (grammar.kind) {
    case 'array':
      return LISTS;
    case 'tuple':
      return Math.max(1, ...grammar.of.map(weightOf));
    case 'union':
      return grammar.of.reduce((sum, one) => sum + weightOf(one), 0);
    default:
      return 1;
  }
}

// Bytes that are almost messages. A sender that knows the wire format might send them: a number in the place
// of another, or one that is just too large. A message is a row of numbers of eight bytes as long as nothing in it
// has a name or contents, so any row of eight is taken for a number.

const WORD = 8;
/** The first number that is too large, as its two halves. */
const TOO_LARGE = [2 ** 21, 0] as const;
/** Numbers that mean something in many places. */
const SMALL = 10;

/** Numbers as they are written in messages. */
export function written(numbers: readonly (number | bigint)[]): Uint8Array {
  const bytes = new Uint8Array(WORD * numbers.length);
  const view = new DataView(bytes.buffer);
  for (const [index, number] of numbers.entries()) view.setBigUint64(WORD * index, BigInt(number));
  return bytes;
}

/** One of the messages with another number in it; where none was heard, of a row that may be one. */
export function tampered(random: Random, heard: readonly Uint8Array[]): Uint8Array {
  // A copy; the slice of a Buffer is none.
  const bytes = new Uint8Array(heard.length > 0 ? random.pick(heard) : written([5, 1, 0, 0, 0]));
  const words = Math.floor(bytes.length / WORD);
  if (words === 0) return bytes;
  const at = WORD * random.below(words);
  const from = WORD * random.below(words);
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  switch (random.below(3)) {
    case 0:
      view.setUint32(at, TOO_LARGE[0]);
      view.setUint32(at + 4, TOO_LARGE[1]);
      break;
    case 1:
      view.setUint32(at, 0);
      view.setUint32(at + 4, random.below(SMALL));
      break;
    default:
      bytes.copyWithin(at, from, from + WORD);
  }
  return bytes;
}
