import { positionalsFirst } from '../commandLine/keyValue.ts';
import { printWarning, type Warn } from '../commandLine/typedPath.ts';
import { serverLogStyle } from './errorLines.ts';
import { readExternalOptions } from './optionSources.ts';
import { type TypedValue, valueMeant } from './optionValues.ts';

/** What every server's program is given. */
export interface ServerArguments {
  readonly serviceFile: string;
  readonly privateKeyFile: string;
  /** `key=value` each. */
  readonly options: readonly string[];
  /** The literal value of `data=`, if `options` has another. The data may be there, on a disk that is not mounted yet. */
  readonly literalData?: string | undefined;
}

/**
 * Finds the two files and the options of a server, whose options have these keys: among its arguments, and
 * where optionSources.ts looks. Throws a UsageError if a file is missing.
 */
export function serverArguments(
  args: readonly string[],
  keys: readonly string[],
  warn: Warn = (message) => printWarning(message, serverLogStyle(args)),
): ServerArguments {
  let literalData: string | undefined;
  const meant = (name: string, typed: TypedValue): string => {
    const value = valueMeant(name, typed, warn);
    if (name === 'data') literalData = value === typed.literal ? undefined : typed.literal;
    return value;
  };
  const argument = (name: string, literal: string): string =>
    meant(name, { location: '', literal, cleaned: literal });

  const isConfig = (arg: string): boolean => /^config=/i.test(arg);
  const config = args.findLast(isConfig)?.slice('config='.length);
  const own = args.filter((arg) => !isConfig(arg));
  const all = new Set([...keys, 'service', 'private', 'config']);
  const known = [...all].map((key) => key.toLowerCase());
  // Files on the command line take the place of both.
  const hasFiles = own.some((arg) => !arg.includes('='));
  const overridden = [...own.map(nameOf), ...(hasFiles ? FILES : [])];
  const elsewhere = new Map(
    readExternalOptions(config && argument('config', config), known, process.env, (name, typed) =>
      overridden.includes(name) ? typed.cleaned : meant(name, typed),
    ),
  );
  const words = hasFiles ? [] : FILES.flatMap((name) => elsewhere.get(name) ?? []);
  for (const name of [...FILES, 'config']) elsewhere.delete(name);
  const others = [...elsewhere].map(([key, value]) => `${key}=${value}`);
  const names = ['service file', 'private key file'];
  const [service = '', key = '', ...given] = positionalsFirst([...words, ...own], names, keys);
  const options = given.map((arg) => {
    const start = arg.indexOf('=') + 1;
    return arg.slice(0, start) + argument(nameOf(arg), arg.slice(start));
  });
  return {
    serviceFile: hasFiles ? argument('service', service) : service,
    privateKeyFile: hasFiles ? argument('private', key) : key,
    options: [...others, ...options],
    ...(literalData !== undefined && { literalData }),
  };
}

const FILES = ['service', 'private'];

/** Empty for an argument that is no option. */
const nameOf = (arg: string): string => arg.slice(0, Math.max(arg.indexOf('='), 0)).toLowerCase();
