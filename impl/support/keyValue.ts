/**
 * # Options of the form key=value
 *
 * Servers and tools accept options as `key=value`. Keys are case-insensitive, values are used verbatim, and the last
 * occurrence of a key wins. Positional arguments may appear before, between and after the options. Invalid input is
 * rejected with a one-line message that lists the valid choices.
 *
 * Follows the command lines of IronFleet's programs.
 */
import { closest } from './spelling.ts';
import { UsageError } from './usageError.ts';

/** The type of an option's value: a parser, and the requirement shown in error messages. */
export interface ValueKind<T> {
  readonly mustBe: string;
  /** Returns `undefined` if the text is invalid. */
  read(text: string): T | undefined;
}

export const text: ValueKind<string> = {
  mustBe: 'must not be empty',
  read: (value) => (value === '' ? undefined : value),
};

export const flag: ValueKind<boolean> = {
  mustBe: 'must be true or false',
  read: (value) => (value === 'true' ? true : value === 'false' ? false : undefined),
};

export const wholeNumber = (min: number, max: number): ValueKind<number> => ({
  mustBe: `must be a whole number from ${min} to ${max}`,
  read(value) {
    const number = Number(value);
    return /^\d{1,16}$/.test(value) && number >= min && number <= max ? number : undefined;
  },
});

export const port: ValueKind<number> = wholeNumber(1, 65_535);

/** The parsed values of the options that were specified. */
export type OptionValues<Kinds> = {
  -readonly [Key in keyof Kinds]?: Kinds[Key] extends ValueKind<infer T> ? T : never;
};

/**
 * Parses `args` as options of the given kinds. Unspecified options are absent from the result. Throws a
 * {@link UsageError} for the first argument that is not `key=value`, or has an unknown key or an invalid value.
 *
 *     parseKeyValues(['Port=4001'], { addr: text, port })  →  { port: 4001 }
 */
export function parseKeyValues<Kinds extends Readonly<Record<string, ValueKind<unknown>>>>(
  args: readonly string[],
  kinds: Kinds,
): OptionValues<Kinds> {
  const keys = Object.keys(kinds);
  const values: Record<string, unknown> = {};
  for (const arg of args) {
    const [typedKey = '', ...rest] = arg.split('=');
    const value = rest.join('=');
    if (rest.length === 0) {
      throw new UsageError(
        `${JSON.stringify(arg)} is not an option; options are ${formatKeys(keys)}`,
      );
    }
    const key = keys.find((candidate) => candidate.toLowerCase() === typedKey.toLowerCase());
    const kind = key === undefined ? undefined : kinds[key];
    if (key === undefined || kind === undefined) throw unknownKey(typedKey, keys);
    values[key] = kind.read(value);
    if (values[key] === undefined) {
      throw new UsageError(`${key}=${value} is not valid: ${key} ${kind.mustBe}`);
    }
  }
  return values as OptionValues<Kinds>;
}

/**
 * Moves the positional arguments in front of the options. `names` describes each required one. Throws a
 * {@link UsageError} if one is missing.
 *
 *     positionalsFirst(['port=4001', 'My.service.txt'], ['service file'], ['port'])
 *       →  ['My.service.txt', 'port=4001']
 *
 * A path may contain an equals sign, as in `backup=1/My.service.txt`. If positional arguments are missing, an argument
 * that resembles no known option is treated as one.
 */
export function positionalsFirst(
  args: readonly string[],
  names: readonly string[],
  keys: readonly string[],
): string[] {
  const isAmbiguous = (arg: string): boolean =>
    arg.includes('=') && closest(arg.slice(0, arg.indexOf('=')), keys) === undefined;
  let shortfall = names.length - args.filter((arg) => !arg.includes('=')).length;
  const positionals: string[] = [];
  const options: string[] = [];
  for (const arg of args) {
    const isPositional = !arg.includes('=') || (isAmbiguous(arg) && shortfall-- > 0);
    (isPositional && positionals.length < names.length ? positionals : options).push(arg);
  }
  const missing = names[positionals.length];
  if (missing === undefined) return [...positionals, ...options];
  throw new UsageError(`The ${missing} is missing; add --help to see what this program takes`);
}

/** `location` prefixes the message, colon included, if the key is not from the command line. */
export function unknownKey(typedKey: string, keys: readonly string[], location = ''): UsageError {
  const suggestion = closest(typedKey, keys);
  const hint = suggestion === undefined ? '' : `did you mean ${suggestion}=? `;
  return new UsageError(
    `${location}There is no option ${JSON.stringify(typedKey)}; ${hint}the options are ${formatKeys(keys)}`,
  );
}

const formatKeys = (keys: readonly string[]): string => keys.map((key) => `${key}=`).join(' ');
