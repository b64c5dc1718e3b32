/**
 * # Options that all servers have
 *
 * This loads little, so that a help text is there at once.
 */
import { flag, type OptionValues, port, text } from '../commandLine/keyValue.ts';
import { logStyle } from '../commandLine/logLine.ts';
import { milliseconds } from '../commandLine/quantity.ts';
import { hostAddress } from '../identity/hostAddress.ts';
import { portAddress } from './extraPort.ts';
import { option } from './optionHelp.ts';

const IN_KEY_FILE = 'as the private key file says';

/** Those of the original. */
export const ORIGINAL_OPTIONS = {
  addr: option(hostAddress, 'HOST', 'where to listen', IN_KEY_FILE),
  port: option(port, 'PORT', 'on which port', IN_KEY_FILE),
  verbose: option(flag, 'BOOL', 'tell of refused peers and unreachable servers', 'false'),
};

/** Another, which the original's lock does not have. */
export const PROFILE = {
  profile: option(
    flag,
    'BOOL',
    'tell how long actions take, after a million steps and at the end',
    'false',
  ),
};

export const COMMON_OPTIONS = {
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
    'answer /metrics, /readyz, /livez and /status there, to everyone',
  ),
  startwait: option(
    milliseconds(0),
    'MS',
    'how long to wait at the start for a name, an address, a port, a file or\n'
      + 'the data folder that is not there yet (for ever with data=, else 0)',
  ),
  /** See optionSources.ts. */
  config: option(
    text,
    'FILE',
    'take options from this file, key=value each. The environment counts\n'
      + 'before it, as in IRONFLEET_DATA=DIR, and the command line before both',
  ),
};

/** What they say, where they are given. */
export type CommonOptions = OptionValues<typeof ORIGINAL_OPTIONS & typeof COMMON_OPTIONS>;
