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

/** The options of a command, each with its number of arguments. Those of one group exclude each other. */
export type OptionGroups = readonly Readonly<Record<string, 0 | 1>>[];

/** The options that were given, each with its last word. */
export type Options = ReadonlyMap<string, Buffer>;

/** Returns `undefined` on a syntax error. If an option is repeated, the last one wins. */
export function parseOptions(words: readonly Buffer[], groups: OptionGroups): Options | undefined {
  const options = new Map<string, Buffer>();
  for (let index = 0; index < words.length; index++) {
    const token = toToken(words[index]);
    const group = groups.find((each) => Object.hasOwn(each, token));
    if (group === undefined) return undefined;
    index += group[token] ?? 0;
    const word = words[index];
    const isExcluded = Object.keys(group).some((other) => other !== token && options.has(other));
    if (word === undefined || isExcluded) return undefined;
    options.set(token, word);
  }
  return options;
}
