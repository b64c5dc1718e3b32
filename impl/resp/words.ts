/**
 * # The words of a command
 */

/** A command's name and arguments. Its arity has been checked, so the required ones exist. */
export type CommandWords = readonly [
  name: Buffer,
  first: Buffer,
  second: Buffer,
  ...others: Buffer[],
];

/** Returns an option or subcommand in upper case. */
export const toToken = (word: Buffer | undefined): string =>
  word?.toString('latin1', 0, MAX_TOKEN_BYTES).toUpperCase() ?? '';

/** Longer than every token. */
const MAX_TOKEN_BYTES = 64;

/** Parses a signed 64-bit integer in Redis's canonical form. */
export function parseInteger(word: Buffer | undefined): bigint | undefined {
  const text = word === undefined || word.length > 20 ? '' : word.toString('latin1');
  if (!/^(?:0|-?[1-9]\d*)$/.test(text)) return undefined;
  const number = BigInt(text);
  return BigInt.asIntN(64, number) === number ? number : undefined;
}
