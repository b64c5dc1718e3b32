/** # The settings of a described system, and the options that fix them */
import { UsageError } from '../../../impl/support/usageError.ts';
import type { SettingValue } from '../../../protocol/framework/described/handlers.ts';
import type {
  CampaignOptions,
  CampaignSettings,
  SettingDefinitions,
} from '../../campaign/generation/settings.ts';
import { checkNumbers } from '../validate/numbers.ts';
import type { CompiledSystem } from './compiledSystem.ts';
import { fixedHostCount } from './roles.ts';
import { mapValues } from './tables.ts';

/** Returns the settings that have several values, except those listed in `onlyIfAsked`. */
export const variedSettings = ({
  settings,
  onlyIfAsked,
}: CompiledSystem): CompiledSystem['settings'] =>
  Object.fromEntries(
    Object.entries(settings).filter(
      ([name, values]) => values.length > 1 && !onlyIfAsked.includes(name),
    ),
  );

/** Completes `overrides` with the first value of every other setting. Throws a UsageError if a value is invalid. */
export function resolveSettings(
  system: CompiledSystem,
  overrides: CampaignSettings,
): Readonly<Record<string, SettingValue>> {
  const [problem] = optionErrorsOf(system, { settings: overrides });
  if (problem !== undefined) throw new UsageError(problem);
  return mapValues(system.settings, ([first], name) => overrides[name] ?? first);
}

/** Returns a message for each invalid option. */
export function optionErrorsOf(
  system: CompiledSystem,
  { hosts, settings = {} }: CampaignOptions,
): readonly string[] {
  const problem = hosts === undefined ? undefined : checkNumbers({ hosts });
  const problems: string[] = problem === undefined ? [] : [problem];
  if (hosts !== undefined && hosts > 0 && hosts <= fixedHostCount(system)) {
    problems.push(
      `--hosts counts the hosts of all roles, and ${system.name} needs at least ${fixedHostCount(system) + 1}`,
    );
  }
  for (const [name, value] of Object.entries(settings)) {
    const values = system.settings[name];
    if (values === undefined) problems.push(`${system.name} has no setting "${name}"`);
    else if (value !== undefined && !values.includes(value))
      problems.push(`${name} must be one of ${values.join(', ')}`);
  }
  return problems;
}

const OPTION_KINDS = { number: 'count', string: 'name', boolean: 'nothing' } as const;

/** Describes the settings as command-line options. */
export const settingOptionsOf = ({ settings, explanations }: CompiledSystem): SettingDefinitions =>
  mapValues(settings, (values, name) => ({
    takes: OPTION_KINDS[typeof values[0] as keyof typeof OPTION_KINDS],
    about: formatSettingHelp(values, explanations[name]),
  }));

/** Lists the values of a setting, with their explanations if the description has any. A flag takes no value. */
function formatSettingHelp(
  values: readonly SettingValue[],
  explanations: Readonly<Record<string, string>> | undefined,
): string {
  if (explanations === undefined) {
    return typeof values[0] === 'boolean' ? 'turn this setting on' : `one of ${values.join(', ')}`;
  }
  const width = Math.max(...Object.keys(explanations).map((name) => name.length));
  const lines = Object.entries(explanations).map(
    ([name, about]) => `  ${name.padEnd(width)}  ${about}`,
  );
  return ['one of', ...lines].join('\n');
}
