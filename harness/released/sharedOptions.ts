/**
 * # Released maps from options to parameters
 *
 * Parameter tables supersede these maps. Releases passed either to `withOptions` and `asOptions`, so these accept both.
 */
import type { NamedParameters, ParameterValue } from '../../impl/network/hello.ts';
import type { ServiceParameters } from '../../impl/rsl/parameters.ts';
import * as current from '../../impl/server/sharedOptions.ts';
import type { ParameterTable } from '../../spec/framework/parameter.ts';
import type { Parameters as ShtParameters } from '../../spec/sht/parameters.ts';

export type SharedOptions<Parameters> = Readonly<Record<string, keyof Parameters>>;

export const RSL_SHARED_OPTIONS = {
  compatible: 'compatible',
  window: 'maxLogLength',
  batch: 'maxBatchSize',
  batchbytes: 'maxBatchBytes',
  batchdelay: 'maxBatchDelay',
  viewtimeout: 'baselineViewTimeout',
  heartbeat: 'heartbeatPeriod',
  retry: 'retryPeriod',
  cachedreplies: 'maxCachedReplies',
  cachedbytes: 'maxCachedBytes',
  storebytes: 'maxStateBytes',
} as const satisfies SharedOptions<ServiceParameters>;

export const SHT_SHARED_OPTIONS = {
  compatible: 'compatible',
  valuebytes: 'maxValueBytes',
  storebytes: 'maxStoreBytes',
  delegationkeys: 'maxDelegationKeys',
  delegationbytes: 'maxDelegationBytes',
  underway: 'maxDelegationsUnderWay',
  orders: 'maxOrders',
  ranges: 'maxRanges',
  unacked: 'maxUnacked',
  unackedbytes: 'maxUnackedBytes',
  peers: 'maxPeers',
  resend: 'resendPeriod',
  resent: 'maxResent',
} as const satisfies SharedOptions<ShtParameters>;

const isTable = (shared: object): shared is ParameterTable =>
  Object.values(shared).every((row) => typeof row === 'object');

export function withOptions<Parameters>(
  base: Parameters,
  options: Readonly<Record<string, unknown>>,
  shared: SharedOptions<Parameters> | ParameterTable,
): Parameters {
  if (isTable(shared)) return current.withOptions(base, options, shared);
  const set = Object.entries(shared).filter(([option]) => options[option] !== undefined);
  return { ...base, ...Object.fromEntries(set.map(([option, name]) => [name, options[option]])) };
}

export function asOptions<Name extends string>(
  ...args: Parameters<typeof current.asOptions<Name>>
): NamedParameters;
export function asOptions<Values extends Record<keyof Values, ParameterValue>>(
  parameters: Values,
  shared: SharedOptions<Values>,
): NamedParameters;
export function asOptions(parameters: object, shared: object): NamedParameters {
  if (isTable(shared)) {
    return current.asOptions(parameters as Parameters<typeof current.asOptions>[0], shared);
  }
  return Object.fromEntries(
    Object.entries(shared).map(([option, name]) => [option, Reflect.get(parameters, name)]),
  );
}

/** Throws a UsageError if one of these options, which the original lacks, is given. */
export const refuseAdditions = <Name extends string>(
  options: { readonly [Option in Name]?: unknown },
  additions: readonly Name[],
): void => current.requireOriginal(options, {}, additions);
