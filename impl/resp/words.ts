/**
 * # The words of a command
 */

/** The arity of a command has been checked before it is asked, so its first words are there. */
export type GivenWords = readonly [
  name: Buffer,
  first: Buffer,
  second: Buffer,
  ...others: Buffer[],
];

/** An option or a subcommand, in capitals. */
export const tokenIn = (word: Buffer | undefined): string =>
  word?.toString('latin1', 0, LONGEST_TOKEN).toUpperCase() ?? '';

/** Longer than every token. */
const LONGEST_TOKEN = 64;

/** A whole number of 64 bits, as Redis writes it. */
export function integerIn(word: Buffer | undefined): bigint | undefined {
  const text = word === undefined || word.length > 20 ? '' : word.toString('latin1');
  if (!/^(?:0|-?[1-9]\d*)$/.test(text)) return undefined;
  const number = BigInt(text);
  return BigInt.asIntN(64, number) === number ? number : undefined;
}
