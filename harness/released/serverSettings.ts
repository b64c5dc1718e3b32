/** # Released settings of servers, in which `addr` was called `host` */

import * as options from '../../impl/server/commonOptions.ts';
import * as current from '../../impl/server/serve.ts';
import type { ServerSettings as CurrentSettings } from '../../impl/server/serverSettings.ts';
import * as start from '../../impl/server/start.ts';

export const COMMON_OPTIONS = { ...options.ORIGINAL_OPTIONS, ...options.COMMON_OPTIONS };

export interface ServerSettings extends Omit<CurrentSettings, Optional>, OptionalSettings {
  /** Where to listen, unless `addr` is given. */
  readonly host?: string | undefined;
}

/** The released type accepts an explicit `undefined` for these settings. */
type Optional = 'port' | 'trace' | 'log' | 'http';
type OptionalSettings = { [Key in Optional]?: CurrentSettings[Key] | undefined };

export function serve(settings: ServerSettings, surroundings: current.Surroundings) {
  const { host, addr = host } = settings;
  return current.serve({ ...settings, addr } as CurrentSettings, surroundings);
}

export function commonSettings(...args: Parameters<typeof start.commonSettings>) {
  // `addr` is left out, so that a caller can replace `host`.
  const { addr, verbose = false, overwrite = false, ...others } = start.commonSettings(...args);
  return { ...others, host: addr, verbose, overwrite };
}
