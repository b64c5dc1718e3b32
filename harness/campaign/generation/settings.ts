/**
 * # Settings
 *
 * Settings are campaign options that are specific to a service. Each service defines its own, and the definition
 * determines the command-line flag and the valid values. This module loads no others, so that help is printed quickly.
 */

import type { ParameterTable } from '../../../spec/framework/parameter.ts';
import type { Level } from '../../simulator/simulatedLevel.ts';

/** Defines a setting. Its value is an integer (a count, milliseconds or bytes), a name, or a boolean (`nothing`). */
export interface SettingDefinition {
  readonly takes: 'count' | 'ms' | 'bytes' | 'name' | 'nothing';
  /** A short help text. */
  readonly about: string;
  /** For a boolean setting, the help text for turning it off. */
  readonly otherwise?: string;
  /** The host parameter that it sets. */
  readonly fixes?: string;
  /** The valid names, which the value {@link LIST} prints. */
  readonly values?: () => readonly string[];
  /** The level that a campaign with this setting runs by default, if the system has it. */
  readonly defaultLevel?: Level;
}

/** The value of a setting that lists its other values. */
export const LIST = 'list';

type NameOf<Parameter, Row> = Row extends { readonly name: infer Name extends string }
  ? Name
  : Parameter;

/** Defines a setting for each parameter in a table. `descriptions` overrides the table's help texts. */
export const settingsFor = <const Table extends ParameterTable>(
  table: Table,
  descriptions: { readonly [Name in keyof Table]?: string },
) =>
  Object.fromEntries(
    Object.entries(table).map(([fixes, { name = fixes, takes, about }]) => [
      name,
      { takes, about: descriptions[fixes] ?? about.replaceAll('\n', ' '), fixes },
    ]),
  ) as {
    readonly [Name in keyof Table as NameOf<Name, Table[Name]>]: {
      readonly takes: Table[Name]['takes'];
      readonly about: string;
      readonly fixes: Name;
    };
  };

export type SettingDefinitions = Readonly<Record<string, SettingDefinition>>;

/** The values of the defined settings. Unset ones are generated at random. */
export type SettingsOf<Definitions extends SettingDefinitions> = {
  readonly [Name in keyof Definitions]?:
    | {
        readonly count: number;
        readonly ms: number;
        readonly bytes: number;
        readonly name: string;
        readonly nothing: boolean;
      }[Definitions[Name]['takes']]
    | undefined;
};

/** The setting values of any service. */
export type CampaignSettings = Readonly<Record<string, number | string | boolean | undefined>>;

/** Converts a name to its flag: `maxSeqno` becomes `--max-seqno`. */
export const flagOf = (name: string): string =>
  `--${name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;

/** Values that a user can fix instead of having them generated. */
export interface CampaignOptions<ServiceSettings = CampaignSettings> {
  /**
   * The number of hosts.
   * @example hosts: 5
   */
  readonly hosts?: number | undefined;
  /** Restricts hosts to the behaviour of the original IronFleet. */
  readonly compatible?: boolean | undefined;
  /**
   * The maximum number of steps in a behaviour's fault phase. Default for a described system: 1,000.
   * @example steps: 200
   */
  readonly steps?: number | undefined;
  /** Also checks altered steps, to find invariants that detect none of them. */
  readonly wrongSteps?: boolean | undefined;
  /**
   * Fixes the values of these settings.
   * @example settings: { quorum: 'all' }
   */
  readonly settings?: ServiceSettings | undefined;
}

/** Whether the options leave the whole configuration to the campaign. */
export const fixesNothing = ({ hosts, compatible, settings = {} }: CampaignOptions): boolean =>
  hosts === undefined && !compatible && Object.values(settings).every((each) => each === undefined);

export function withoutSetting(options: CampaignOptions, name: string): CampaignOptions {
  const { [name]: _, ...settings } = options.settings ?? {};
  return { ...options, settings };
}
