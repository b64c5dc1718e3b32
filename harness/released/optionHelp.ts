/** # Released formatters of server help, superseded by `optionHelp` */
import { optionHelp } from '../../impl/commandLine/optionHelp.ts';
import type { ParameterValue } from '../../impl/network/hello.ts';
import { RESP_OPTIONS } from '../../impl/resp/options.ts';
import { COMMON_OPTIONS } from '../../impl/server/commonOptions.ts';
import { NO_LIMIT } from '../../spec/framework/parameter.ts';
import type { SharedOptions } from './sharedOptions.ts';

const WIDTH = 94;

export type OptionLines = readonly (readonly [option: string, ...lines: string[]])[];

/** The explanations begin at `column`. */
export const inColumns = (options: OptionLines, column: number): string =>
  options
    .map(([option, ...lines]) => `  ${option}`.padEnd(column) + lines.join('\n'.padEnd(column + 1)))
    .join('\n');

export const commonHelp = (column: number): string => optionHelp(COMMON_OPTIONS, { column });
export const respHelp = (column: number): string => optionHelp(RESP_OPTIONS, { column });

export interface Presets<Parameters> {
  readonly default: Parameters;
  readonly compatible: Parameters;
  /** By option, the text that replaces its value with compatible=true. */
  readonly words?: Readonly<Record<string, string>>;
}

/** Appends to each option of a help text its default, and its default with compatible=true. */
export const withDefaults = <Parameters extends Record<keyof Parameters, ParameterValue>>(
  help: string,
  shared: SharedOptions<Parameters>,
  { default: defaults, compatible, words = {} }: Presets<Parameters>,
): string =>
  help.replace(/^ {2}(\w+)=.*(?:\n {4}.*)*$/gm, (option, key: string) => {
    const name = shared[key];
    if (name === undefined) throw new RangeError(`there is no shared option ${key}`);
    const values = ` (${format(defaults[name])}; ${words[key] ?? format(compatible[name])})`;
    const lastLine = option.slice(option.lastIndexOf('\n') + 1);
    return option + values.padStart(WIDTH - lastLine.length);
  });

const format = (value: ParameterValue): string => (value === NO_LIMIT ? 'no limit' : `${value}`);
