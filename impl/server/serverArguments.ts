import { positionalsFirst } from '../support/keyValue.ts';
import { printWarning, type Warn } from '../support/typedPath.ts';
import { serverLogStyle } from './errorLines.ts';
import { readExternalOptions } from './optionSources.ts';
import { type RawOptionValue, resolveOptionValue } from './optionValues.ts';

/** The arguments common to all server programs. See the example of {@link runRslServer}. */
export interface ServerArguments {
  /** The path of the service file. */
  readonly serviceFile: string;
  /** The path of this server's private key file. */
  readonly privateKeyFile: string;
  /** The server's options as on the command line, each of the form `key=value`. */
  readonly options: readonly string[];
  /**
   * The literal value of `data=`, if it differs from the one in `options`. The data may be at that path, on a disk that
   * is not mounted yet.
   */
  readonly literalData?: string | undefined;
}

/**
 * Collects a server's two files and its options from the command line, the environment and the configuration file.
 * `keys` lists the valid options. Throws a UsageError if a file is not specified.
 */
export function serverArguments(
  args: readonly string[],
  keys: readonly string[],
  warn: Warn = (message) => printWarning(message, serverLogStyle(args)),
): ServerArguments {
  let literalData: string | undefined;
  const resolveValue = (name: string, raw: RawOptionValue): string => {
    const value = resolveOptionValue(name, raw, warn);
    if (name === 'data') literalData = value === raw.literal ? undefined : raw.literal;
    return value;
  };
  const resolveArgument = (name: string, literal: string): string =>
    resolveValue(name, { location: '', literal, cleaned: literal });

  const isConfig = (arg: string): boolean => /^config=/i.test(arg);
  const config = args.findLast(isConfig)?.slice('config='.length);
  const commandLine = args.filter((arg) => !isConfig(arg));
  const all = new Set([...keys, 'service', 'private', 'config']);
  const known = [...all].map((key) => key.toLowerCase());
  // Files on the command line override both `service=` and `private=`.
  const hasFiles = commandLine.some((arg) => !arg.includes('='));
  const overridden = [...commandLine.map(nameOf), ...(hasFiles ? FILES : [])];
  const external = new Map(
    readExternalOptions(
      config && resolveArgument('config', config),
      known,
      process.env,
      (name, raw) => (overridden.includes(name) ? raw.cleaned : resolveValue(name, raw)),
    ),
  );
  const files = hasFiles ? [] : FILES.flatMap((name) => external.get(name) ?? []);
  for (const name of [...FILES, 'config']) external.delete(name);
  const externalOptions = [...external].map(([key, value]) => `${key}=${value}`);
  const names = ['service file', 'private key file'];
  const [service = '', key = '', ...rawOptions] = positionalsFirst(
    [...files, ...commandLine],
    names,
    keys,
  );
  const options = rawOptions.map((arg) => {
    const start = arg.indexOf('=') + 1;
    return arg.slice(0, start) + resolveArgument(nameOf(arg), arg.slice(start));
  });
  return {
    serviceFile: hasFiles ? resolveArgument('service', service) : service,
    privateKeyFile: hasFiles ? resolveArgument('private', key) : key,
    options: [...externalOptions, ...options],
    ...(literalData !== undefined && { literalData }),
  };
}

/** The keys of a server's two files. */
export const FILES = ['service', 'private'];

/** Returns an option's name, or an empty string for a positional argument. */
const nameOf = (arg: string): string => arg.slice(0, Math.max(arg.indexOf('='), 0)).toLowerCase();
