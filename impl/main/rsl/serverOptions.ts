/**
 * # Options of the RSL server
 *
 * The original's options, and those that this project adds. Options that set parameters are defined in impl/rsl/parameters.ts.
 */
import { LATEST_VERSION } from '../../../spec/apps/storeMessages.ts';
import type { NamedParameters } from '../../network/wire/hello.ts';
import { RESP_OPTIONS } from '../../resp/options.ts';
import { COMPATIBLE, DEFAULT, NO_BUDGET, PARAMETERS } from '../../rsl/parameters.ts';
import {
  COMMON_OPTIONS,
  DATA,
  MEMORY,
  ORIGINAL_OPTIONS,
  PROFILE,
} from '../../server/commonOptions.ts';
import {
  asOptions,
  requireOriginal,
  sharedOptions,
  withOptions,
} from '../../server/sharedOptions.ts';
import { MIN_VERSION } from '../../store/upgrade.ts';
import {
  flag,
  type OptionValues,
  parseKeyValues,
  text,
  wholeNumber,
} from '../../support/keyValue.ts';
import { option } from '../../support/optionHelp.ts';

export const ORIGINAL = {
  ...ORIGINAL_OPTIONS,
  ...PROFILE,
  progress: option(flag, 'BOOL', 'log every request received and every reply sent', 'false'),
  safeguard: option(
    flag,
    'BOOL',
    'a server in memory deletes its private key file once it is ready',
    'true',
  ),
};

export const OTHERS = {
  ...DATA,
  restore: option(
    text,
    'FILE',
    'start a new service from this backup, on all of its replicas;\n'
      + 'see `ironfleet backup --help`',
  ),
  storeversion: option(
    wholeNumber(MIN_VERSION, LATEST_VERSION),
    'N',
    'the latest version of requests to which a store upgrades; a\n'
      + 'release that lacks that version cannot open its data',
  ),
  checksums: option(
    flag,
    'BOOL',
    'compare replies and states with the other replicas; for your\n'
      + 'own service, also check the log at each start, and\n'
      + 'save the state at a clean stop',
    'true',
  ),
  comparestates: option(
    flag,
    'BOOL',
    'false compares only replies; on all servers, that avoids the\n'
      + 'pauses of a class with a large state and no method snapshot',
    'true',
  ),
  acceptreplay: option(
    wholeNumber(0, Number.MAX_SAFE_INTEGER),
    'N',
    'accept, once, what the current code of your own service makes\n'
      + 'of the log from operation N on, even if clients have received\n'
      + 'other results; a refused start names N',
  ),
  ...COMMON_OPTIONS,
  ...RESP_OPTIONS,
};

/** Options that must be equal on all replicas of a service, unless they are tunable. */
export const SHARED = sharedOptions(
  PARAMETERS,
  'behave exactly like the original, to form a cluster with it',
);

const OPTIONS = {
  ...ORIGINAL,
  ...OTHERS,
  /** The id of the backup that the service started from, for a server that joins later. */
  restored: text,
  ...SHARED,
};

export const SERVER_KEYS = Object.keys(OPTIONS);

/** Parses a server's `key=value` options. Throws a {@link UsageError} for invalid options. */
export function parseServerOptions(args: readonly string[]) {
  const parsedOptions = parseKeyValues(args, OPTIONS);
  const folder = parsedOptions.data === MEMORY ? undefined : parsedOptions.data;
  if (parsedOptions.compatible)
    requireOriginal({ ...parsedOptions, data: folder }, PARAMETERS, [
      'data',
      'restore',
      'restored',
    ]);
  return parsedOptions;
}

/** The replica's parameters that the options set. `stateBytes` is the default state budget. */
export function parametersOf(
  options: OptionValues<typeof OPTIONS>,
  stateBytes = DEFAULT.maxStateBytes,
) {
  const base = options.compatible ? COMPATIBLE : { ...DEFAULT, maxStateBytes: stateBytes };
  return withOptions(base, options, PARAMETERS);
}

/**
 * Returns the options that a new server needs to match the parameters that running servers report. Always includes the
 * state budget, because its default depends on the machine.
 */
export function optionsFor(parameters: NamedParameters): readonly string[] {
  const defaults = asOptions({ ...DEFAULT, maxStateBytes: NO_BUDGET }, PARAMETERS);
  return [...Object.keys(SHARED), 'restored']
    .filter((name) => name in parameters && parameters[name] !== defaults[name])
    .map((name) => `${name}=${parameters[name]}`);
}
