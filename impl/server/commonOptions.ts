/**
 * # Options that all servers have
 *
 * This module has few imports, so that help is printed quickly.
 */

import { hostAddress } from '../identity/hostAddress.ts';
import { networks } from '../identity/networks.ts';
import { portAddress } from '../network/addresses/extraPort.ts';
import { flag, type OptionValues, port, text, wholeNumber } from '../support/keyValue.ts';
import { logStyle } from '../support/logLine.ts';
import { option } from '../support/optionHelp.ts';
import { milliseconds } from '../support/quantity.ts';

const IN_KEY_FILE = 'from the private key file';

/** The options of the original IronFleet. */
export const ORIGINAL_OPTIONS = {
  addr: option(hostAddress, 'HOST', 'where to listen', IN_KEY_FILE),
  port: option(port, 'PORT', 'on which port', IN_KEY_FILE),
  verbose: option(flag, 'BOOL', 'log rejected peers and unreachable servers', 'false'),
};

/** Also from the original, except for its lock server. */
export const PROFILE = {
  profile: option(
    flag,
    'BOOL',
    'print how long actions take, after a million steps and at the end',
    'false',
  ),
};

/** As the value of `data=`, keeps a server's state in memory only. */
export const MEMORY = ':memory:';

/** For all servers whose hosts have durable state. */
export const DATA = {
  data: option(
    text,
    'DIR',
    "this server's data folder: by default the one that it used last,\n"
      + `or one beside its private key file. With data=${MEMORY} it\n`
      + 'keeps nothing, and must never restart',
  ),
};

export const COMMON_OPTIONS = {
  allow: option(
    networks,
    'NETWORKS',
    'serve clients without a key from these networks, such as\n'
      + '10.0.0.0/24,2001:db8::7. They may read and change all data',
  ),
  trace: option(text, 'FILE', 'record every step, for `ironfleet check-trace`'),
  overwrite: option(flag, 'BOOL', 'let trace= replace a file that exists (false)'),
  log: option(
    logStyle,
    'STYLE',
    'print lines plain, as text with time and level, or as json (plain)',
  ),
  http: option(
    portAddress(4211),
    '[ADDR:]PORT',
    'serve /metrics, /readyz, /livez and /status, without authentication',
  ),
  maxclients: option(wholeNumber(1, 1_000_000), 'N', 'clients admitted at each port (1000)'),
  startwait: option(
    milliseconds(0),
    'MS',
    'how long to wait at the start for a name, an address, a port, a file or\n'
      + 'the data folder to become available (for ever with data=DIR or\n'
      + 'at a restart, else 0)',
  ),
  /** See optionSources.ts. */
  config: option(
    text,
    'FILE',
    'read key=value options from this file. The environment overrides\n'
      + 'it, as in IRONFLEET_DATA=DIR, and the command line overrides both',
  ),
};

/** The parsed values of the options that were given. */
export type CommonOptions = OptionValues<typeof ORIGINAL_OPTIONS & typeof COMMON_OPTIONS>;
