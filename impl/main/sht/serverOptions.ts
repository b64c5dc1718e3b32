/**
 * # Options of the SHT server
 *
 * The original server's options, and those that this project adds. Options that set protocol parameters are defined in
 * `PARAMETERS`.
 */

import { RESP_OPTIONS } from '../../resp/options.ts';
import { COMMON_OPTIONS, DATA, ORIGINAL_OPTIONS, PROFILE } from '../../server/commonOptions.ts';
import { requireOriginal, sharedOptions, withOptions } from '../../server/sharedOptions.ts';
import { COMPATIBLE, DEFAULT, PARAMETERS } from '../../sht/parameters.ts';
import { type OptionValues, parseKeyValues } from '../../support/keyValue.ts';

export const ORIGINAL = { ...ORIGINAL_OPTIONS, ...PROFILE };

export const OTHERS = {
  ...COMMON_OPTIONS,
  ...RESP_OPTIONS,
  ...DATA,
};

/** Options that must be the same on all hosts of a service, unless they are tunable. */
export const SHARED = sharedOptions(
  PARAMETERS,
  'behave like the original IronFleet, to share keys with it',
);

const OPTIONS = { ...ORIGINAL, ...OTHERS, ...SHARED };

export const SERVER_KEYS = Object.keys(OPTIONS);

/** Parses `key=value` arguments. Throws a {@link UsageError} if they are invalid. */
export function parseServerOptions(args: readonly string[]) {
  const parsed = parseKeyValues(args, OPTIONS);
  if (parsed.compatible) requireOriginal(parsed, PARAMETERS);
  return parsed;
}

/** The host's parameters that the options set. `storeBytes` is the default budget of the table. */
export function parametersOf(
  options: OptionValues<typeof OPTIONS>,
  storeBytes = DEFAULT.maxStoreBytes,
) {
  const base = { ...(options.compatible ? COMPATIBLE : DEFAULT), maxStoreBytes: storeBytes };
  return withOptions(base, options, PARAMETERS);
}
