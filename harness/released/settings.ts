/** # Released names for settings of campaigns, which `settingsFor` derives from a table of parameters now */
import type { SettingDefinition } from '../search/campaign/settings.ts';

const fixing =
  <Takes extends SettingDefinition['takes']>(takes: Takes) =>
  <Parameter extends string>(fixes: Parameter, about: string) => ({ takes, about, fixes });

export const count = fixing('count');
export const ms = fixing('ms');
export const bytes = fixing('bytes');
