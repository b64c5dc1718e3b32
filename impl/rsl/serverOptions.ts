/**
 * # What a server of a replicated service can be told
 *
 * The options of the original's servers, and what this project adds. Those that set parameters stand in parameters.ts.
 */
import { flag, parseKeyValues, text } from '../commandLine/keyValue.ts';
import type { NamedParameters } from '../network/hello.ts';
import { RESP_OPTIONS } from '../resp/options.ts';
import { COMMON_OPTIONS, ORIGINAL_OPTIONS, PROFILE } from '../server/commonOptions.ts';
import { option } from '../server/optionHelp.ts';
import { asOptions, requireOriginal, sharedOptions, withOptions } from '../server/sharedOptions.ts';
import { COMPATIBLE, DEFAULT, NO_BUDGET, PARAMETERS } from './parameters.ts';

export const ORIGINAL = {
  ...ORIGINAL_OPTIONS,
  ...PROFILE,
  progress: option(flag, 'BOOL', 'tell of every request received and every reply sent', 'false'),
  safeguard: option(
    flag,
    'BOOL',
    'delete the private key file when nothing prevents serving any more',
    'true',
  ),
};

export const OTHERS = {
  data: option(
    text,
    'DIR',
    'keep in this folder what the replica must remember, so that it can be\n'
      + 'stopped, killed and started again; each replica has its own;\n'
      + 'not possible with compatible=true',
  ),
  restore: option(
    text,
    'FILE',
    'begin a new service with this backup, at all of its replicas;\n'
      + 'see `ironfleet backup --help`',
  ),
  ...COMMON_OPTIONS,
  ...RESP_OPTIONS,
};

/** All replicas of a service must be given these alike. */
export const SHARED = sharedOptions(
  PARAMETERS,
  'do only what the original does, to replicate together with it',
);

const OPTIONS = {
  ...ORIGINAL,
  ...OTHERS,
  /** Which backup a service has begun with, for a server that joins it later. */
  restored: text,
  ...SHARED,
};

/** The keys of the options. */
export const SERVER_KEYS = Object.keys(OPTIONS);

/**
 * Reads the options of a server, `key=value` each. Throws a {@link UsageError}. The service's budget
 * is `stateBytes`, unless the options say another.
 */
export function parseServerOptions(args: readonly string[], stateBytes = DEFAULT.maxStateBytes) {
  const given = parseKeyValues(args, OPTIONS);
  const base = given.compatible ? COMPATIBLE : { ...DEFAULT, maxStateBytes: stateBytes };
  if (given.compatible) requireOriginal(given, PARAMETERS, ['data', 'restore', 'restored']);
  return { ...given, parameters: withOptions(base, given, PARAMETERS) };
}

/**
 * What a new server must be told so that it has these parameters, which others have told. The budget of the
 * state is always among them, since its default depends on the machine.
 */
export function optionsFor(parameters: NamedParameters): readonly string[] {
  const usual = asOptions({ ...DEFAULT, maxStateBytes: NO_BUDGET }, PARAMETERS);
  return [...Object.keys(SHARED), 'restored']
    .filter((name) => name in parameters && parameters[name] !== usual[name])
    .map((name) => `${name}=${parameters[name]}`);
}
