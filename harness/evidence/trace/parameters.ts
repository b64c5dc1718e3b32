/**
 * # Schemas of the parameters stored in files
 *
 * Failure files and traces record the hosts' parameters. A parameter that is missing from an older release's file was
 * unlimited or disabled in that release.
 */
import { z } from 'zod';
import type { Parameter, ParameterTable } from '../../../spec/framework/parameter.ts';
import * as rsl from '../../../spec/rsl/parameters.ts';
import * as sht from '../../../spec/sht/parameters.ts';

const integerSchemas = <Name extends string>(table: ParameterTable<Name>) =>
  Object.fromEntries(
    Object.entries<Parameter>(table).map(
      ([name, { least: min = 1, since, default: defaultValue }]) => {
        const schema = z.int().min(min);
        return [name, since === undefined ? schema : schema.default(defaultValue)];
      },
    ),
  ) as Record<Name, z.ZodInt>;

const unlimited = z.int().min(1).default(Number.MAX_SAFE_INTEGER);

export const rslParameters = z.strictObject({
  ...integerSchemas(rsl.PARAMETERS),
  maxCachedBytes: unlimited,
  compatible: z.boolean(),
}) satisfies z.ZodType<rsl.Parameters>;

/** The parameters of a replicated service's servers, which add a state size limit and durability. */
export const rslServiceParameters = rslParameters.extend({
  maxStateBytes: unlimited,
  durable: z.boolean().default(false),
});

export const shtParameters = z.strictObject({
  ...integerSchemas(sht.PARAMETERS),
  maxStoreBytes: unlimited,
  forgetsClients: z.boolean().default(false),
  compatible: z.boolean(),
}) satisfies z.ZodType<sht.Parameters>;
