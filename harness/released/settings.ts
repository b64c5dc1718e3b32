/** # Released constructors of campaign settings, superseded by `settingsFor` */
import type { SettingDefinition } from '../search/campaign/generation/settings.ts';

const settingFactory =
  <Takes extends SettingDefinition['takes']>(takes: Takes) =>
  <Parameter extends string>(fixes: Parameter, about: string) => ({ takes, about, fixes });

export const count = settingFactory('count');
export const ms = settingFactory('ms');
export const bytes = settingFactory('bytes');
