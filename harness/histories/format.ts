/** # The name and the version of the history format, which `writer.ts` describes */

export const HISTORY_FORMAT = 'ironfleet-history';
export const HISTORY_VERSION = 1;
