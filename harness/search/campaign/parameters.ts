/**
 * # Parameters of hosts at random
 *
 * What options fix is not drawn. In a good part of all behaviours hosts have the parameters with which
 * servers run by default, or those of the original.
 */
import fc from 'fast-check';
import type { ParameterTable } from '../../../spec/framework/parameter.ts';
import { Random } from '../../simulation/random.ts';
import type { CampaignOptions, TestCase } from './services.ts';
import type { Setting } from './settings.ts';

export const often = <T>(weight: number, value: T) => ({ weight, arbitrary: fc.constant(value) });

/** Mostly the usual value. */
export const orElse = <T>(weight: number, usual: T, other: fc.Arbitrary<T>): fc.Arbitrary<T> =>
  fc.oneof(often(weight, usual), { weight: 1, arbitrary: other });

/** How often a parameter of a later release is low. */
const LOW = 0.25;

/**
 * Gives parameters of later releases, which a campaign need not draw, such low values now and then that their bounds
 * are met. Decides by the seed, so that all other behaviours stay as they are.
 */
export function withLaterOnes(table: ParameterTable, fixed: object) {
  const later = Object.entries(table).filter(
    ([name, { since }]) => since !== undefined && !(name in fixed),
  );
  return <Config extends { readonly parameters: { readonly compatible: boolean } }>({
    config,
    plan,
  }: TestCase<Config>): TestCase<Config> => {
    if (later.length === 0 || config.parameters.compatible) return { config, plan };
    const random = new Random(plan.seed);
    const low = later
      .filter(() => random.happens(LOW))
      .map(([name, { least = 1 }]) => [name, least + random.below(5)]);
    const parameters = { ...config.parameters, ...Object.fromEntries(low) };
    return { config: { ...config, parameters }, plan };
  };
}

/** The parameters that options fix, where `described` says which setting fixes which. */
export function fixedBy<Parameters>(
  described: Readonly<Record<string, Setting & { readonly fixes?: keyof Parameters }>>,
  { settings = {}, compatible }: CampaignOptions<object>,
): Partial<Parameters> {
  const given: Readonly<Record<string, unknown>> = { ...settings };
  const fixed = Object.entries(described)
    .filter(([setting, { fixes }]) => fixes !== undefined && given[setting] !== undefined)
    .map(([setting, { fixes }]) => [fixes, given[setting]]);
  return { ...Object.fromEntries(fixed), ...(compatible !== undefined && { compatible }) };
}

/** Where the original cannot have what is fixed, no hosts are like it. */
export function parametersLike<Parameters extends { readonly compatible: boolean }>(
  drawn: fc.Arbitrary<Partial<Parameters>>,
  fixed: Partial<Parameters>,
  { COMPATIBLE, DEFAULT }: Readonly<Record<'COMPATIBLE' | 'DEFAULT', Parameters>>,
  objections: (parameters: Parameters) => readonly string[],
): fc.Arbitrary<Parameters> {
  const presets = fixed.compatible
    ? [often(1, COMPATIBLE)]
    : [often(1, COMPATIBLE), often(3, DEFAULT)];
  const mayBeOriginal = objections({ ...COMPATIBLE, ...fixed, compatible: true }).length === 0;
  return fc
    .oneof({ weight: fixed.compatible ? 2 : 10, arbitrary: drawn }, ...presets)
    .map((parameters) => ({ ...DEFAULT, ...parameters, ...fixed }))
    .map((parameters) => ({
      ...parameters,
      compatible: fixed.compatible ?? (parameters.compatible && mayBeOriginal),
    }));
}
