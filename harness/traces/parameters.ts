/**
 * # Schemas of the parameters stored in files
 *
 * Failure files and traces record the hosts' parameters. A parameter that is missing from an older release's file was
 * unlimited or disabled in that release.
 */

import { z } from '../../impl/zod.ts';
import type { Parameter, ParameterTable } from '../../spec/framework/parameter.ts';

/** Returns a schema for each parameter of a table. */
export const integerSchemas = <Name extends string>(table: ParameterTable<Name>) =>
  Object.fromEntries(
    Object.entries<Parameter>(table).map(
      ([name, { least: min = 1, since, default: defaultValue }]) => {
        const schema = z.int().min(min);
        return [name, since === undefined ? schema : schema.default(defaultValue)];
      },
    ),
  ) as Record<Name, z.ZodInt>;

/** The schema of a limit that older releases did not have. */
export const unlimited = z.int().min(1).default(Number.MAX_SAFE_INTEGER);
