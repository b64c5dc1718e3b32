/** # The parameters of RSL's and SHT's servers, as paths in the settings of a proof */
import { tunableOptions, withOptions } from '../../../impl/server/sharedOptions.ts';
import type { ParameterTable } from '../../../spec/framework/parameter.ts';

export const pathsOf = (parameters: object): readonly string[] =>
  Object.keys(parameters).map((name) => `parameters.${name}`);

/** The parameters that a server sets from its tunable options. */
export function tunablePaths(table: ParameterTable): readonly string[] {
  const given = Object.fromEntries(tunableOptions(table).map((option) => [option, true]));
  return pathsOf(withOptions({}, given, table));
}
