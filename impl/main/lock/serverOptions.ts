/** # Options of the lock server */

import { COMMON_OPTIONS, DATA, ORIGINAL_OPTIONS } from '../../server/commonOptions.ts';
import { flag } from '../../support/keyValue.ts';
import { option } from '../../support/optionHelp.ts';
import { milliseconds } from '../../support/quantity.ts';

export const OWN = {
  ...ORIGINAL_OPTIONS,
  ...COMMON_OPTIONS,
  ...DATA,
  hold: option(milliseconds(0), 'MS', 'how long to keep the lock before it is granted', '0'),
};

/** Options that servers compare when they connect. Only those in `TUNABLE` may differ. */
export const SHARED = {
  compatible: option(flag, 'BOOL', 'grant once and forget, as the original does', 'false'),
  retry: option(milliseconds(1), 'MS', 'how long to wait before an offer is repeated', '200'),
};

export const TUNABLE = ['retry'];

export const OPTIONS = { ...OWN, ...SHARED };

export const SERVER_KEYS = Object.keys(OPTIONS);
