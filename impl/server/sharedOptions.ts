/**
 * # Options that all servers of a service must be given alike
 *
 * Those that set parameters of its protocol. They follow from the table of the parameters, and servers compare them
 * when they connect.
 */
import {
  isNew,
  NO_LIMIT,
  type Parameter,
  type ParameterTable,
} from '../../spec/framework/parameter.ts';
import { flag, wholeNumber } from '../commandLine/keyValue.ts';
import { byteCount, milliseconds } from '../commandLine/quantity.ts';
import { UsageError } from '../commandLine/usageError.ts';
import type { NamedParameters } from '../network/hello.ts';
import { option, type ServerOption } from './optionHelp.ts';

const KINDS = {
  count: (least: number, most = NO_LIMIT) => wholeNumber(least, most),
  bytes: (least: number, most = NO_LIMIT) => byteCount(least, most),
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

/** The options for these parameters, and `compatible=`, which is `about` this. */
export const sharedOptions = (table: ParameterTable, about: string) => ({
  compatible: option(flag, 'BOOL', about, 'false'),
  ...optionsFor(table),
});

const optionsFor = (table: ParameterTable): Readonly<Record<string, ServerOption<number>>> =>
  Object.fromEntries(optionsIn(table).map(({ key, row }) => [key, optionFor(row)]));

function optionFor(row: Parameter): ServerOption<number> {
  const { takes, about, least = 1, most, original = row.default, originalWords } = row;
  const usual = `${show(row.default)}; ${originalWords ?? show(original)}`;
  return option(KINDS[takes](least, most), takes === 'ms' ? 'MS' : 'N', about, usual);
}

const show = (value: number): string => (value === NO_LIMIT ? 'no limit' : `${value}`);

type Given = Readonly<Record<string, unknown>>;

/** The parameters in `base`, but for those that are given as options. */
export function withOptions<Parameters>(
  base: Parameters,
  given: Given,
  table: ParameterTable,
): Parameters {
  const options = [{ key: 'compatible', name: 'compatible' }, ...optionsIn(table)];
  const set = options.filter(({ key }) => given[key] !== undefined);
  return { ...base, ...Object.fromEntries(set.map(({ key, name }) => [name, given[key]])) };
}

/** The parameters by the names of their options, as servers tell them each other. */
export function asOptions<Name extends string>(
  parameters: { readonly compatible: boolean } & Readonly<Record<NoInfer<Name>, number>>,
  table: ParameterTable<Name>,
): NamedParameters {
  const told = optionsIn(table)
    .map(({ key, name, row }) => ({ key, row, value: parameters[name as Name] }))
    .filter(({ row, value }) => row.since === undefined || value !== row.default);
  return {
    compatible: parameters.compatible,
    ...Object.fromEntries(told.map(({ key, value }) => [key, value])),
  };
}

/**
 * Throws a {@link UsageError} if options that come with `compatible=true` say what IronFleet's hosts could not follow,
 * or do not have, as they do not have `additions`.
 */
export function requireOriginal(
  given: Given,
  table: ParameterTable,
  additions: readonly string[] = [],
): void {
  const options = optionsIn(table);
  for (const { key, row } of options) {
    const { original = row.default, originalRule } = row;
    if (originalRule === undefined || !(Number(given[key]) > original)) continue;
    throw new UsageError(
      `${key}=${given[key]} is not possible with compatible=true: ${originalRule}`,
    );
  }
  const news = options.filter(({ row }) => isNew(row)).map(({ key }) => key);
  const unknown = [...additions, ...news].find((key) => given[key] !== undefined);
  if (unknown === undefined) return;
  throw new UsageError(
    `${unknown}= cannot be used with compatible=true, which leaves out all that the original `
      + 'does not do',
  );
}
