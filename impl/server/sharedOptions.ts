/**
 * # Options that must be equal on all servers
 *
 * These options set protocol parameters. They are derived from the parameter table, and servers compare them when they
 * connect, except for the tunable ones.
 */
import {
  isNew,
  NO_LIMIT,
  type Parameter,
  type ParameterTable,
} from '../../spec/framework/parameter.ts';
import type { NamedParameters } from '../network/wire/hello.ts';
import { flag, wholeNumber } from '../support/keyValue.ts';
import {
  type Layout,
  option,
  optionHelp,
  type ServerOption,
  type ServerOptionTable,
} from '../support/optionHelp.ts';
import { byteCount, milliseconds } from '../support/quantity.ts';
import { UsageError } from '../support/usageError.ts';

const KINDS = {
  count: (min: number, max = NO_LIMIT) => wholeNumber(min, max),
  bytes: (min: number, max = NO_LIMIT) => byteCount(min, max),
  ms: milliseconds,
};

interface SharedOption {
  readonly key: string;
  /** The parameter that it sets. */
  readonly name: string;
  readonly row: Parameter;
}

const optionsIn = (table: ParameterTable): readonly SharedOption[] =>
  Object.entries(table)
    .filter(([, { isForTests }]) => !isForTests)
    .map(([name, row]) => ({ key: (row.name ?? name).toLowerCase(), name, row }));

/** Returns the options for a parameter table, plus `compatible=` with the help text `about`. */
export const sharedOptions = (table: ParameterTable, about: string) => ({
  compatible: option(flag, 'BOOL', about, 'false'),
  ...optionsFor(table),
});

const optionsFor = (table: ParameterTable): Readonly<Record<string, ServerOption<number>>> =>
  Object.fromEntries(optionsIn(table).map(({ key, row }) => [key, optionFor(row)]));

function optionFor(row: Parameter): ServerOption<number> {
  const { takes, about, least = 1, most, original = row.default, originalWords } = row;
  const defaults = `${show(row.default)}; ${originalWords ?? show(original)}`;
  return option(KINDS[takes](least, most), takes === 'ms' ? 'MS' : 'N', about, defaults);
}

const show = (value: number): string => (value === NO_LIMIT ? 'no limit' : `${value}`);

type ParsedOptions = Readonly<Record<string, unknown>>;

/** Returns `base`, overridden by the options that were given. */
export function withOptions<Parameters>(
  base: Parameters,
  values: ParsedOptions,
  table: ParameterTable,
): Parameters {
  const options = [{ key: 'compatible', name: 'compatible' }, ...optionsIn(table)];
  const overrides = options.filter(({ key }) => values[key] !== undefined);
  return { ...base, ...Object.fromEntries(overrides.map(({ key, name }) => [name, values[key]])) };
}

/** The names of the options in which servers may differ. */
export const tunableOptions = (table: ParameterTable): readonly string[] =>
  optionsIn(table)
    .filter(({ row }) => row.isTunable)
    .map(({ key }) => key);

/** Returns the help for the options that servers must agree on, and then for the `tunable` ones. */
export function sharedOptionsHelp(
  options: ServerOptionTable,
  tunable: readonly string[],
  layout: Layout,
): string {
  const helpFor = (isTunable: boolean): string => {
    const selected = Object.entries(options).filter(([key]) => tunable.includes(key) === isTunable);
    return optionHelp(Object.fromEntries(selected), layout);
  };
  return `${helpFor(false)}

Options that may differ between servers, so that a rolling restart can change them:
${helpFor(true)}`;
}

/**
 * Returns the parameters by option name, as servers announce them to each other and to an administrator. The last release
 * rejects a name that it does not know, so a later parameter is omitted while it has its default.
 */
export function asOptions<Name extends string>(
  parameters: { readonly compatible: boolean } & Readonly<Record<NoInfer<Name>, number>>,
  table: ParameterTable<Name>,
): NamedParameters {
  const announced = optionsIn(table)
    .map(({ key, name, row }) => ({ key, row, value: parameters[name as Name] }))
    .filter(({ row, value }) => row.since === undefined || value !== row.default);
  return {
    compatible: parameters.compatible,
    ...Object.fromEntries(announced.map(({ key, value }) => [key, value])),
  };
}

/**
 * Validates options for `compatible=true`. Throws a {@link UsageError} if a value exceeds what the original's hosts
 * support, or if the original lacks the option. `additions` lists further options that it lacks.
 */
export function requireOriginal(
  values: ParsedOptions,
  table: ParameterTable,
  additions: readonly string[] = [],
): void {
  const options = optionsIn(table);
  for (const { key, row } of options) {
    const { original = row.default, originalRule } = row;
    if (originalRule === undefined || !(Number(values[key]) > original)) continue;
    throw new UsageError(
      `${key}=${values[key]} is not possible with compatible=true: ${originalRule}`,
    );
  }
  const newOptions = options.filter(({ row }) => isNew(row)).map(({ key }) => key);
  const unknown = [...additions, ...newOptions].find((key) => values[key] !== undefined);
  if (unknown === undefined) return;
  throw new UsageError(
    `${unknown}= cannot be used with compatible=true, which leaves out all that the original `
      + 'does not do',
  );
}
